/**
 * The program that `ottla deploy` runs on a host. It reads requests from standard input, each a line of JSON and the bytes that the line
 * announces, and writes a line of JSON for each. It ends with its input, so a broken connection leaves nothing behind.
 */
import { linePrefix, type AgentRequest, type AgentResponse } from './agent-protocol.ts'
import { hostOperations } from './host-operations.ts'

async function main(): Promise<void> {
  const operations = hostOperations() as unknown as Readonly<Record<string, (input: unknown, bytes: Buffer) => Promise<unknown>>>
  const answer = (response: AgentResponse): void => void process.stdout.write(`${linePrefix}${JSON.stringify(response)}\n`)
  process.stdout.on('error', () => process.exit(0))
  let chunks: Buffer[] = []
  let size = 0
  let request: AgentRequest | undefined
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    size += chunk.length
    for (;;) {
      if (request !== undefined && size < request.size) break
      const bytes = chunks.length === 1 ? chunks[0] : Buffer.concat(chunks)
      let rest = bytes
      if (request === undefined) {
        const end = bytes.indexOf('\n')
        chunks = [bytes]
        if (end < 0) break
        request = JSON.parse(bytes.subarray(0, end).toString()) as AgentRequest
        rest = bytes.subarray(end + 1)
      } else {
        const { operation, input, size: payloadSize } = request
        request = undefined
        rest = bytes.subarray(payloadSize)
        try {
          answer({ output: (await operations[operation](input, bytes.subarray(0, payloadSize))) ?? null })
        } catch (error) {
          answer({ error: messageOf(error as Error & { stderr?: string }) })
        }
      }
      chunks = [rest]
      size = rest.length
    }
  }
  process.exit(0)
}
/** A program that failed says more than its exit code. */
const messageOf = ({ message, stderr }: Error & { stderr?: string }): string => (stderr?.trim() ? stderr.trim() : message)

// With a stricter umask of root, the servers' user could not read the program.
process.umask(0o022)
// The host's timers do not keep a process alive.
setInterval(() => {}, 0x7fff_ffff)
void main()
