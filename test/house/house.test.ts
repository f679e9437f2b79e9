import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { aboutTheProcess, doors, pureOfNode, worldly } from './doors.ts'

const root = resolve(import.meta.dirname, '../..')
const source = join(root, 'src')
const files = readdirSync(source, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts'))
  .map((path) => path.replaceAll('\\', '/'))
  .sort()
const rooms = doors.map(({ room }) => room).sort((a, b) => b.length - a.length)
const textOf = (path: string): string => readFileSync(join(source, path), 'utf8')

/** The room of a file: the longest name that is a prefix of its path. */
const roomOf = (path: string): string | undefined => rooms.find((room) => path === room || path.startsWith(`${room}/`))

interface Import {
  from: string
  names: string
}
function importsOf(text: string): Import[] {
  const found: Import[] = []
  for (const match of text.matchAll(/^(?:import|export)\s+(?:type\s+)?([^'";]*?)\s*from\s+'([^']+)'/gm))
    found.push({ names: match[1], from: match[2] })
  for (const match of text.matchAll(/^import\s+'([^']+)'|\bimport\(\s*'([^']+)'\s*\)/gm))
    found.push({ names: '*', from: match[1] ?? match[2] })
  return found
}
/** The code without comments and strings. */
function code(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"/g, (part) => part.replace(/[^\n]/g, ' '))
}
function places(path: string, pattern: RegExp): string[] {
  return code(textOf(path))
    .split('\n')
    .flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1}: ${line.trim()}`] : []))
}

test('every file belongs to a room of the table', () => {
  expect(files.filter((path) => roomOf(path) === undefined)).toEqual([])
})

const groundRooms: readonly (string | undefined)[] = ['wire', 'text', 'host']
const interfacesOfHost = [
  'host.ts',
  'http.ts',
  'logger.ts',
  'logger-levels.ts',
  'seldom.ts',
  'retries.ts',
  'few-lines.ts',
  'request-head.ts',
  'trust.ts',
  'certificate-names.ts',
].map((file) => `host/${file}`)
test('imports use only the doors in the table', () => {
  const broken: string[] = []
  for (const path of files) {
    const room = roomOf(path)
    const may = doors.find((door) => door.room === room)?.may ?? []
    for (const { from } of importsOf(textOf(path))) {
      if (!from.startsWith('.')) continue
      const target = relative(source, resolve(source, dirname(path), from)).replaceAll('\\', '/')
      const other = roomOf(target)
      const open = other === room || groundRooms.includes(other) || may.includes('*') || (other !== undefined && may.includes(other))
      const wing =
        room?.startsWith('kafka/') &&
        (other === 'kafka/protocol' || other === 'kafka/config') &&
        room !== 'kafka/protocol' &&
        room !== 'kafka/config'
      const ground = groundRooms.includes(room) && other !== room
      if (ground || !(open || wing)) broken.push(`${path} imports ${target}`)
      if (other === 'host' && !interfacesOfHost.includes(target) && room !== 'host' && !may.includes('*') && !worldly.includes(room ?? ''))
        broken.push(`${path} imports ${target}, and may only know the interfaces`)
    }
  }
  expect(broken).toEqual([])
})

/** The circles of imports, each found once. Imports of types count, because such files cannot be understood separately. */
function circles(imports: ReadonlyMap<string, readonly string[]>): string[] {
  const found: string[] = []
  const finished = new Set<string>()
  const visit = (path: string, trail: readonly string[]): void => {
    const at = trail.indexOf(path)
    if (at >= 0) found.push([...trail.slice(at), path].join(' → '))
    if (at >= 0 || finished.has(path)) return
    for (const next of imports.get(path) ?? []) visit(next, [...trail, path])
    finished.add(path)
  }
  for (const path of imports.keys()) visit(path, [])
  return found
}

test('no file imports itself through others', () => {
  const importsIn = (path: string): string[] =>
    importsOf(textOf(path))
      .filter(({ from }) => from.startsWith('.'))
      .map(({ from }) => relative(source, resolve(source, dirname(path), from)).replaceAll('\\', '/'))
  const imports = new Map(files.map((path) => [path, importsIn(path)]))
  expect(circles(imports)).toEqual([])
  // An additional import closes a circle.
  const [from, [to]] = [...imports].find(([, [first]]) => first !== undefined)!
  expect(circles(new Map([...imports, [to, [...imports.get(to)!, from]]]))).toContain(`${from} → ${to} → ${from}`)
})

test('only host and tools use the clock, files and sockets', () => {
  const broken: string[] = []
  for (const path of files) {
    if (worldly.includes(roomOf(path) ?? '') || path in aboutTheProcess) continue
    broken.push(
      ...places(
        path,
        /\bnew Date\b|\bDate\.now\b|\bMath\.random\b|\bset(?:Timeout|Interval|Immediate)\s*\(|\bperformance\.now\b|(?<![.\w])process\.(?!versions\b)\w|(?<![.\w])console\.|(?<![.\w])fetch\s*\(\s*[`'"]/,
      ),
    )
    for (const { from, names } of importsOf(textOf(path))) {
      if (!/^(node:|[a-z@])/.test(from)) continue
      const pure = pureOfNode[from]
      const unknown =
        pure === undefined
          ? [from]
          : pure === '*' || pure.includes('*')
            ? []
            : names
                .replace(/[{}]/g, ' ')
                .split(/[,\s]+/)
                .filter((name) => name !== '' && name !== 'type' && name !== 'as' && !pure.includes(name) && /^[a-z]/.test(name))
      if (unknown.length > 0) broken.push(`${path} imports ${unknown.join(', ')} of ${from}`)
    }
  }
  expect(broken).toEqual([])
})

