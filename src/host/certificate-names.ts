/** The addresses and host names that a certificate is for, by Java's rules. Node refuses a wildcard before a single label: `*.kafka`. */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'

/** `host` is a name or an address. */
export function isForHost(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(host.replace(/%.*/, '')) !== undefined
  return hostNamesIn(certificate).some((pattern) => fits(host.toLowerCase().replace(/\.$/, ''), pattern.toLowerCase()))
}

/** Host names, some of them with wildcards. The subject's name counts if there is no other. */
export function hostNamesIn({ subjectAltName = '', subject = '' }: X509Certificate): string[] {
  // Node writes a name with a comma in quotation marks, and the comma as an escape sequence.
  const names = subjectAltName.split(', ').flatMap((name) => (name.startsWith('DNS:') ? [name.slice(4)] : []))
  return names.length > 0 ? names : [...subject.matchAll(/^CN=(.+)$/gm)].slice(-1).map(([, name]) => name)
}

/** A wildcard stands for a part of the first label, and needs a domain behind it. */
function fits(name: string, pattern: string): boolean {
  const wildcard = /^([^.*]*)\*([^.*]*)(\.[^*]+)$/.exec(pattern)
  if (!wildcard) return name === pattern
  const [, start, end, domain] = wildcard
  const [label] = name.split('.', 1)
  return name === label + domain && label !== '' && label.startsWith(start) && label.slice(start.length).endsWith(end)
}
