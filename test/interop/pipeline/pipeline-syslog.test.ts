/** rsyslog and syslog-ng write messages of `logger` into a topic. `logstash` and Kafka's own consumer read them. */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { endAll, run, succeed } from '../process.ts'
import { describeWith, smallJava, unique, where } from '../programs.ts'
import { useCluster } from '../target.ts'

const folder = mkdtempSync(join(tmpdir(), 'ottla-syslog-'))
const daemons: ChildProcess[] = []
afterAll(async () => {
  await endAll(daemons)
  rmSync(folder, { recursive: true, force: true })
})
const librariesIn = (root: string): string =>
  ['usr/lib/x86_64-linux-gnu', 'lib/x86_64-linux-gnu', 'usr/lib/syslog-ng'].map((path) => join(root, path)).join(':')

interface Daemon {
  program: string
  configuration: (root: string, port: number, kafka: string, topic: string) => string
  options: (root: string, file: string) => string[]
}
const kinds: Readonly<Record<'rsyslog' | 'syslog-ng', Daemon>> = {
  'rsyslog': {
    program: 'usr/sbin/rsyslogd',
    configuration: (_, port, kafka, topic) =>
      [
        'module(load="imudp")',
        'module(load="omkafka")',
        `input(type="imudp" address="127.0.0.1" port="${port}")`,
        'template(name="json" type="list" option.jsonf="on") { property(outname="message" name="msg" format="jsonf") }',
        `action(type="omkafka" broker=["${kafka}"] topic="${topic}" template="json" confParam=["compression.codec=snappy"])`,
      ].join('\n'),
    options: (root, file) => ['-n', '-f', file, '-i', `${file}.pid`, '-M', join(root, 'usr/lib/x86_64-linux-gnu/rsyslog')],
  },
  'syslog-ng': {
    program: 'usr/sbin/syslog-ng',
    configuration: (_, port, kafka, topic) =>
      [
        '@version: 3.38',
        `source udp { network(ip("127.0.0.1") port(${port}) transport("udp")); };`,
        `destination kafka { kafka-c(bootstrap-servers("${kafka}") topic("${topic}") message("$(format-json message=$MESSAGE)") sync-send(yes) config(compression.codec("lz4"))); };`,
        'log { source(udp); destination(kafka); };',
      ].join('\n'),
    options: (root, file) => [
      '-F',
      '--no-caps',
      '-f',
      file,
      '-p',
      `${file}.pid`,
      '-R',
      `${file}.persist`,
      '-c',
      `${file}.ctl`,
      `--module-path=${join(root, 'usr/lib/syslog-ng/3.38')}`,
    ],
  },
}

describeWith(['rsyslog', 'syslog-ng', 'apache'], 'log daemons', () => {
  const cluster = useCluster()
  test.each(['rsyslog', 'syslog-ng'] as const)('%s writes the messages of logger into a topic', async (name) => {
    const { program, configuration, options } = kinds[name]
    const [root, port, topic] = [where(name), await freePort(), unique(name)]
    const file = join(folder, `${name}.conf`)
    writeFileSync(file, `${configuration(root, port, cluster.kafka.address, topic)}\n`)
    const env = { ...process.env, LD_LIBRARY_PATH: librariesIn(root) }
    daemons.push(spawn(join(root, program), options(root, file), { stdio: 'ignore', env }))

    const sent = Array.from({ length: 20 }, (_, number) => `message ${number} é`)
    const seen = new Set<string>()
    const logstash = spawn(
      fileURLToPath(new URL('../../../bin/logstash', import.meta.url)),
      [
        '--api.enabled=false',
        '--path.data',
        join(folder, topic),
        '-e',
        `input { kafka { bootstrap_servers => "${cluster.kafka.address}" topics => "${topic}" group_id => "${topic}" codec => json auto_offset_reset => earliest } } output { stdout { codec => json_lines } }`,
      ],
      { stdio: ['ignore', 'pipe', 'ignore'] },
    )
    daemons.push(logstash)
    let rest = ''
    logstash.stdout.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\n')
      rest = lines.pop()!
      for (const line of lines) seen.add((JSON.parse(line) as { message: string }).message.trim())
    })
    // UDP loses what comes before the daemon listens.
    while (seen.size < sent.length) {
      for (const message of sent)
        if (!seen.has(message)) await run('logger', ['-n', '127.0.0.1', '-P', String(port), '-d', '--rfc3164', '-t', 'test', message])
      await new Promise((later) => setTimeout(later, 1_000))
    }
    expect([...seen].sort()).toEqual([...sent].sort())

    const { stdout } = await succeed('java', [
      ...smallJava,
      '-cp',
      where('apache'),
      'org.apache.kafka.tools.consumer.ConsoleConsumer',
      '--bootstrap-server',
      cluster.kafka.address,
      '--topic',
      topic,
      '--from-beginning',
      '--max-messages',
      '20',
    ])
    // rsyslog ends each message with a newline of its own.
    for (const line of stdout.split('\n').filter(Boolean)) expect(sent).toContain((JSON.parse(line) as { message: string }).message.trim())
  })
})
