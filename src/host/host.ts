/** The outside world as interfaces. Drivers get a `Host`, state machines only values. Only `ottla.ts` and the tools create a host. */
import type { ListenerTls, TlsOptions } from './tls.ts'
import type { LoggerLevels } from './logger-levels.ts'

import type { HttpClient, HttpListener } from './http.ts'

export interface Clock {
  /** Wall clock, ms since 1970. */
  now(): number
  /** Monotonic ms, with fractions: for durations and deadlines. */
  monotonic(): number
}

export interface Timer {
  cancel(): void
}
export interface Timers {
  /** Runs `then` once after `ms`. An open timer does not keep the process alive. */
  set(ms: number, then: () => void): Timer
  /** Runs `then` every `ms`. */
  every(ms: number, then: () => void): Timer
  /** Runs `then` at the end of the event loop's turn, after all input of this turn was handled. */
  endOfTurn(then: () => void): void
  /** Runs `then` after the current code and all promises that it settles, before any other event of this turn. */
  afterPromises(then: () => void): void
  sleep(ms: number): Promise<void>
}

export interface Random {
  bytes(size: number): Buffer
  /** An integer in [0, below). */
  below(below: number): number
}

/** Facts about a path. `id` identifies the file itself and survives a rename. */
export interface FileFacts {
  kind: 'file' | 'directory' | 'other'
  size: number
  modifiedMs: number
  id: string
  /** Who may read and write it, as in chmod. Undefined if the disk has no such thing. */
  permissions?: number
}

/** An open file. It has no cursor: every read and write gives its position. */
export interface DiskFile {
  readonly path: string
  /** Reads up to `into.length` bytes, fewer only at the end of the file. Returns the number of bytes read. */
  read(into: Uint8Array, position: number): Promise<number>
  readSync(into: Uint8Array, position: number): number
  /** Whether these bytes can be sent as a `FileRange` without waiting for the disk. False where that is not known. */
  isCached?(position: number, size: number): boolean
  /** Writes all pieces, one after the other, from `position`. */
  write(pieces: readonly Uint8Array[], position: number): Promise<void>
  writeSync(pieces: readonly Uint8Array[], position: number): void
  /**
   * Allocates blocks without changing the size or the content, so that writes to them are quick. `truncate` frees those behind the end.
   * False where that is not possible or not known to help.
   */
  reserve?(position: number, size: number): boolean
  /** Flushes the data to the device (fdatasync). */
  sync(): Promise<void>
  truncate(size: number): Promise<void>
  truncateSync(size: number): void
  size(): Promise<number>
  sizeSync(): number
  /** Whether the file has no name any more. */
  isRemoved?(): Promise<boolean>
  close(): Promise<void>
  closeSync(): void
}

/** Bytes of a file that a connection sends without a copy in this process. They must not change while the other side receives them. */
export interface FileRange {
  readonly position: number
  readonly length: number
  /** Returns the open file, which is valid in this turn of the event loop. Throws if the file was truncated or removed. */
  file(): DiskFile
}
/** Ends a connection in the middle of a message, because the rest of a `FileRange` cannot be read. */
export class UnsentRangeError extends Error {}

export interface Lock {
  release(): Promise<void>
}

