import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { explain } from '../../src/cli/tool/failure.ts'
import { fileDescriptorLimit, tooFewFileDescriptors } from '../../src/program/file-descriptors.ts'
import { completionScript } from '../../src/cli/completion.ts'
import { commands, helpText } from '../../src/cli/help.ts'
import { propertiesOfFlags } from '../../src/cli/zookeeper/jvm-flags.ts'
import { checkTokenUrls, kafkaEnvironmentNotice, loginFileIn } from '../../src/program/kafka-environment.ts'
import { parseKafkaServerOptions } from '../../src/cli/kafka/kafka-server-options.ts'
import { isScript, processesRunning } from '../../src/program/processes.ts'
import { readPropertiesFile } from '../../src/program/properties.ts'
import { readyMessage } from '../../src/cli/up/ready-message.ts'
import { quoted, typedCommand } from '../../src/program/typed-command.ts'
import { parseUpOptions, upOptions } from '../../src/cli/up/up-options.ts'
import { UsageError } from '../../src/program/usage-error.ts'
import { InUseError } from '../../src/host/host.ts'
import { ConfigError } from '../../src/kafka/config/refusal.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-cli-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('without options ottla up has the usual ports and ./data', () => {
  expect(parseUpOptions([])).toEqual({
    dataDir: 'data',
    kafkaPort: 9092,
    zookeeperPort: 2181,
    host: '',
    advertise: undefined,
    overrides: [],
    verbose: false,
    brokers: undefined,
    zookeepers: undefined,
    logs: [],
    consolePort: undefined,
    console: true,
    restart: true,
    secure: false,
  })
})
test('every option of ottla up, with a blank or = before its value', () => {
  expect(
    parseUpOptions([
      '--data-dir',
      '/d',
      '--kafka-port=0',
      '--zookeeper-port',
      '2182',
      '--host',
      '::1',
      '--advertise=[fe80::1]:9092',
      '--override',
      'num.partitions=3',
      '--override=a=b=c',
      '--verbose',
    ]),
  ).toMatchObject({
    dataDir: '/d',
    kafkaPort: 0,
    zookeeperPort: 2182,
    host: '::1',
    advertise: '[fe80::1]:9092',
    overrides: [
      { key: 'num.partitions', value: '3' },
      { key: 'a', value: 'b=c' },
    ],
    verbose: true,
  })
})
test.each([
  [['--data'], 'Unknown option --data'],
  [['--kafka-prot', '1'], 'did you mean --kafka-port?'],
  [['data'], 'Unknown argument data'],
  [['--kafka-port'], 'needs a value'],
  [['--kafka-port', '--verbose'], 'needs a value'],
  [['--kafka-port', '65536'], 'between 0 and 65535'],
  [['--kafka-port', '9x'], 'between 0 and 65535'],
  [['--advertise', 'host'], 'HOST:PORT'],
  [['--advertise', 'host:0'], 'HOST:PORT'],
  [['--verbose=yes'], 'takes no value'],
  [['--override', 'x'], 'key=value'],
])('%j is refused: %s', (args, words) => {
  expect(() => parseUpOptions(args)).toThrow(words)
})
test('help names every option', () => {
  for (const name of Object.keys(upOptions)) expect(helpText()).toContain(name)
})
test('--coordinators, the name of 0.1.0, still means --zookeepers, and is not offered', () => {
  for (const args of [['--coordinators', '3'], ['--coordinators=3'], ['--zookeepers', '3']]) expect(parseUpOptions(args).zookeepers).toBe(3)
  for (const text of [helpText(), completionScript()]) {
    expect(text).toContain('--zookeepers')
    expect(text).not.toContain('--coordinators')
  }
})
test('help names the programs of the log pipeline', () => {
  for (const name of ['filebeat', 'logstash']) expect(helpText()).toContain(name)
})
test.each(commands.map(({ name }) => name).filter((name) => name !== 'help'))('ottla %s --help prints only its own help', (name) => {
  const text = execFileSync(join(import.meta.dirname, '../../bin/ottla'), [...name.split(' '), '--help'], { encoding: 'utf8' })
  expect(text.match(/^Usage: .*/gm)).toEqual([expect.stringMatching(`^Usage: ottla ${name}\\b`)])
  expect(text.includes('--kafka-port')).toBe(name === 'up')
  if (name === 'up' || name === 'status') expect(text.includes('--json')).toBe(name === 'status')
})
test('the ready message contains commands to copy', () => {
  const text = readyMessage({
    version: '1',
    bootstrapServers: 'localhost:1',
    zookeeperConnect: 'localhost:2',
    dataDir: '/d',
    advertised: 'h:3',
    command: (name) => `bin/${name}`,
    seconds: 0.123,
  })
  expect(text).toContain('bin/kafka-topics.sh --bootstrap-server localhost:1 --create --topic hello')
  expect(text).toContain('clients connect to h:3')
})

