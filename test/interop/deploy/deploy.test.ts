/** `ottla deploy` over a real sshd onto machines with their own addresses, files and processes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Machines, whyNoMachines, whyNoSystemd } from '../machines.ts'
import { run, type Outcome } from '../process.ts'
import { describeWith, where } from '../programs.ts'

const ottla = join(import.meta.dirname, '../../../bin/ottla')
const names = ['kafka1', 'kafka2', 'kafka3']
const slowStart = '[Unit]\nWants=slow.service\nAfter=slow.service\n'
const reason = whyNoMachines()

if (reason !== undefined) test.skip(`ottla deploy (SKIPPED: ${reason})`, () => {})
else
  describeWith(['sshd', 'systemd-nspawn'], 'ottla deploy', () => {
    let machines: Machines
    const noSystemd = whyNoSystemd(where('systemd-nspawn'))
    if (noSystemd !== undefined) test.skip(`a host with systemd (SKIPPED: ${noSystemd})`, () => {})
    beforeAll(async () => {
      const withSystemd = noSystemd === undefined ? ['kafka1'] : []
      machines = await Machines.start(names, { sshd: where('sshd'), nspawn: where('systemd-nspawn'), withSystemd })
    })
    afterAll(() => machines?.dispose())

    function deploy(settings: string, ...args: string[]): Promise<Outcome> {
      return deployUntil(undefined, settings, ...args)
    }
    /** Interrupts the command as soon as it prints this. */
    function deployUntil(endAt: RegExp | undefined, settings: string, ...args: string[]): Promise<Outcome> {
      const file = join(machines.folder, 'cluster.yml')
      writeFileSync(file, `hosts: [${names.join(', ')}]\n${settings}`)
      const ssh = args.includes('--ssh-config') ? [] : ['--ssh-config', machines.sshConfig]
      return run(process.execPath, [ottla, 'deploy', file, ...ssh, ...args], { endAt })
    }
    async function on(host: string, command: string, input?: string): Promise<string> {
      const { code, stdout, stderr } = await machines.on(host, command, { input })
      expect(code, stderr).toBe(0)
      return stdout
    }
    const tool = (host: string, command: string, input?: string): Promise<string> => on(host, `/opt/ottla/current/bin/${command}`, input)

    test('hosts that ssh or Node keep away are named with what to do', async () => {
      const stranger = join(machines.folder, 'stranger')
      writeFileSync(stranger, `Host kafka1\n  User stranger\n${readFileSync(machines.sshConfig, 'utf8')}`)
      await on('kafka2', 'mv /usr/bin/node /usr/bin/away')
      const { code, stderr } = await deploy('', '--ssh-config', stranger)
      await on('kafka2', 'mv /usr/bin/away /usr/bin/node')
      expect(stderr).toMatch(/^- kafka1: ssh may not log in \(.*Permission denied.*\)\. Add your key there: ssh-copy-id kafka1\.$/m)
      expect(stderr).toMatch(/^- kafka2 has no Node\. Install version 20\.19 or newer/m)
      expect(stderr).toMatch(/^Nothing was changed\.$/m)
      expect(code).toBe(1)
    })

    test('every other fault of the hosts is named at once', async () => {
      await on('kafka1', 'mkdir /var/lib/ottla && mount -t tmpfs -o size=10m tmpfs /var/lib/ottla')
      await on(
        'kafka1',
        `setsid node -e 'require("net").createServer().listen(9092)' </dev/null >/dev/null 2>&1 & echo $! >/var/holder; sleep 1`,
      )
      const shifted = 'const now = Date.now; Date.now = () => now() - 90000'
      const old = `#!/bin/sh\nif [ "$1" = --version ]; then echo v18.19.0; else exec /usr/bin/node -r /var/shifted.cjs "$@"; fi\n`
      await on('kafka2', `cat >/var/shifted.cjs`, shifted)
      await on('kafka2', `cat >/usr/local/bin/node; chmod +x /usr/local/bin/node`, old)
      await on('kafka3', `cp /etc/hosts /etc/hosts.good; sed -i '/kafka1/d; s/.* kafka3/127.0.1.1 kafka3/' /etc/hosts`)
      machines.network.cut(1, 2)
      const { code, stderr } = await deploy('server.properties: { num.partitions: many }\n')
      machines.network.heal()
      await on('kafka1', 'kill $(cat /var/holder); umount /var/lib/ottla; rmdir /var/lib/ottla')
      await on('kafka2', 'rm /usr/local/bin/node')
      await on('kafka3', 'cat /etc/hosts.good >/etc/hosts')
      for (const fault of [
        /Invalid value many for configuration num\.partitions/,
        /kafka1 has 10 MiB free for \/var\/lib\/ottla\/kafka, and needs 1024 MiB/,
        /kafka1: port 9092 is in use by process \d+ \(node .*\)\. Stop it/,
        /kafka2 has Node v18\.19\.0\. Install version 20\.19 or newer/,
        /kafka3 cannot resolve the name kafka1\. Add it/,
        /kafka3 resolves kafka3 to 127\.0\.1\.1, which is kafka3 itself/,
        /The clocks of kafka2 and kafka\d are 90 s apart/,
        /kafka2 cannot reach kafka3 on port 2181, 2888, 3888, 9092 \(no answer within 3 s\)/,
      ])
        expect(stderr).toMatch(new RegExp(`^- .*${fault.source}`, 'm'))
      expect(code).toBe(1)
      expect((await machines.on('kafka1', 'ls /opt/ottla')).code).not.toBe(0)
    })

    test('three empty hosts become a cluster in two attempts, and a third run changes nothing', async () => {
      const planned = await deploy('', '--dry-run')
      expect(planned).toMatchObject({ code: 0, stdout: expect.stringContaining('kafka3: install and start Kafka') })
      expect((await machines.on('kafka1', 'ls /opt/ottla')).code).not.toBe(0)

      expect((await deployUntil(/kafka2: install and start ZooKeeper/, '')).stdout).not.toContain('ready')
      // The second one waits for the first.
      const both = await Promise.all([deploy(''), deploy('')])
      for (const { code, stderr } of both) expect(code, stderr).toBe(0)
      expect(both.map(({ stdout }) => stdout).sort()).toEqual([
        'Everything is as it should be. Nothing was changed.\n',
        expect.stringContaining('ready: kafka1:9092,kafka2:9092,kafka3:9092'),
      ])
      await tool('kafka1', 'kafka-topics.sh --bootstrap-server kafka1:9092 --create --topic orders --partitions 6')
      await tool('kafka2', 'kafka-console-producer.sh --bootstrap-server kafka2:9092 --topic orders', 'two coffees\n')
      const consumer = 'kafka-console-consumer.sh --bootstrap-server kafka3:9092 --topic orders --from-beginning --max-messages 1'
      expect(await tool('kafka3', consumer)).toBe('two coffees\n')
      expect(await tool('kafka1', 'ottla status --bootstrap-server kafka1:9092')).toContain('Everything is in order.')

      expect(await deploy('')).toMatchObject({ code: 0, stdout: 'Everything is as it should be. Nothing was changed.\n' })
    })

    test('a changed setting restarts the brokers one after the other', async () => {
      const { code, stdout, stderr } = await deploy('server.properties:\n  num.partitions: 4\n')
      expect(code, stderr).toBe(0)
      // A slow machine also prints, indented, what it waits for.
      const steps = stdout.split('\n').filter((line) => /^\S/.test(line))
      expect(steps).toHaveLength(7)
      for (const [index, line] of steps.slice(0, 6).entries())
        expect(line).toMatch(index % 2 === 0 ? /restart Kafka \(num\.partitions in server\.properties\)/ : /^wait until all brokers/)
      expect(
        await tool('kafka1', 'kafka-configs.sh --bootstrap-server kafka1:9092 --describe --all --entity-type brokers --entity-name 1'),
      ).toContain('num.partitions=4')
    })

    test('servers start when their hosts boot', async () => {
      // ssh lets in long before the servers of this host start.
      const units = '/etc/systemd/system'
      await on('kafka1', `cat >${units}/slow.service`, '[Service]\nType=oneshot\nExecStart=sleep 5\n')
      await on('kafka1', `mkdir -p ${units}/ottla-kafka.service.d && cat >${units}/ottla-kafka.service.d/slow.conf`, slowStart)
      for (const name of ['kafka1', 'kafka2']) await machines.cutPower(name)
      for (const name of ['kafka1', 'kafka2']) await machines.boot(name)
      const { code, stdout, stderr } = await deploy('server.properties:\n  num.partitions: 4\n')
      // It waits for servers that are about to start, and starts none itself.
      expect(stdout, stderr).toMatch(/^(Everything is as it should be|Nothing is to be changed)/)
      expect(code).toBe(0)
    })
  })
