/** Other processes that take the lock on a file and keep it. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished } from 'vitest'

export const lockModule = new URL('../../dist/host/node-lock.js', import.meta.url).href

/** Programs that lock the file `path`. */
export const lockers = {
  current: `await (await import(${JSON.stringify(lockModule)})).lockFile(path)`,
  /** The lock of Ottla 0.1.0. Node 20 pads the name to 108 bytes. */
  released: (size = 0): string => `
    fs.writeFileSync(path, process.pid + '\\n')
    const hash = crypto.createHash('sha256').update(fs.realpathSync(path)).digest('hex').slice(0, 32)
    await events.once(net.createServer().listen(('\\0ottla-lock-' + hash).padEnd(${size}, '\\0')), 'listening')`,
}
export const pretending = (fact: 'arch' | 'platform', value: string): string =>
  `Object.defineProperty(process, '${fact}', { value: '${value}' });${lockers.current}`

export interface Holder {
  readonly pid: number
  /** `locked`, or the message of the refusal. */
  readonly answer: string
  warnings(): string
  kill(): Promise<void>
}
/** `within` is a command that runs Node, for example in a network namespace. */
export async function holder(path: string, locker = lockers.current, within: readonly string[] = []): Promise<Holder> {
  const program = `
    const path = process.argv[1]
    ;(async () => { ${locker} })().then(() => 'locked', (error) => error.message).then((answer) => {
      setTimeout(() => { gc(); console.log(answer) })
      process.stdin.resume()
    })`
  const [command, ...args] = [...within, process.execPath, '--expose-gc', '-e', program, path]
  const child: ChildProcess = spawn(command, args)
  const closed = once(child, 'close')
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await closed
  }
  onTestFinished(kill)
  let warnings = ''
  child.stderr!.on('data', (text) => (warnings += String(text)))
  const [answer] = await Promise.race([once(child.stdout!, 'data'), closed.then(() => [warnings])])
  return { pid: child.pid!, answer: String(answer).trim(), warnings: () => warnings, kill }
}
