/** Hosts come, go and die under `ottla deploy` while a producer writes. Nothing acknowledged is lost. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Machines, whyNoMachines } from '../machines.ts'
import { run, until, type Outcome } from '../process.ts'
import { describeWith, where } from '../programs.ts'

const ottla = join(import.meta.dirname, '../../../bin/ottla')
const reason = whyNoMachines()

if (reason !== undefined) test.skip(`ottla deploy (SKIPPED: ${reason})`, () => {})
else
  describeWith(['sshd', 'systemd-nspawn'], 'a cluster under ottla deploy', () => {
    let machines: Machines
    let file: string
    beforeAll(async () => {
      machines = await Machines.start(['kafka1', 'kafka2', 'kafka3', 'kafka4', 'client'], {
        sshd: where('sshd'),
        nspawn: where('systemd-nspawn'),
        withSystemd: ['kafka1', 'kafka3'],
      })
      file = join(machines.folder, 'cluster.yml')
      writeFileSync(file, 'hosts:\n  - kafka1\n  - kafka2\n  - kafka3\n')
    })
    afterAll(() => machines?.dispose())
    const deploy = (...args: string[]): Promise<Outcome> =>
      run(process.execPath, [ottla, 'deploy', ...args, file, '--ssh-config', machines.sshConfig])
    async function succeeds(...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await deploy(...args)
      expect(code, `${stdout}\n${stderr}`).toBe(0)
      return stdout
    }
    async function on(host: string, command: string, input?: string): Promise<string> {
      const { code, stdout, stderr } = await machines.on(host, command, { input })
      expect(code, stderr).toBe(0)
      return stdout
    }
    const bin = '/project/bin'
    const servers = '--bootstrap-server kafka2:9092,kafka3:9092,kafka4:9092'

    test('hosts are added, removed, replaced and restarted without a lost record', async () => {
      await succeeds()
      await on('kafka1', `${bin}/kafka-topics.sh --bootstrap-server kafka1:9092 --create --topic orders --partitions 12`)
      const numbers = 'i=0; while [ ! -e /var/enough ]; do i=$((i + 1)); echo $i; echo $i >/var/sent; sleep 0.01; done'
      const producer = `${bin}/kafka-console-producer.sh --bootstrap-server kafka1:9092,kafka2:9092,kafka3:9092 --topic orders \
--producer-property acks=all --message-send-max-retries 1000000 --producer-property delivery.timeout.ms=600000`
      const written = machines.on('client', `set -e; ${numbers} | ${producer} >&2; cat /var/sent`, { timeoutMs: 1_200_000 })

      expect(await succeeds('restart', '--rolling')).toContain('restart Kafka\n')
      expect(await succeeds('add', 'kafka4')).toContain('kafka4: install and start Kafka')
      expect(readFileSync(file, 'utf8')).toContain('- kafka4')
      expect(await succeeds('remove', 'kafka1')).toContain('kafka1: move its partitions to the other brokers')
      expect(readFileSync(file, 'utf8')).not.toContain('kafka1')
      expect(await succeeds('status')).toMatch(/kafka4 +ZooKeeper (?:leader|follower) +broker 4/)
      // What it left behind does not keep it from coming back.
      await succeeds('add', 'kafka1')

      await machines.cutPower('kafka2')
      const status = await deploy('status')
      expect(status).toMatchObject({
        code: 1,
        stdout: expect.stringMatching(/kafka2 +ZooKeeper away +broker.* +kafka2: ssh cannot connect/),
      })
      expect(await deploy()).toMatchObject({ code: 1, stderr: expect.stringContaining('kafka2: ssh cannot connect') })
      expect(await succeeds('remove', 'kafka2')).toContain('kafka2: copy its partitions from the other brokers')
      expect(await succeeds('status')).toContain('All servers are there, and all replicas in sync.')

      await on('client', 'touch /var/enough')
      const { code, stdout, stderr } = await written
      expect(code, stderr).toBe(0)
      const ends = await on('client', `${bin}/kafka-get-offsets.sh --bootstrap-server kafka1:9092 --topic orders`)
      const total = ends
        .trim()
        .split('\n')
        .reduce((sum, line) => sum + Number(line.split(':')[2]), 0)
      const consumer = `${bin}/kafka-console-consumer.sh --bootstrap-server kafka1:9092 --topic orders --from-beginning --max-messages ${total}`
      const values = new Set((await on('client', consumer)).trim().split('\n').map(Number))
      const sent = Number(stdout)
      expect(sent).toBeGreaterThan(1_000)
      expect(Array.from({ length: sent }, (_, index) => index + 1).filter((value) => !values.has(value))).toEqual([])
    })

    test('a host that loses power in the middle is finished by the next run', async () => {
      writeFileSync(file, `${readFileSync(file, 'utf8')}server.properties:\n  num.partitions: 5\n`)
      const broken = run(process.execPath, [ottla, 'deploy', file, '--ssh-config', machines.sshConfig, '--timeout', '60'])
      const configured = (): Promise<Outcome> => machines.on('kafka3', 'grep num.partitions=5 /etc/ottla/server.properties')
      await until('kafka3 has the new settings', async () => (await configured()).code === 0)
      await machines.cutPower('kafka3')
      expect(await broken).toMatchObject({ code: 1, stderr: expect.stringContaining('Repeat the command: it goes on from here') })
      await machines.boot('kafka3')
      await succeeds()
      expect(await succeeds()).toBe('Everything is as it should be. Nothing was changed.\n')
    })

    test('uninstall leaves the data, and a new deployment finds it', async () => {
      await succeeds('uninstall')
      expect((await machines.on('kafka3', 'ls /opt/ottla /etc/systemd/system/ottla-kafka.service')).code).not.toBe(0)
      await succeeds()
      expect(await on('kafka3', `${bin}/kafka-topics.sh ${servers} --list`)).toContain('orders\n')
      await succeeds('uninstall', '--delete-data')
      expect(await on('kafka3', 'find /var/lib/ottla -type f')).toBe('')
    })

    test('one host grows to three, and its ZooKeeper server hands on what it knows', async () => {
      writeFileSync(file, 'hosts:\n  - kafka3\n')
      await succeeds()
      await on('kafka3', `${bin}/kafka-topics.sh --bootstrap-server kafka3:9092 --create --topic early --partitions 3`)
      expect(await succeeds('add', 'kafka4')).not.toContain('ZooKeeper')
      const grown = await succeeds('add', 'kafka1')
      expect(grown.indexOf('kafka3: restart ZooKeeper')).toBeLessThan(grown.indexOf('kafka4: install and start ZooKeeper'))
      expect(grown).toContain('wait until ZooKeeper serves on kafka3, kafka4, kafka1')
      expect(await on('kafka1', `${bin}/kafka-topics.sh --bootstrap-server kafka1:9092 --list`)).toContain('early\n')
    })
  })
