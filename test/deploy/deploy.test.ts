/** `ottla deploy` without hosts: its file, its plan, its checks, and what it would write. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { faultsOf, wayFaults, type CheckedHost } from '../../src/deploy/checks.ts'
import { clusterOfNames, parseCluster, withHost, withoutHost, type Cluster } from '../../src/deploy/cluster-file.ts'
import { deploy } from '../../src/cli/deploy/deploy.ts'
import { movesAway } from '../../src/deploy/departure.ts'
import type { HostFacts } from '../../src/deploy/host-operations.ts'
import { membersOf } from '../../src/deploy/members.ts'
import { ownFiles } from '../../src/deploy/package-files.ts'
import { ensembleFault, planExchange, planRestart, planSteps, stepText, type HostState } from '../../src/deploy/plan.ts'
import { portsOf, servicesOf, withOriginals, zookeeperConnect, type Service } from '../../src/deploy/services.ts'
import { settingFaults } from '../../src/deploy/setting-faults.ts'
import { remoteCommand } from '../../src/deploy/ssh-host.ts'
import { parseProperties } from '../../src/text/properties.ts'
import { runTool } from '../cli/tool-run.ts'

const three = clusterOfNames('kafka1,kafka2,kafka3')
const empty = (cluster: Cluster) => cluster.hosts.map((host) => ({ host, files: {}, originals: {} }))
const platform = { manager: 'systemd', nodeFolder: '/usr/bin', release: '/opt/ottla/releases/1', present: {}, originals: {} } as const
const servicesAt = (cluster: Cluster, index: number, release = '/opt/ottla/releases/1'): Service[] => {
  const members = membersOf(empty(cluster), cluster)
  return servicesOf(cluster, members[index], members, { ...platform, release })
}

test.each([
  ['hosts: []', 'name at least one host'],
  ['hosts: [a, a]', 'two hosts have the name a'],
  ['hosts: [a]\nuzer: b', 'did you mean user?'],
  ['hosts: ["a; reboot"]', 'the name of a host is "a; reboot", and must be letters'],
  ['hosts: ["-oProxyCommand=x"]', 'the name of a host is "-oProxyCommand=x"'],
  ['hosts: [{ name: a, ssh: "-oProxyCommand=x" }]', 'a: ssh is "-oProxyCommand=x", and must be what ssh connects to'],
  ['hosts: [{ name: a, ssh: "b`id`" }]', 'a: ssh is "b`id`"'],
  ['hosts: [a]\nuser: "x y"', 'user is "x y", and must be the name of a user'],
  ['hosts: [a]\nfolders: { data: /var/../etc }', 'folders: data is "/var/../etc"'],
  ['hosts: [a]\nfolders: { data: "/a\'b" }', 'must be an absolute path of letters'],
  ['hosts: [a]\nserver.properties: { broker.id: 3 }', 'broker.id cannot be set here: write it as broker.id of a host'],
  ['hosts: [a]\nzoo.cfg: { server.1: a }', 'server.1 cannot be set here'],
  ['hosts: [a]\nserver.properties: { num.partitions: "1\\nbroker.id=2" }', 'num.partitions has a line break'],
  ['hosts: [a, b', 'is not valid YAML'],
])('cluster.yml with %j is refused', (text, message) => {
  expect(() => parseCluster(text, 'cluster.yml')).toThrow(message)
})

test('the sample file is valid, also with all of its keys', () => {
  const text = readFileSync(resolve(import.meta.dirname, '../../config/cluster.yml'), 'utf8')
  expect(parseCluster(text, 'cluster.yml')).toEqual(three)
  const all = parseCluster(text.replace(/^( *)#(?=(?: {2})?[\w.]+:)/gm, '$1'), 'cluster.yml')
  expect(all.hosts[2]).toMatchObject({
    ssh: 'admin@10.0.0.3',
    zookeeper: true,
    brokerId: 3,
    serverId: 3,
    broker: { 'broker.rack': 'cellar' },
  })
  expect(all).toMatchObject({ folders: three.folders, zookeeper: { maxClientCnxns: '100' }, broker: { 'num.partitions': '6' } })
})

test('a host comes into the file and goes again, and the comments stay', () => {
  const text = '# mine\nhosts:\n  - kafka1\n  # the new one\n  - name: kafka2\n    ssh: b\nuser: me # not root\n'
  const more = withHost(text, 'kafka3')
  expect(more).toBe(text.replace('user', '  - kafka3\nuser'))
  expect(withoutHost(withoutHost(more, 'kafka3'), 'kafka2')).toMatch(/^# mine\nhosts:\n {2}- kafka1\n(?:.*\n)?user: me # not root\n$/)
})

test('values reach the servers as they are written', () => {
  const value = String.raw` a\b "c" 'd' $(e) #f=g:h `.trimEnd()
  const cluster = parseCluster(JSON.stringify({ 'hosts': ['a'], 'server.properties': { 'broker.rack': value } }), 'cluster.yml')
  const [, kafka] = servicesAt(cluster, 0)
  expect(parseProperties(kafka.files[0].text).find(({ key }) => key === 'broker.rack')?.value).toBe(value)
})

test('clients are sent to the name of the host, on every listener without an address', () => {
  const listeners = 'PLAINTEXT://:9092,SSL://0.0.0.0:9093,INTERNAL://10.0.0.5:9094'
  const advertised = (cluster: Cluster): string | undefined =>
    parseProperties(servicesAt(cluster, 0)[1].config).find(({ key }) => key === 'advertised.listeners')?.value
  expect(advertised(three)).toBe('PLAINTEXT://kafka1:9092')
  expect(advertised({ ...three, broker: { listeners } })).toBe('PLAINTEXT://kafka1:9092,SSL://kafka1:9093,INTERNAL://10.0.0.5:9094')
  expect(advertised({ ...three, broker: { 'advertised.listeners': 'PLAINTEXT://proxy:1' } })).toBe('PLAINTEXT://proxy:1')
})
test('an upgrade changes the package and keeps the settings of the host', () => {
  const members = membersOf(empty(three), three)
  const changed = { ...three, broker: { 'num.partitions': '4' } }
  const present = Object.fromEntries(servicesAt(three, 0).flatMap(({ files }) => files.map(({ path, text }) => [path, text])))
  const upgraded = servicesOf(changed, members[0], members, { ...platform, present, release: '/opt/ottla/releases/2' })
  expect(upgraded.map(({ config }) => config)).toEqual(servicesAt(three, 0).map(({ config }) => config))
  expect(upgraded[1].files.at(-1)!.text).toContain('/releases/2/')
})
test('three hosts run three ZooKeeper servers, and two run one', () => {
  expect(membersOf(empty(three), three).map(({ brokerId, serverId }) => [brokerId, serverId])).toEqual([
    [1, 1],
    [2, 2],
    [3, 3],
  ])
  const two = clusterOfNames('a,b')
  expect(membersOf(empty(two), two).map(({ serverId }) => serverId)).toEqual([1, undefined])
})
test('hosts keep their numbers, whatever their order in the file', () => {
  const files = servicesAt(three, 1).flatMap((service) => service.files.map(({ path, text }) => [path, text] as const))
  const other = clusterOfNames('kafka0,kafka3,kafka2,kafka1')
  const members = membersOf(
    other.hosts.map((host) => ({ host, files: host.name === 'kafka2' ? Object.fromEntries(files) : {}, originals: {} })),
    other,
  )
  expect(members.map(({ host, brokerId, serverId }) => [host.name, brokerId, serverId])).toEqual([
    ['kafka0', 1, undefined],
    ['kafka3', 3, 3],
    ['kafka2', 2, 2],
    ['kafka1', 4, 1],
  ])
})

test('a setting that a server would refuse is found before', () => {
  expect(settingFaults(servicesAt(three, 0))).toEqual([])
  const wrong = { ...three, broker: { 'num.partitions': 'many' }, zookeeper: { tickTime: 'fast' } }
  expect(settingFaults(servicesAt(wrong, 0))).toEqual([
    expect.stringContaining('tickTime=fast'),
    expect.stringContaining('Invalid value many for configuration num.partitions'),
  ])
})

test('placeholders are left to the broker on its host, except in the settings that decide its folders and number', () => {
  const providers = { 'config.providers': 'f', 'config.providers.f.class': 'org.apache.kafka.common.config.provider.FileConfigProvider' }
  const faults = (broker: Record<string, string>): string[] => settingFaults(servicesAt({ ...three, broker }, 0))
  expect(faults({ ...providers, 'num.partitions': '${f:/there:count}' })).toEqual([])
  expect(faults({ 'num.partitions': '${f:/there:count}' })).toEqual([expect.stringContaining('no provider has this name')])
  const variables = { ...providers, 'config.providers.f.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider' }
  expect(faults({ ...variables, 'broker.rack': '${f:RACK}' })).toEqual([expect.stringContaining('broker.rack reads a variable')])
  expect(faults({ ...providers, 'log.dirs': '${f:/there:dirs}' })).toEqual([expect.stringContaining('ottla deploy needs the value')])
})

/** The hosts as they are when `services` were deployed and run. */
const deployed = (
  wanted: (index: number) => Service[],
  present = wanted,
  changes: Partial<HostState['services'][number]> = {},
): HostState[] =>
  three.hosts.map(({ name }, index) => ({
    name,
    hasRelease: true,
    present: ['zookeeper', 'kafka'],
    unwanted: [],
    services: wanted(index).map((service, at) => ({
      wanted: service,
      files: Object.fromEntries(present(index)[at].files.map(({ path, text }) => [path, text])),
      running: present(index)[at].fingerprint,
      serves: true,
      hasData: true,
      original: undefined,
      startsOnBoot: true,
      leads: index === 0,
      ...changes,
    })),
  }))
