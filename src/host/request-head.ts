/** The beginning of an HTTP request in the bytes of a connection. */
import { isBrowser } from './browser-guard.ts'
import type { Connection } from './host.ts'

/** `head`: the request line and the headers. Names are in lower case. */
function headersOf(head: string): Record<string, string | undefined> {
  const lines = head.split('\r\n').slice(1)
  const named = lines.filter((line) => line.includes(':')).map((line) => [line.slice(0, line.indexOf(':')), line] as const)
  return Object.fromEntries(named.map(([name, line]) => [name.toLowerCase(), line.slice(name.length + 1).trim()]))
}

const headBytesMax = 64 * 1024
const requestLine = /^[\w!#$%&'*+.^`|~-]+ \/\S* HTTP\/1\.1\r\n/
const partOfRequestLine = /^[\w!#$%&'*+.^`|~-]+(?: (?:\/\S*(?: [HTP/1.]{0,8}\r?)?)?)?$/

/** Browsers name the host in their second line, which tells them from a log that begins with a request line. */
function senderOf(text: string): 'browser' | 'other' | undefined {
  const [line] = requestLine.exec(text) ?? []
  const isBegun = line === undefined ? partOfRequestLine.test(text) : 'host:'.startsWith(text.substr(line.length, 5).toLowerCase())
  if (!isBegun) return 'other'
  const end = text.indexOf('\r\n\r\n')
  if (end >= 0) return isBrowser(headersOf(text.slice(0, end))) ? 'browser' : 'other'
  // A page can make its target and its headers as long as it likes.
  if (text.length > headBytesMax) return text.includes(' /') ? 'browser' : 'other'
  return undefined
}

/**
 * `onData` for a port that takes any lines, and would take those in the body of a web page's POST. A connection that begins with a
 * browser's request is closed. Bytes wait while they look like one; the returned function passes them on, and is for the connection's end.
 */
export function onDataUnlessBrowser(connection: Connection, take: (chunk: Buffer) => void, refused: () => void): () => void {
  let head = ''
  let sender: ReturnType<typeof senderOf>
  const release = (): void => {
    const bytes = Buffer.from(head, 'latin1')
    head = ''
    if (bytes.length > 0 && sender !== 'browser') take(bytes)
  }
  connection.onData((chunk) => {
    if (sender === 'other') return take(chunk)
    if (sender === 'browser' || chunk.length === 0) return
    head += chunk.toString('latin1')
    sender = senderOf(head)
    if (sender !== undefined) release()
    if (sender !== 'browser') return
    refused()
    connection.destroy()
  })
  return release
}
