/** What `ottla deploy replace` concludes from the process of a server of Apache. */
import { execFileSync } from 'node:child_process'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { clusterOfNames } from '../../src/deploy/cluster-file.ts'
import { jvmFlagsOf, optionsOf, optionsScript, withOverrides } from '../../src/deploy/original-options.ts'
import { ownerOf, type ProcessFacts, type UnitFacts } from '../../src/deploy/original-owner.ts'
import { dataFoldersOf, servicesOf, withOriginals } from '../../src/deploy/services.ts'
import { settingFaults } from '../../src/deploy/setting-faults.ts'
import { parseProperties } from '../../src/text/properties.ts'

/** `line`: the programs from the child of systemd down to the server, with the ids 10, 11, … `beside`: other children of systemd. */
function owner(group: string, line: string[], unit: UnitFacts = {}, beside: string[] = []) {
  const one = (name: string, id: number, parent: number): ProcessFacts => ({ id, parent, name, program: name, group })
  const chain = line.map((name, index) => one(name, 10 + index, index === 0 ? 1 : 9 + index))
  const all = [{ ...one('systemd', 1, 0), group: '/init.scope' }, ...chain, ...beside.map((name, index) => one(name, 20 + index, 1))]
  return ownerOf(chain.at(-1)!, all, { MainPID: '10', Type: 'simple', ExecStart: '', BoundBy: '', RequiredBy: '', WantedBy: '', ...unit })
}
const system = (unit: string): string => `/system.slice/${unit}.service`
const users = '/user.slice/user-1000.slice'

test.each<[string, string[], UnitFacts, string[]]>([
  ['kafka', ['java'], { WantedBy: 'multi-user.target' }, []],
  ['zookeeper', ['java'], { RequiredBy: 'kafka.service' }, []],
  ['broker', ['sh', 'java'], {}, ['tee']],
  ['kafka', ['python3', 'java'], {}, []],
  ['queue', ['java'], { Type: 'oneshot', MainPID: '0', ExecStart: '/opt/bin/kafka-server-start.sh -daemon' }, []],
])('%s.service with %j is stopped as a whole', (name, line, unit, beside) => {
  expect(owner(system(name), line, unit, beside)).toEqual({ unit: `${name}.service` })
})
test.each<[string, string[], UnitFacts, string[]]>([
  ['rc-local', ['java'], { Type: 'forking', MainPID: '0' }, ['nginx']],
  ['rc-local', ['java'], { Type: 'forking' }, []],
  ['crond', ['crond', 'sh', 'java'], {}, []],
  ['cron', ['java'], { MainPID: '20' }, ['cron']],
  ['ssh', ['sshd', 'bash', 'java'], {}, []],
])('%s.service with %j stays, with a note', (name, line, unit, beside) => {
  expect(owner(system(name), line, unit, beside)).toEqual({ note: expect.stringContaining(`${name}.service, which stays`) })
})
test.each(['', `${users}/session-3.scope`, `${users}/user@1000.service/app.slice/tmux-1.scope`])(
  'in %j only the process stops',
  (group) => {
    expect(owner(group, ['tmux', 'bash', 'java'])).toEqual({})
  },
)
test.each<[string, string[], UnitFacts, string[], string]>([
  [system('supervisor'), ['supervisord', 'java'], {}, [], 'runs under supervisord (process 10)'],
  ['', ['runsv', 'java'], {}, [], 'runs under runsv'],
  [`${users}/user@1000.service/app.slice/kafka.service`, ['java'], {}, [], "kafka.service of a user's own systemd"],
  [system('kafka'), ['java'], {}, ['java'], 'shares kafka.service with java (process 20)'],
  [system('rc-local'), ['java'], { Type: 'forking' }, ['nginx'], 'shares rc-local.service with nginx'],
  [system('zookeeper'), ['java'], { BoundBy: 'kafka.service' }, [], 'would take kafka.service with it'],
])('in %j, %j is refused', (group, line, unit, beside, why) => {
  expect(owner(group, line, unit, beside)).toEqual({ obstacle: expect.stringContaining(why) })
})