const now = (index: number): Service[] => servicesAt(three, index)

test('nothing is planned when all is as it should be', () => {
  expect(planSteps(deployed(now))).toEqual([])
})
test('empty hosts receive the package and start together, ZooKeeper first', () => {
  const hosts = deployed(now, now, { files: {}, running: undefined, serves: false, hasData: false }).map((host) => ({
    ...host,
    hasRelease: false,
  }))
  const started = ['start kafka1', 'start kafka2', 'start kafka3', 'wait']
  expect(planSteps(hosts).map((step) => ('host' in step ? `${step.kind} ${step.host}` : step.kind))).toEqual(
    ['copy kafka1', 'copy kafka2', 'copy kafka3'].concat(started, started),
  )
})
test('a changed setting restarts one broker at a time, the controller last', () => {
  const changed = { ...three, broker: { 'num.partitions': '4', 'ssl.keystore.password': 'secret' } }
  const steps = planSteps(deployed((index) => servicesAt(changed, index), now)).map(stepText)
  const wait = 'wait until all brokers are there and all replicas in sync'
  const why = '(num.partitions, ssl.keystore.password in server.properties)'
  expect(steps).toEqual(['kafka2', 'kafka3', 'kafka1'].flatMap((name) => [`${name}: restart Kafka ${why}`, wait]))
})
test('a restart without changes leaves the files as they are', () => {
  const steps = planRestart(
    deployed((index) => servicesAt(three, index, '/opt/ottla/releases/2'), now),
    'kafka',
  )
  expect(steps.map(stepText).filter((text) => !text.startsWith('wait'))).toEqual([
    'kafka2: restart Kafka',
    'kafka3: restart Kafka',
    'kafka1: restart Kafka',
  ])
})
test('a new version restarts ZooKeeper and then the brokers', () => {
  const steps = planSteps(deployed((index) => servicesAt(three, index, '/opt/ottla/releases/2'), now)).map(stepText)
  expect(steps).toHaveLength(12)
  expect(steps[0]).toBe('kafka2: restart ZooKeeper (Ottla 2 replaces 1)')
  expect(steps[6]).toBe('kafka2: restart Kafka (Ottla 2 replaces 1)')
})
test('a server with old files that does not serve starts before the others restart', () => {
  const hosts = deployed((index) => servicesAt({ ...three, broker: { 'num.partitions': '4' } }, index), now)
  const [first, second, { services, ...third }] = hosts
  const sick = { ...third, services: services.map((service) => ({ ...service, serves: false })) }
  const steps = planSteps([first, second, sick])
  expect(steps.slice(0, 2)).toEqual([
    { kind: 'start', host: 'kafka3', service: 'kafka' },
    { kind: 'wait', service: 'kafka', hosts: ['kafka1', 'kafka2', 'kafka3'] },
  ])
})
test('an empty ZooKeeper server joins those with data, and never elects a leader without them', () => {
  const blank = { files: {}, running: undefined, serves: false, hasData: false }
  const [first, second, third] = deployed(now)
  const emptied = ({ services: [zookeeper, kafka], ...host }: HostState): HostState => ({
    ...host,
    services: [{ ...zookeeper, ...blank }, kafka],
  })
  const stopped = { ...first, services: first.services.map((service) => ({ ...service, running: undefined, serves: false })) }
  const steps = planSteps([stopped, emptied(second), emptied(third)]).filter((step) => 'service' in step && step.service === 'zookeeper')
  expect(steps.map((step) => (step.kind === 'wait' ? step.hosts.join(' ') : stepText(step)))).toEqual([
    'kafka1: install and start ZooKeeper',
    'kafka2: install and start ZooKeeper',
    'kafka1 kafka2',
    'kafka3: install and start ZooKeeper',
    'kafka1 kafka2 kafka3',
  ])
})
test('a host leaves after its partitions, and ZooKeeper keeps a majority that has all data', () => {
  const [first, second, third] = deployed(now)
  const leaving: HostState = { ...first, services: [], unwanted: ['zookeeper', 'kafka'] }
  expect(planSteps([leaving, second, third]).map(stepText)).toEqual([
    'kafka1: move its partitions to the other brokers',
    'kafka1: stop Kafka and remove its service; its data stays',
    'kafka1: stop ZooKeeper and remove its service; its data stays',
  ])
  expect(ensembleFault([leaving, second, third])).toBeUndefined()
  expect(ensembleFault([leaving, { ...second, unwanted: ['zookeeper'] }, third])).toContain('2 of 3 ZooKeeper servers would go')
})
test('ZooKeeper never starts empty beside brokers with data', () => {
  const hosts = deployed(now).map(({ services: [zookeeper, kafka], ...host }) => ({
    ...host,
    services: [{ ...zookeeper, running: undefined, serves: false, hasData: false }, kafka],
  }))
  expect(ensembleFault(hosts)).toContain('no host has that of ZooKeeper')
  expect(ensembleFault(deployed(now))).toBeUndefined()
})
const apache = {
  kafka: {
    configFile: '/opt/kafka/config/server.properties',
    text: 'broker.id=11\nlisteners=PLAINTEXT://:9095\nlog.dirs=/srv/a,/srv/b\nzookeeper.connect=z:2182/prod\n',
    user: 'kafka',
    isRunning: true,
  },
  zookeeper: {
    configFile: '/etc/zoo.cfg',
    text: 'dataDir=/srv/z\nclientPort=2182\nserver.7=10.0.0.1:2889:3889\n',
    user: 'zk',
    isRunning: true,
  },
}
test('a server that was Apache keeps its configuration, data, ports, number and user', () => {
  const hosts = three.hosts.map((host) => withOriginals(host, apache))
  const members = membersOf(
    hosts.map((host, index) => ({ host, files: { '/srv/z/myid': `${index + 7}\n` }, originals: apache })),
    three,
  )
  expect(members.map(({ serverId, brokerId }) => [serverId, brokerId])[0]).toEqual([7, 11])
  expect(zookeeperConnect(three, members)).toBe('kafka1:2182,kafka2:2182,kafka3:2182/prod')
  expect(portsOf(three, members[0], 3)).toEqual({ zookeeper: [2182, 2889, 3889], kafka: [9095] })
  const [zookeeper, kafka] = servicesOf(three, members[0], members, { ...platform, originals: apache })
  expect(zookeeper).toMatchObject({ user: 'zk', folders: ['/srv/z', '/var/log/ottla/zookeeper'] })
  expect(kafka).toMatchObject({ user: 'kafka', folders: ['/srv/a', '/srv/b', '/var/log/ottla/kafka'] })
  // Only the unit is written.
  expect(kafka.files.map(({ path }) => path)).toEqual(['/etc/systemd/system/ottla-kafka.service'])
  expect(kafka.files[0].text).toContain('bin/kafka-server-start.sh /opt/kafka/config/server.properties\n')
})
test('servers of Apache are replaced one at a time, ZooKeeper first and leaders last', () => {
  const running = deployed(now, now, { original: 'running', running: undefined })
  const steps = planExchange(running, 'replace').filter(({ kind }) => kind !== 'wait')
  expect(steps.map((step) => ('service' in step && 'host' in step ? `${step.host} ${step.service}` : ''))).toEqual(
    ['zookeeper', 'kafka'].flatMap((service) => ['kafka2', 'kafka3', 'kafka1'].map((name) => `${name} ${service}`)),
  )
  expect(planExchange(running, 'restore')).toEqual([])
})
test('replicas of a leaving broker go to other racks and to the brokers with the fewest', () => {
  const brokers = [1, 2, 3, 4].map((id) => ({ id, rack: id === 4 ? 'b' : 'a' }))
  const partition = (index: number, ...replicas: number[]) => ({ topic: 't', partition: index, replicas })
  const moves = movesAway([partition(0, 1, 2), partition(1, 3, 1), partition(2, 2, 3), partition(3, 1), partition(4, 4, 1)], 1, brokers)
  expect(moves.map(({ replicas }) => replicas)).toEqual([[4, 2], [3, 4], [2], [4, 3]])
  expect(movesAway([partition(0, 1, 2)], 1, brokers.slice(0, 2))).toEqual([partition(0, 2)])
})
test('a file that somebody edited is written again without a restart', () => {
  const edited = deployed(now).map((host) => ({
    ...host,
    services: host.services.map((service) => ({
      ...service,
      files: { ...service.files, '/etc/ottla/server.properties': 'num.partitions=9\n' },
    })),
  }))
  const steps = planSteps(edited)
  expect(steps.map(({ kind }) => kind)).toEqual(['write', 'write', 'write'])
})

