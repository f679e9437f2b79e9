/**
 * What `ottla deploy` does on a host. These functions run there, as root, inside of the agent. They start programs without a shell, so no
 * value can become a command.
 */
import { execFile } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import {
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createConnection, createServer, type Server, type Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { portHolder } from '../program/port-holder.ts'
import { argumentsOf } from '../program/processes.ts'
import { quoted } from '../program/typed-command.ts'
import { clusterState, withZooKeeper, type ClusterState } from './cluster-state.ts'
import { moveOn } from './departure.ts'
import { dismissOriginal, findOriginals, recallOriginal } from './originals.ts'
import type { PackedFile } from './package-files.ts'
import { hasData, removeInstallation, removeReleases, type Installation } from './removal.ts'
import {
  control,
  disableScript,
  enabledServices,
  enableScript,
  managerHere,
  runningServices,
  type RunningServices,
} from './service-manager.ts'
import { makeUser, openWay, runAs, userOf } from './service-user.ts'
import { serviceFileOf, type DeployedFile, type Originals, type ServiceManager, type ServiceName } from './services.ts'

const run = promisify(execFile)

export interface HostFacts {
  /** Undefined: nothing is there that could start a service on boot. */
  readonly manager: ServiceManager | undefined
  readonly nodeFolder: string
  /** Every user may run Node, also the one of the servers. */
  readonly isNodePublic: boolean
  /** The processor, as Node names it. */
  readonly processor: string
  readonly now: number
  /** The texts of the files, by path. A file that is not there is left out. */
  readonly files: Readonly<Record<string, string>>
  /** By folder: the free bytes of its disk, and the user of the folder if it is there. */
  readonly folders: Readonly<Record<string, { readonly freeBytes: number; readonly owner: number | undefined }>>
  /** Ports in use, with the process that listens. */
  readonly busy: Readonly<Record<number, { readonly processId: number | undefined; readonly command: string }>>
  readonly names: Readonly<Record<string, readonly string[]>>
  readonly running: RunningServices
  /** Services that start on boot. */
  readonly enabled: readonly ServiceName[]
  readonly userId: number | undefined
  /** The asked folders with data of a broker or a ZooKeeper server. */
  readonly withData: readonly string[]
  /** Versions of the package that are there. */
  readonly releases: readonly string[]
}
interface Question {
  readonly program: string
  readonly user: string
  readonly files: readonly string[]
  readonly folders: readonly string[]
  readonly ports: readonly number[]
  readonly names: readonly string[]
}
interface TestedAddress {
  readonly host: string
  readonly port: number
  /** The agent listens there and answers with the host's name. Otherwise a server does, and a connection is enough. */
  readonly answers: boolean
}
interface ServiceChange {
  readonly manager: ServiceManager
  readonly name: ServiceName
  readonly files: readonly DeployedFile[]
  readonly folders: readonly string[]
  readonly user: string
  /** The folder of the package. */
  readonly release: string
  /** The folders that `ottla deploy` makes. */
  readonly ownFolders: readonly string[]
}

const connectMs = 3_000
const lockFile = '/run/ottla-deploy.pid'
const lockMsMax = 60_000

export type HostOperations = ReturnType<typeof hostOperations>
export function hostOperations() {
  const listeners: Server[] = []
  const visitors = new Set<Socket>()
  return {
    /** Keeps other deployments from changing this host until this process ends. */
    async begin(): Promise<void> {
      for (const deadline = performance.now() + lockMsMax; ; await sleep(200)) {
        try {
          writeFileSync(lockFile, String(process.pid), { flag: 'wx' })
          process.on('exit', () => rmSync(lockFile, { force: true }))
          return
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
        }
        const holder = lockHolder()
        if (holder === undefined) rmSync(lockFile, { force: true })
        // An interrupted deployment finishes its last step.
        else if (performance.now() > deadline)
          throw new Error(`another deployment (process ${holder}) is changing this host. Wait until it has ended`)
      }
    },
    /** The servers of Apache that run here, and those that Ottla has replaced. */
    async originals({ config }: { config: string }): Promise<Originals> {
      return findOriginals(config)
    },
    async dismiss({ config, name }: { config: string; name: ServiceName }): Promise<void> {
      await dismissOriginal(config, name)
    },
    async recall({ config, name }: { config: string; name: ServiceName }): Promise<void> {
      await recallOriginal(config, name)
    },
    async look({ program, user, files, folders, ports, names }: Question): Promise<HostFacts> {
      const manager = managerHere()
      return {
        manager,
        nodeFolder: dirname(process.execPath),
        isNodePublic: isPublic(process.execPath),
        processor: process.arch,
        now: Date.now(),
        files: Object.fromEntries(files.flatMap((path) => (existsSync(path) ? [[path, readFileSync(path, 'utf8')]] : []))),
        folders: Object.fromEntries(folders.map((path) => [path, { freeBytes: freeBytesAt(path), owner: ownerOf(path) }])),
        busy: Object.fromEntries((await Promise.all(ports.map(busyPort))).flatMap((one) => (one === undefined ? [] : [one]))),
        names: Object.fromEntries(await Promise.all(names.map(async (name) => [name, await addressesOf(name)] as const))),
        running: await runningServices(manager),
        enabled: manager === undefined ? [] : await enabledServices(manager),
        userId: (await userOf(user))?.userId,
        withData: folders.filter(hasData),
        releases: existsSync(join(program, 'releases'))
          ? readdirSync(join(program, 'releases')).filter((name) => existsSync(join(program, 'releases', name, 'package.json')))
          : [],
      }
    },

    /** Listens on these ports until `hush` and answers with `name`, so that the other hosts can test the way to them. */
    async listen({ ports, name }: { ports: readonly number[]; name: string }): Promise<void> {
      await Promise.all(
        ports.map(
          (port) =>
            new Promise<void>((done) => {
              const server = createServer((socket) => {
                visitors.add(socket)
                socket.on('error', () => {}).end(name)
              })
              listeners.push(server)
              server.on('error', () => done())
              server.listen(port, () => done())
            }),
        ),
      )
    },
    async hush(): Promise<void> {
      // A visitor may keep its side open.
      for (const socket of visitors) socket.destroy()
      visitors.clear()
      await Promise.all(listeners.splice(0).map((server) => new Promise((done) => server.close(done))))
    },
    /** For each address why it cannot be reached from here, or null. */
    async reach({ addresses }: { addresses: readonly TestedAddress[] }): Promise<(string | null)[]> {
      return Promise.all(addresses.map(whyUnreachable))
    },

    /** Writes package.json last, which marks a release as whole. The folder may be there already, with data in it. */
    async unpack({ folder, files }: { folder: string; files: readonly PackedFile[] }, packed: Buffer): Promise<void> {
      const bytes = gunzipSync(packed)
      let position = 0
      for (const { path, size, mode } of files) {
        const file = join(folder, path === 'package.json' ? 'package.json.new' : path)
        mkdirSync(dirname(file), { recursive: true, mode: 0o755 })
        writeFileSync(file, bytes.subarray(position, (position += size)), { mode })
      }
      renameSync(join(folder, 'package.json.new'), join(folder, 'package.json'))
    },
    /** Points `current` to the release, for people and scripts, and removes the releases that no server uses. */
    async tidy({ installation, release }: { installation: Installation; release: string }): Promise<void> {
      const link = join(installation.folders.program, 'current')
      if (linkTarget(link) !== `releases/${release}`) {
        rmSync(`${link}.new`, { force: true })
        symlinkSync(`releases/${release}`, `${link}.new`)
        renameSync(`${link}.new`, link)
      }
      removeReleases(installation, release)
    },

    /** Runs `trial.js` as the service would run the server. Rejects with the reason why that would not start. */
    async trial(change: ServiceChange & { configFile: string; script: string }): Promise<void> {
      const { name, user, release, configFile, script } = change
      await openWayFor(change)
      await runAs(
        user,
        `set -- ${[process.execPath, `${release}/dist/cli/deploy/trial.js`, name, configFile].map(quoted).join(' ')}\n${script}`,
      )
    },
    /** Writes the files of a service and lets it start on boot. Does not touch the running server. */
    async configure(change: ServiceChange): Promise<void> {
      const { manager, name, files, folders, user } = change
      const { userId, groupId } = (await userOf(user)) ?? (await makeUser(user))
      await openWayFor(change)
      for (const folder of folders) {
        if (existsSync(folder)) continue
        mkdirSync(folder, { recursive: true, mode: 0o755 })
        chownSync(folder, userId, groupId)
      }
      for (const { path, text, mode } of files) {
        mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
        writeFileSync(`${path}.new`, text, { mode })
        // Only root and the server read the configuration.
        if (mode === 0o640) chownSync(`${path}.new`, 0, groupId)
        if (path.endsWith('/myid')) chownSync(`${path}.new`, userId, groupId)
        renameSync(`${path}.new`, path)
      }
      if (manager === 'systemd') {
        await run('systemctl', ['daemon-reload'])
        await run('systemctl', ['enable', `ottla-${name}.service`])
      } else await enableScript(`ottla-${name}`)
    },
    async restart({ manager, name }: { manager: ServiceManager; name: ServiceName }): Promise<void> {
      await control(manager, name, 'restart')
    },
    /** The last lines of a server's log. */
    async log({ manager, name, logs }: { manager: ServiceManager; name: ServiceName; logs: string }): Promise<string> {
      try {
        if (manager === 'systemd')
          return (await run('journalctl', ['-u', `ottla-${name}`, '-n', '15', '-o', 'cat', '--no-pager'])).stdout.trim()
        const [out, log] = [`${name}/${name}.log.out`, `${name}/${name}.log`].map((file) =>
          existsSync(join(logs, file)) ? readFileSync(join(logs, file), 'utf8') : '',
        )
        return `${log}${out}`.trim().split('\n').slice(-15).join('\n')
      } catch (error) {
        return `its log cannot be read: ${(error as Error).message}`
      }
    },

    /** Stops a service for good. Its data and its log stay. `files` are removed. */
    async retire({ manager, name, files }: { manager: ServiceManager; name: ServiceName; files: readonly string[] }): Promise<void> {
      if (existsSync(serviceFileOf(manager, name))) {
        await control(manager, name, 'stop')
        if (manager === 'systemd') await run('systemctl', ['disable', `ottla-${name}.service`])
        rmSync(serviceFileOf(manager, name))
        if (manager === 'systemd') await run('systemctl', ['daemon-reload'])
        else await disableScript(`ottla-${name}`)
      }
      for (const file of files) rmSync(file, { force: true })
    },
    /** Returns the folders that stay, because they contain other files. */
    async remove({ installation, withData }: { installation: Installation; withData: boolean }): Promise<string[]> {
      return removeInstallation(installation, { withData })
    },
    /** Returns the number of replicas that the broker still has. */
    async moveAway({ connect, brokerId }: { connect: string; brokerId: number }): Promise<number> {
      return withZooKeeper(connect, (zookeeper) => moveOn(zookeeper, brokerId))
    },

    async cluster({ connect }: { connect: string }): Promise<ClusterState> {
      return clusterState(connect)
    },
  }
}

function openWayFor({ user, release, folders, files, ownFolders }: ServiceChange): Promise<void> {
  // The file of the service itself is read by root.
  const read = files.filter(({ mode }) => mode === 0o640).map(({ path }) => dirname(path))
  return openWay(user, [release, ...folders.filter((folder) => folder.startsWith('/')), ...read], ownFolders)
}
/** Undefined if the process has ended without removing its file. */
function lockHolder(): number | undefined {
  try {
    const id = Number(readFileSync(lockFile, 'utf8'))
    return id > 0 && id !== process.pid && argumentsOf(id).some((word) => word.includes('base64')) ? id : undefined
  } catch {
    return undefined
  }
}
/** Whether every user may read the file and enter the folders above. */
function isPublic(path: string): boolean {
  return (statSync(path).mode & 0o001) !== 0 && (path === '/' || isPublic(dirname(path)))
}
function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path)
  } catch {
    return undefined
  }
}
/** The nearest folder above that exists. */
function existing(path: string): string {
  return existsSync(path) ? path : existing(dirname(path))
}
function freeBytesAt(path: string): number {
  const { bavail, bsize } = statfsSync(existing(path))
  return bavail * bsize
}
const ownerOf = (path: string): number | undefined => (existsSync(path) ? statSync(path).uid : undefined)

async function busyPort(port: number): Promise<[number, HostFacts['busy'][number]] | undefined> {
  const isFree = await new Promise<boolean>((done) => {
    const server = createServer()
    server.on('error', () => done(false))
    server.listen(port, () => server.close(() => done(true)))
  })
  if (isFree) return undefined
  const holder = portHolder(port)
  return [port, { processId: holder?.processId, command: holder?.command ?? 'another program' }]
}
async function addressesOf(name: string): Promise<string[]> {
  try {
    return (await lookup(name, { all: true })).map(({ address }) => address)
  } catch {
    return []
  }
}
function whyUnreachable({ host, port, answers }: TestedAddress): Promise<string | null> {
  return new Promise((done) => {
    const socket = createConnection({ host, port, timeout: connectMs })
    let answer = ''
    const end = (why: string | null): void => {
      socket.destroy()
      done(why)
    }
    socket.on('connect', () => !answers && end(null))
    socket.on('data', (text) => (answer += String(text)))
    socket.on('end', () => end(answer === host ? null : 'the name leads to another machine'))
    socket.on('timeout', () => end(`no answer within ${connectMs / 1000} s`))
    socket.on('error', (error) => end(error.message))
  })
}