test('the commands to copy use a name on the path, npx in a project, or a quoted path', () => {
  const project = join(folder, 'a project')
  const bin = join(project, 'node_modules/ottla/bin')
  const links = join(project, 'node_modules/.bin')
  for (const each of [bin, links, join(folder, 'usr')]) mkdirSync(each, { recursive: true })
  writeFileSync(join(bin, 'zkCli.sh'), '')
  const typed = (from: string): string => typedCommand('zkCli.sh', { folder: from, path: `${links}:${join(folder, 'usr')}`, bin })
  expect(typed(project)).toBe('node_modules/ottla/bin/zkCli.sh')
  expect(typed(folder)).toBe("'a project/node_modules/ottla/bin/zkCli.sh'")
  expect(typed(bin)).toBe('./zkCli.sh')
  symlinkSync(join(bin, 'zkCli.sh'), join(links, 'zkCli.sh'))
  expect(typed(project)).toBe('npx zkCli.sh')
  symlinkSync(join(bin, 'zkCli.sh'), join(folder, 'usr/zkCli.sh'))
  expect(typed(project)).toBe('zkCli.sh')
  expect(quoted("it's here")).toBe(`'it'\\''s here'`)
})
test('every script of bin/ is a command of the package', () => {
  const { bin } = JSON.parse(readFileSync(join(import.meta.dirname, '../../package.json'), 'utf8')) as { bin: Record<string, string> }
  expect(bin).toEqual(Object.fromEntries(readdirSync(join(import.meta.dirname, '../../bin')).map((name) => [name, `bin/${name}`])))
})

test('kafka-server-start.sh takes a file, overrides after it, and -daemon', () => {
  const file = join(folder, 'server.properties')
  writeFileSync(file, 'broker.id=1\nbröker=ü\n')
  const options = parseKafkaServerOptions(['-daemon', '-name', 'kafkaServer', '-loggc', file, '--override', 'broker.id=2'])
  expect(options).toMatchObject({ kind: 'start', daemon: true, file })
  if (options.kind === 'start')
    expect(options.entries.map(({ key, value }) => [key, value])).toEqual([
      ['broker.id', '1'],
      ['bröker', 'ü'],
      ['broker.id', '2'],
    ])
})
test('a file in Latin-1 is read as in Java', () => {
  const file = join(folder, 'latin.properties')
  writeFileSync(file, Buffer.from('a=\xfc', 'latin1'))
  expect(readPropertiesFile(file)[0].value).toBe('ü')
})
test.each([
  [[], 'USAGE'],
  [['-daemon'], 'No properties file'],
  [['--overide', 'x=y'], 'Unknown option --overide'],
  [['/no/such/server.properties'], '/no/such/server.properties: there is no such file'],
  [[tmpdir()], 'it is a folder'],
  [['a', 'b'], 'b'],
])('kafka-server-start.sh %j: %s', (args, words) => {
  expect(() => parseKafkaServerOptions(args)).toThrow(words)
})