test('modules have no mutable state', () => {
  const mutable =
    /^(?:export )?(?:let|var)\s|^(?:export )?const \w+(?:: (?!readonly|Readonly)[^=]*)? = (?:new (?:Map|Set|WeakMap|WeakSet|Array)(?:<.*>)?\(\)|\[\]|\{\})\s*;?$/
  expect(files.flatMap((path) => places(path, mutable))).toEqual([])
})

test('files have specific names, and none only exports others again', () => {
  expect(files.filter((path) => /(^|\/)(utils?|common|helpers?|types?|misc|index|shared)(\.ts|\/)/.test(path))).toEqual([])
  const barrels = files.filter((path) => {
    const lines = code(textOf(path))
      .split('\n')
      .map((line) => line.trim())
      .filter((line) => line !== '')
    return lines.length > 0 && lines.every((line) => /^(export (\*|\{)|\}|[\w, ]+$)/.test(line))
  })
  expect(barrels).toEqual([])
})

test('every room has a README of at most one screen', () => {
  const missing: string[] = []
  for (const room of rooms) {
    if (room.endsWith('.ts') || !files.some((path) => path.startsWith(`${room}/`))) continue
    const readme = join(source, room, 'README.md')
    const lines = existsSync(readme) ? readFileSync(readme, 'utf8').split('\n').length : 0
    if (lines === 0) missing.push(`${room} has no README.md`)
    if (lines > 75) missing.push(`${room}/README.md has ${lines} lines`)
  }
  expect(missing).toEqual([])
})

test('no tracked file contains an absolute path or a package registry', ({ skip }) => {
  let tracked: string[]
  try {
    tracked = execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
      .split('\0')
      .filter((path) => path !== '')
  } catch {
    return skip('this copy has no git history')
  }
  // In parts, so that this file does not match.
  const machine = new RegExp(
    [
      ['/wo', 'rk/(main|shared)'],
      ['\\.\\./sha', 'red\\b'],
      ['/tmp/', 'w/'],
      ['/ro', 'ot/'],
      ['/tmp/ba', 'sh_'],
      ['"resol', 'ved": "http'],
      ['arti', 'factory'],
      ['regi', 'stry\\.[a-z-]+\\.[a-z]'],
      ['_auth', 'Token'],
    ]
      .map((pieces) => pieces.join(''))
      .join('|'),
  )
  const found = tracked
    .filter((path) => existsSync(join(root, path)) && !/\.(gz|zip|png|jar|bin)$/.test(path))
    .flatMap((path) => {
      const lines = readFileSync(join(root, path), 'utf8').split('\n')
      return lines.flatMap((line, index) => (machine.test(line) ? [`${path}:${index + 1}: ${line.slice(0, 120)}`] : []))
    })
  expect(found).toEqual([])
})

test('the lock file contains every dependency for every platform, as npm ci requires', () => {
  interface Locked {
    dependencies?: Record<string, string>
    optionalDependencies?: Record<string, string>
    devDependencies?: Record<string, string>
  }
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as { packages: Record<string, Locked> }
  const missing = Object.entries(packages).flatMap(([path, locked]) => {
    const names = Object.keys({ ...locked.dependencies, ...locked.optionalDependencies, ...locked.devDependencies })
    return names
      .filter((name) => !(`node_modules/${name}` in packages) && !(`${path}/node_modules/${name}` in packages))
      .map((name) => `${path || 'package.json'} → ${name}`)
  })
  expect(missing).toEqual([])
})