const facts: HostFacts = {
  manager: 'systemd',
  nodeFolder: '/usr/bin',
  isNodePublic: true,
  processor: 'x64',
  now: 1_000_000,
  files: {},
  folders: { '/opt/ottla': { freeBytes: 10 ** 12, owner: undefined }, '/data': { freeBytes: 10 ** 12, owner: undefined } },
  busy: {},
  names: { a: ['10.0.0.1'], b: ['10.0.0.2'] },
  running: {},
  enabled: [],
  userId: undefined,
  withData: [],
  releases: [],
}
const host = (name: string, nodeVersion: string, changes: Partial<HostFacts> = {}): CheckedHost => ({
  name,
  nodeVersion,
  facts: { ...facts, ...changes },
  askedAt: 1_000_000,
  uncertainMs: 10,
  ports: { zookeeper: [2181, 2888, 3888], kafka: [9092] },
  apache: [],
  dataFolders: ['/data'],
  programFolder: '/opt/ottla',
  user: 'ottla',
})
test('well prepared hosts have no faults', () => {
  expect(faultsOf([host('a', 'v20.19.0'), host('b', 'v24.1.0')], 10 ** 7)).toEqual([])
})
test('data below the link to the current release is refused', () => {
  const folders = { ...facts.folders, '/opt/ottla/current/data': facts.folders['/data'] }
  const wrong = { ...host('a', 'v24.1.0', { folders }), dataFolders: ['/opt/ottla/current/data'] }
  expect(faultsOf([wrong], 1)).toEqual([expect.stringContaining('would be another folder after each upgrade')])
})
test('all faults are named at once, each with what to do', () => {
  const wrong = host('a', 'v18.19.0', {
    manager: undefined,
    nodeFolder: '/srv/one/bin',
    isNodePublic: false,
    now: 1_090_000,
    folders: { '/opt/ottla': { freeBytes: 10 ** 7, owner: 0 }, '/data': { freeBytes: 10 ** 8, owner: 33 } },
    busy: { 9092: { processId: 7, command: 'java kafka.Kafka' } },
    names: { a: ['127.0.1.1'], b: [] },
  })
  expect(faultsOf([wrong, host('b', 'v24.1.0')], 10 ** 7)).toEqual([
    'a has Node v18.19.0. Install version 20.19 or newer',
    'a has Node in /srv/one/bin, where only some users may run it. Install it for all users, such as into /usr/local',
    'a has neither systemd nor init scripts with update-rc.d or chkconfig, so servers cannot start on boot',
    'a has 9 MiB free for /opt/ottla, and needs 28 MiB. Free some space, or name another folder in cluster.yml',
    'a has 95 MiB free for /data, and needs 1024 MiB. Free some space, or name another folder in cluster.yml',
    'a: /data belongs to another user than ottla. Write `user:` with its owner into cluster.yml, or name another folder',
    'a: port 9092 is in use by process 7 (java kafka.Kafka). Stop it, or choose another port in cluster.yml',
    'a resolves a to 127.0.1.1, which is a itself. Write an address of the network into /etc/hosts on a',
    'a cannot resolve the name b. Add it to the DNS, or to /etc/hosts on a',
    'The clocks of b and a are 90 s apart. Run a time service such as chrony on all hosts; retention and leases go by the clock',
  ])
  expect(wayFaults([2888, 3888].map((port) => ({ from: 'a', to: 'b', port, why: 'no answer within 3 s' })))).toEqual([
    'a cannot reach b on port 2888, 3888 (no answer within 3 s). Open them in the firewall between the two',
  ])
})