test('variables that only tune a JVM are ignored with a notice, and those that protect are refused', () => {
  expect(kafkaEnvironmentNotice({ LOG_DIR: '/x', KAFKA_HEAP_OPTS: '-Xmx1G' })).toBeUndefined()
  expect(kafkaEnvironmentNotice({ JMX_PORT: '9999', KAFKA_OPTS: '-Dx=y' })).toBe('KAFKA_OPTS, JMX_PORT: no effect, there is no JVM')
  const withLogin = { KAFKA_OPTS: '-Djava.security.auth.login.config=file:/etc/jaas.conf' }
  expect(kafkaEnvironmentNotice(withLogin)).toBeUndefined()
  expect(loginFileIn(withLogin)).toBe('/etc/jaas.conf')
  expect(kafkaEnvironmentNotice({ KAFKA_OPTS: '-Djavax.net.ssl.trustStore=/etc/trust.jks' })).toBeUndefined()
  expect(() => kafkaEnvironmentNotice({ KAFKA_OPTS: '-Djavax.net.ssl.trustStoreProvider=Other' })).toThrow(UsageError)
})

test('the JAAS file may be named in every variable that reaches the JVM, and the last flag counts', () => {
  const flag = (name: string): string => `-Djava.security.auth.login.config=/etc/${name}`
  for (const variable of ['KAFKA_JMX_OPTS', 'KAFKA_HEAP_OPTS', 'KAFKA_JVM_PERFORMANCE_OPTS', 'EXTRA_ARGS', 'JAVA_TOOL_OPTIONS']) {
    expect(loginFileIn({ [variable]: `-Dx=y ${flag('a')}` })).toBe('/etc/a')
    expect(propertiesOfFlags({ [variable]: flag('a') })).toMatchObject([{ value: '/etc/a', variable }])
  }
  expect(loginFileIn({ KAFKA_JMX_OPTS: flag('a'), KAFKA_OPTS: `${flag('b')} ${flag('c')}` })).toBe('/etc/c')
  expect(kafkaEnvironmentNotice({ KAFKA_JMX_OPTS: flag('a') })).toBeUndefined()
  expect(kafkaEnvironmentNotice({ KAFKA_JMX_OPTS: `${flag('a')} -Djava.security.policy=/etc/jmx.policy` })).toBe(
    'the rest of KAFKA_JMX_OPTS: no effect, there is no JVM',
  )
})

test('flags of Java that protect nothing are not refused', () => {
  const flags = '-Djava.security.egd=file:/dev/./urandom -Djava.security.krb5.conf=/etc/krb5.conf -Dsun.security.krb5.debug=true'
  expect(kafkaEnvironmentNotice({ KAFKA_OPTS: flags })).toBe('KAFKA_OPTS: no effect, there is no JVM')
  expect(() => kafkaEnvironmentNotice({ KAFKA_OPTS: `${flags} -Djava.security.properties=/etc/strict` })).toThrow(
    'java.security.properties',
  )
})

