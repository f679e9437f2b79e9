/** Brokers connect to each other with the stores of one listener. So each broker has to accept its own certificate, as Apache's checks. */
import type { X509Certificate } from 'node:crypto'
import type { TlsOptions } from '../../host/host.ts'
import { certificatesInPem, hasSigned, isAmong, isInForce, servesAs } from '../../host/trust.ts'
import { subjectOf } from '../../security/distinguished-name.ts'
import { LoginSettingError } from '../client/login-setting-error.ts'

/** Throws a LoginSettingError if a broker with these settings would refuse this one. */
export function checkOwnCertificate(listener: string, tls: TlsOptions, nowMs: number): void {
  const [own, ...signers] = certificatesInPem([tls.chain ?? ''])
  const fault = faultOf(own, signers, tls, nowMs)
  if (fault !== undefined)
    throw new LoginSettingError(
      `brokers cannot connect to each other at the listener ${listener}: its certificate ${subjectOf(own.raw)} ${fault}`,
    )
}

function faultOf(own: X509Certificate, signers: readonly X509Certificate[], tls: TlsOptions, nowMs: number): string | undefined {
  const trusted = tls.trusted && certificatesInPem(tls.trusted)
  // Java looks no further at a certificate that is in the trust store itself.
  if (trusted && isAmong(own, trusted)) return undefined
  if (!servesAs(own, 'server')) return 'lacks the extended key usage serverAuth. Get one that has it'
  if (tls.clientCertificate !== 'none' && !servesAs(own, 'client'))
    return (
      `lacks the extended key usage clientAuth, which ssl.client.auth=${tls.clientCertificate} needs. ` +
      'Get one for both serverAuth and clientAuth, or give the brokers another listener (inter.broker.listener.name)'
    )
  if (!isInForce(own, nowMs)) return `is valid from ${own.validFrom} to ${own.validTo}. Replace it, or correct the clock`
  if (trusted && ![own, ...signers].some((each) => trusted.some((anchor) => isAmong(each, [anchor]) || hasSigned(anchor, each))))
    return (
      `is signed by ${own.issuer.split('\n').reverse().join(',')}, which leads to no certificate in the trust store. ` +
      'Add that authority to ssl.truststore.location, or the missing part of the chain to ssl.keystore.location'
    )
  return undefined
}