test('the command for the remote shell is one line, and its quotes are even for every shell', () => {
  expect(remoteCommand).not.toMatch(/[\n!]/)
  expect(remoteCommand.match(/'/g)).toHaveLength(4)
  const words = execFileSync('sh', ['-c', `set -- ${remoteCommand}; printf '%s\\n' "$#" "$1" "$2"`], { encoding: 'utf8' })
  expect(words).toBe('6\nexec\nsh\n')
})
test('the agent runs as a text without a path', () => {
  const program = `import('data:text/javascript;base64,' + fs.readFileSync(process.argv[1], 'base64'))`
  const agent = resolve(import.meta.dirname, '../../dist/start/agent.js')
  const input = '{"operation":"hush","size":0}\n'
  expect(execFileSync(process.execPath, ['-e', program, agent], { input, encoding: 'utf8', stdio: 'pipe' })).toContain('{"output":null}')
})
test('hosts receive the files that npm would pack', () => {
  const root = resolve(import.meta.dirname, '../..')
  const packed = JSON.parse(
    execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root, encoding: 'utf8' }),
  ) as unknown
  const [{ files }] = Object.values(packed as Record<string, { files: { path: string }[] }>)
  expect(ownFiles(root)).toEqual(files.map(({ path }) => join(path)).sort())
})

test('the command line says what it expects', async () => {
  expect(await runTool(deploy, [])).toMatchObject({ code: 1, err: expect.stringContaining('Name a file such as cluster.yml') })
  expect(await runTool(deploy, ['a.yml', '--hosts', 'a'])).toMatchObject({ code: 1, err: expect.stringContaining('not both') })
  expect(await runTool(deploy, ['missing.yml'])).toMatchObject({ code: 1, err: 'missing.yml: there is no such file\n' })
  expect(await runTool(deploy, ['--help'])).toMatchObject({ code: 0, out: expect.stringContaining('--dry-run') })
})