test('KAFKA_OPTS can limit the token services', () => {
  const [one, other] = ['https://a.example/token', 'https://b.example/keys']
  const environment = { KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${one},https://c.example` }
  const setting = (url: string) => [['listener.name.x.sasl.oauthbearer.jwks.endpoint.url', url]] as const
  expect(kafkaEnvironmentNotice(environment)).toBeUndefined()
  expect(() => checkTokenUrls(environment, setting(one))).not.toThrow()
  expect(() => checkTokenUrls({}, setting(other))).not.toThrow()
  expect(() => checkTokenUrls(environment, setting(other))).toThrow('KAFKA_OPTS allows other URLs only')
})

test('a limit of open files that is too low is reported', () => {
  const limits =
    'Limit                     Soft Limit           Hard Limit           Units     \nMax open files            1024                 1048576              files     \n'
  expect(fileDescriptorLimit(limits)).toBe(1024)
  expect(tooFewFileDescriptors(1024)).toContain('ulimit -n')
  expect(tooFewFileDescriptors(Infinity)).toBeUndefined()
  expect(fileDescriptorLimit('Max open files            unlimited            unlimited            files')).toBe(Infinity)
})

test.each([
  [{ code: 'EADDRINUSE', address: '::', port: 9092 }, 'Cannot listen on port 9092: another program listens there already'],
  [{ code: 'EADDRINUSE', address: '127.0.0.1', port: 9092 }, 'Cannot listen on 127.0.0.1:9092'],
  [{ code: 'EADDRNOTAVAIL', address: '10.9.9.9', port: 9092 }, 'no such address'],
  [{ code: 'EACCES', address: '::', port: 80 }, 'ports below 1024'],
  [{ code: 'EACCES', path: '/var/x' }, 'No permission for /var/x'],
  [{ code: 'EROFS', path: '/mnt/x' }, '/mnt/x lies on a read-only file system'],
  [{ code: 'ENOSPC', path: '/mnt/x' }, 'No space left'],
  [{ code: 'ENOTDIR', path: '/mnt/x' }, '/mnt/x is not a folder'],
  [{ code: 'EMFILE' }, 'ulimit -n'],
  [{ code: 'ENOENT', syscall: 'mkdir', path: '/mnt/x' }, '/mnt/x cannot be made'],
])('%j is explained, also as the cause of another error', (facts, words) => {
  const names = { portOption: '--port', folderOption: '--dir' }
  const error = Object.assign(new Error('listen'), facts)
  expect(explain(error, names)).toContain(words)
  expect(explain(new Error('start failed', { cause: error }), names)).toContain(words)
})
test('exit messages for a folder in use, a refused configuration and a bug', () => {
  const names = { portOption: '--port', folderOption: '--dir' }
  expect(explain(new InUseError('locked by process 7'), names)).toBe('locked by process 7')
  expect(explain(new ConfigError([{ key: 'a', kind: 'invalid', reason: 'r', message: 'f:1: a is wrong' }]), names)).toBe('f:1: a is wrong')
  expect(explain(new Error('no ZooKeeper at localhost:2181 answered'), names)).toBe('no ZooKeeper at localhost:2181 answered')
  expect(explain(new TypeError('bug'), names)).toBeUndefined()
})

test('processes are found by the script that they run, without the current one', () => {
  expect(processesRunning('no-such-script.js')).toEqual([])
  expect(isScript('/opt/ottla/dist/cli/kafka/kafka-server-start.js', 'kafka-server-start.js')).toBe(true)
  // The place of the same script in version 0.1.0, which may still run during an upgrade.
  expect(isScript('/opt/ottla/dist/cli/kafka-server-start.js', 'kafka-server-start.js')).toBe(true)
  expect(isScript('/opt/other/kafka-server-start.js', 'kafka-server-start.js')).toBe(false)
  expect(isScript('/opt/ottla/dist/cli/zookeeper/my-zk-server.js', 'zk-server.js')).toBe(false)
})

test('a tool without its build prints how to build it, also through a symbolic link and from any folder', () => {
  const root = join(folder, 'package')
  mkdirSync(join(root, 'bin'), { recursive: true })
  writeFileSync(join(root, 'package.json'), '{"type":"module"}')
  for (const name of ['ottla', 'kafka-server-start.sh', 'kafka-server-stop.sh']) {
    cpSync(new URL(`../../bin/${name}`, import.meta.url), join(root, 'bin', name))
    symlinkSync(join(root, 'bin', name), join(folder, name))
    const { status, stderr } = spawnSync(join(folder, name), ['x'], { cwd: tmpdir(), encoding: 'utf8' })
    expect(stderr).toContain(`run 'npm ci' in ${root}`)
    expect(status).toBe(1)
  }
})

test('the built commands: help and version succeed, and an unknown command fails', () => {
  const run = (...args: string[]): string =>
    execFileSync(process.execPath, [join(import.meta.dirname, '../../bin/ottla'), ...args], { encoding: 'utf8' })
  expect(run('version')).toMatch(/^\d+\.\d+\.\d+\n$/)
  expect(run('help')).toContain('--kafka-port')
  const { status, stderr } = spawnSync(join(import.meta.dirname, '../../bin/ottla'), ['upp'], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([1, 'Unknown command upp; did you mean up?\n'])
  expect(execFileSync(join(import.meta.dirname, '../../bin/kafka-server-start.sh'), ['--version'], { encoding: 'utf8' })).toMatch(
    /^3\.9\.1 \(Ottla \S+\)\n$/,
  )
})