function optionsFrom(args: string[], environment: Record<string, string> = {}, config = '') {
  const name = args.includes('kafka.Kafka') ? 'kafka' : 'zookeeper'
  const java = { args, environment, folder: '/opt/kafka' }
  const flags = jvmFlagsOf(name, java, () => '# -Dzookeeper.no=1\n"-Dzookeeper.file=a b"')
  return optionsOf(name, java, flags, config)
}
const login = '-Djava.security.auth.login.config'

test('flags come from the command line, its files and the variables of the JVM, and the last one counts', () => {
  const environment = {
    JAVA_TOOL_OPTIONS: `${login}=/first -Dzookeeper.tool=1`,
    _JAVA_OPTIONS: '-Dzookeeper.late=2',
    KAFKA_JMX_OPTS: '-Djavax.net.ssl.keyStore=/jmx',
    PASSWORD: 'p',
    OTHER: 'o',
  }
  const flags = ['-Xmx1G', '-Djavax.net.ssl.keyStore=/jmx', `${login}=/second`, '@flags', '-Dzookeeper.late=1', '-Dkafka.logs.dir=/l']
  expect(optionsFrom([...flags, 'kafka.Kafka', 's'], environment, 'ssl.key.password=${env:PASSWORD}').variables).toEqual({
    KAFKA_OPTS: `${login}=/second -Dzookeeper.tool=1 -Dzookeeper.file="a b" -Dzookeeper.late=2`,
    PASSWORD: 'p',
  })
  const ofZooKeeper = ['-Dzookeeper.log.dir=/l', '-Djute.maxbuffer=9', '@flags', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', 'z']
  expect(optionsFrom(ofZooKeeper).variables).toEqual({ SERVER_JVMFLAGS: '-Djute.maxbuffer=9 "-Dzookeeper.file=a b"' })
})
test('overrides and variables reach the server and the checks as they were', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...'a\'"$`\\\n #=ü')), (characters) => {
      const value = `x${characters.join('')}`
      const options = optionsFrom(['kafka.Kafka', 's', '--override', `a=${value}`, '-override=b=${e:V}'], { V: value })
      expect(parseProperties(withOverrides('a=1\\', options.overrides)).at(-2)).toMatchObject({ key: 'a', value })
      const printed = execFileSync('sh', ['-c', optionsScript(options), 'sh', 'sh', '-c', 'printf "%s|" "$V" "$@"', 'sh'])
      expect(String(printed)).toBe(`${value}|--override|a=${value}|--override|b=\${e:V}|`)
    }),
    { numRuns: 30 },
  )
})
test.each(['systemd', 'init'] as const)('with %s, secrets stay out of the service, and what the broker refuses is found', (manager) => {
  const cluster = clusterOfNames('a')
  const overrides = ['log.dirs=data', 'num.partitions=many', 'broker.rack=${e:RACK}'].flatMap((each) => ['--override', each])
  const options = optionsFrom(['-Djava.security.properties=/t', 'kafka.Kafka', 's', ...overrides], { RACK: 'secret' })
  const provider = 'config.providers=e\nconfig.providers.e.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider'
  const text = withOverrides(`log.dirs=/wrong\nzookeeper.connect=z\n${provider}`, options.overrides)
  const originals = { kafka: { configFile: '/s', text, user: 'kafka', isRunning: true, options } }
  const member = { host: withOriginals(cluster.hosts[0], originals), brokerId: 1, serverId: undefined }
  expect(dataFoldersOf(cluster, member.host).kafka).toEqual(['/opt/kafka/data'])
  const services = servicesOf(cluster, member, [member], { manager, nodeFolder: '/usr/bin', release: '/r', present: {}, originals })
  const [script, service] = services[0].files
  expect(script).toMatchObject({ path: '/etc/ottla/kafka.original.sh', mode: 0o640, text: expect.stringContaining('secret') })
  expect(service.text).toContain(`/bin/sh ${script.path} `)
  expect(service.text).not.toContain('secret')
  expect(settingFaults(services)).toEqual([expect.stringContaining('num.partitions'), expect.stringContaining('java.security.properties')])
})