/** Paths are absolute or relative to the process. Errors are Node's, with `code` (ENOENT, EACCES, ENOSPC, …). */
export interface Disk {
  /** `create` makes the file if it is missing. `write` needs an existing file, `read` opens it read-only. */
  open(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile>
  openSync(path: string, mode: 'read' | 'write' | 'create'): DiskFile
  readFile(path: string): Promise<Buffer>
  readFileSync(path: string): Buffer
  /**
   * Replaces a whole file atomically: writes and syncs a temporary file, renames it over the old one and syncs the directory. Without
   * `mode`, the new file has the permissions of the old one.
   */
  replaceFile(
    path: string,
    content: Uint8Array | string,
    options?: { mode?: number; durable?: boolean; temporarySuffix?: string },
  ): Promise<void>
  facts(path: string): Promise<FileFacts | undefined>
  factsSync(path: string): FileFacts | undefined
  /** The path without symbolic links. Undefined if the disk has no such thing. */
  realPath?(path: string): Promise<string>
  /** Names in a directory, sorted. */
  list(directory: string): Promise<string[]>
  /** Creates the directory and its parents. An existing one is no error. */
  makeDirectory(path: string): Promise<void>
  rename(from: string, to: string): Promise<void>
  /** The synchronous form, for a directory whose files are in use: no other code runs during the rename. */
  renameSync(from: string, to: string): void
  remove(path: string): Promise<void>
  removeTree(path: string): Promise<void>
  /** Flushes renames and new names in the directory to the device. */
  syncDirectory(path: string): Promise<void>
  setModified(path: string, ms: number): Promise<void>
  space(path: string): Promise<{ total: number; usable: number }>
  /** An exclusive lock that dies with the process and keeps out Java's `FileLock`. Rejects with an `InUseError` that names the holder. */
  lock(path: string): Promise<Lock>
}

export class InUseError extends Error {
  readonly code = 'EINUSE'
}

/** One TCP connection. Its owner sets each handler once, before the event loop's first turn ends. */
export interface Connection {
  readonly remoteAddress: string
  readonly remotePort: number
  readonly localAddress: string
  readonly localPort: number
  /** The other side's certificate in DER. Undefined without TLS, and if it has shown none. */
  readonly certificate?: Buffer
  /** Bytes handed to `write` that the kernel has not accepted yet. */
  readonly bufferedSize: number
  /** Changes whenever the kernel accepts buffered bytes. Only on a host whose `bufferedSize` counts a write whole until its end. */
  readonly sendingMark?: number
  /**
   * `room` returns the buffer for the next read. Only for connections of a listener with `givesRoom`. A chunk may be in another buffer, and
   * is then valid only during the call.
   */
  onData(handler: (chunk: Buffer) => void, room?: () => Uint8Array): void
  /** The handler runs once, with the error that ended the connection, if any. */
  onClose(handler: (error: Error | undefined) => void): void
  /** The handler runs when the kernel has accepted everything after a `write` that returned false. */
  onDrain(handler: () => void): void
  /**
   * Sends the pieces together. Returns false if the peer reads too slowly: the caller should then wait for `onDrain`. `sent` runs once,
   * when the pieces may be overwritten: the kernel has copied them, or the connection has ended.
   */
  write(pieces: readonly Uint8Array[], sent?: () => void): boolean
  /** The same with ranges of files among the pieces. Undefined with TLS, and on a host that cannot send them. */
  readonly writeWithRanges?: (pieces: readonly (Uint8Array | FileRange)[], sent?: () => void) => boolean
  pause(): void
  resume(): void
  /** Sends everything written so far, then closes. */
  end(): void
  /** Closes at once. */
  destroy(): void
}
export type { ListenerTls, TlsOptions }

export interface ListenerSocket {
  readonly host: string
  /** The port that was bound, also when `listen` was called with port 0. */
  readonly port: number
  /** Frees the port at once. Open connections stay, and the promise may wait for their end. */
  close(): Promise<void>
  /** Uses other keys and certificates for later connections. Only for a listener with TLS. */
  renewTls?(options: TlsOptions): void
}
export interface Network {
  /**
   * `givesRoom`: the owner of the accepted connections passes `room` to `onData`. It must set that handler or pause before `accept`
   * returns. With `tls`, `accept` receives connections whose handshake has succeeded.
   */
  listen(
    at: { host: string | undefined; port: number; backlog?: number; givesRoom?: boolean; tls?: ListenerTls },
    accept: (connection: Connection) => void,
  ): Promise<ListenerSocket>
  /**
   * `room` returns the buffer for the next read. `onData` then receives a window on that buffer, which the next read overwrites unless
   * `room` returns another one. A host may ignore `room` and pass buffers of its own.
   */
  connect(to: { host: string; port: number; timeoutMs?: number; room?: () => Uint8Array; tls?: TlsOptions }): Promise<Connection>
  /** The certificates that `connect` trusts if `tls` names none, in PEM. Undefined for the well-known authorities. */
  readonly trustedByDefault?: () => readonly string[]
  /** All addresses of a host name. */
  resolve(host: string): Promise<string[]>
  /** The name that the resolver has for an address, if that name has the address in turn. */
  nameOf(address: string): Promise<string | undefined>
  /** This machine's host name, for a registration that configures none. */
  hostName(): string
  /** Further names under which browsers may use HTTP ports. */
  allowedHosts?(): readonly string[]
}

/** UDP. */
export interface Datagrams {
  /** Calls `receive` for each datagram, with the address that it came from. */
  listen(
    at: { host: string; port: number; receiveBufferBytes?: number },
    receive: (bytes: Buffer, from: { address: string; port: number }) => void,
  ): Promise<ListenerSocket>
}

export type LogFacts = Readonly<Record<string, unknown>>
export interface Logger {
  debug(event: string, facts?: LogFacts): void
  info(event: string, facts?: LogFacts): void
  warn(event: string, facts?: LogFacts): void
  error(event: string, facts?: LogFacts): void
  /** A logger whose lines name the component. */
  named(component: string): Logger
  /** Which lines are written, by component. A logger without levels writes every line that it receives. */
  readonly levels?: LoggerLevels
}

export interface Host {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly network: Network
  readonly http: HttpClient
  readonly httpListener: HttpListener
  readonly logger: Logger
}

/** Runs `work`, and returns false if it had to be stopped after `limitMs`. */
export type Watchdog = (work: () => void, limitMs: number) => boolean

/** Runs JavaScript of a configuration. `report` receives the failures of its promises and timers. A timer is stopped after `limitMs`. */
export type UserCodeRunner = (
  limitMs: number,
  report: (error: unknown) => void,
) => {
  /** Functions that the code gets in place of the global ones of these names. */
  readonly globals: Readonly<Record<string, unknown>>
  run(work: () => void): void
  /** Ends the timers of the code. */
  close(): void
}
