/** `ottla deploy replace` takes over a running cluster of Apache's servers on the same data, and `restore` gives it back. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Machines, whyNoMachines } from '../machines.ts'
import { run, until, type Outcome } from '../process.ts'
import { describeWith, where } from '../programs.ts'

const ottla = join(import.meta.dirname, '../../../bin/ottla')
const names = ['kafka1', 'kafka2', 'kafka3']
const reason = whyNoMachines()

if (reason !== undefined) test.skip(`ottla deploy replace (SKIPPED: ${reason})`, () => {})
else
  describeWith(['sshd', 'systemd-nspawn', 'apache'], 'a cluster of Apache under ottla deploy', () => {
    let machines: Machines
    let file: string
    async function on(host: string, command: string, input?: string): Promise<string> {
      const { code, stdout, stderr } = await machines.on(host, command, { input })
      expect(code, stderr).toBe(0)
      return stdout
    }
    const deploy = (...args: string[]): Promise<Outcome> =>
      run(process.execPath, [ottla, 'deploy', ...args, file, '--ssh-config', machines.sshConfig])
    async function succeeds(...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await deploy(...args)
      expect(code, `${stdout}\n${stderr}`).toBe(0)
      return stdout
    }

    /** As the usual instructions do it: a user of its own, and units where there is systemd. */
    async function installApache(name: string, index: number): Promise<void> {
      await on(name, 'useradd --system kafka; mkdir -p /srv/zookeeper /srv/kafka /srv/conf')
      await on(name, `echo ${index + 1} >/srv/zookeeper/myid; chown -R kafka /srv`)
      const quorum = names.map((each, at) => `server.${at + 1}=${each}:2889:3889\n`).join('')
      await on(
        name,
        'cat >/srv/conf/zoo.cfg',
        `tickTime=2000\ninitLimit=20\nsyncLimit=10\ndataDir=/srv/zookeeper\nclientPort=2182\nadmin.enableServer=false\n4lw.commands.whitelist=srvr\n${quorum}`,
      )
      await on(
        name,
        'cat >/srv/conf/server.properties',
        [
          `broker.id=${index + 11}`,
          'listeners=PLAINTEXT://:9095',
          `advertised.listeners=PLAINTEXT://${name}:9095`,
          'log.dirs=/srv/kafka',
          `zookeeper.connect=${names.map((each) => `${each}:2182`).join(',')}/prod`,
          'default.replication.factor=3\nmin.insync.replicas=2\noffsets.topic.replication.factor=3\n',
        ].join('\n'),
      )
      for (const [service, main, config] of [
        ['zookeeper', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', 'zoo.cfg'],
        ['kafka', 'kafka.Kafka', 'server.properties'],
      ]) {
        const command = `/usr/bin/java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp /apache/* ${main} /srv/conf/${config}`
        if (name === 'kafka1') {
          await on(
            name,
            `cat >/etc/systemd/system/${service}.service`,
            `[Unit]\n${service === 'kafka' ? 'Requires=zookeeper.service' : ''}\n[Service]\nUser=kafka\nExecStart=${command}\nRestart=on-failure\n\n[Install]\nWantedBy=multi-user.target\n`,
          )
          await on(name, `systemctl daemon-reload; systemctl enable --now ${service}`)
        } else
          await on(
            name,
            `setsid setpriv --reuid=kafka --regid=kafka --clear-groups ${command.replace('*', "'*'")} </dev/null >/dev/null 2>&1 &`,
          )
      }
    }

    beforeAll(async () => {
      machines = await Machines.start(names, {
        sshd: where('sshd'),
        nspawn: where('systemd-nspawn'),
        withSystemd: ['kafka1'],
        folders: { '/apache': dirname(where('apache')) },
      })
      file = join(machines.folder, 'cluster.yml')
      writeFileSync(file, `hosts: [${names.join(', ')}]\n`)
      await Promise.all(names.map(installApache))
      const topics = '/project/bin/kafka-topics.sh --bootstrap-server kafka1:9095'
      await until('three brokers of Apache', async () => {
        const { code } = await machines.on(
          'kafka2',
          `${topics} --create --if-not-exists --topic orders --partitions 6 --replication-factor 3`,
        )
        return code === 0
      })
    })
    afterAll(() => machines?.dispose())

    const servers = '--bootstrap-server kafka1:9095,kafka2:9095,kafka3:9095'
    const write = (values: string): Promise<string> =>
      on('kafka2', `/project/bin/kafka-console-producer.sh ${servers} --topic orders --producer-property acks=all`, values)
    const read = async (count: number): Promise<string[]> => {
      const consumer = `/project/bin/kafka-console-consumer.sh ${servers} --topic orders --from-beginning --max-messages ${count}`
      return (await on('kafka3', consumer)).trim().split('\n').sort()
    }
    const javaOn = (name: string): Promise<Outcome> => machines.on(name, 'pgrep -x java')

    test('Ottla takes the place of Apache server by server, and gives it back', async () => {
      await write('from Apache\n')
      expect(await deploy()).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('kafka1 runs servers of Apache. `ottla deploy replace`'),
      })
      const replaced = await succeeds('replace')
      expect(replaced.match(/replace Apache ZooKeeper by Ottla/g)).toHaveLength(3)
      expect(replaced.match(/replace Apache Kafka by Ottla/g)).toHaveLength(3)
      for (const name of names) expect((await javaOn(name)).code, name).toBe(1)
      expect(await read(1)).toEqual(['from Apache'])
      await write('from Ottla\n')
      expect(await succeeds()).toBe('Everything is as it should be. Nothing was changed.\n')
      expect(await succeeds('status')).toMatch(/kafka1 +ZooKeeper (?:leader|follower) +broker 11/)

      await on('kafka2', 'echo num.partitions=4 >>/srv/conf/server.properties')
      expect(await succeeds()).toMatch(/^kafka2: restart Kafka \(its files changed since it started\)\nwait.*\n\nThe cluster is ready/)
      expect(await deploy('uninstall')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('Give it back first: ottla deploy restore'),
      })

      await succeeds('restore')
      for (const name of names) expect((await javaOn(name)).stdout.trim().split('\n'), name).toHaveLength(2)
      expect(await read(2)).toEqual(['from Apache', 'from Ottla'])
      expect(await on('kafka1', 'systemctl is-enabled kafka zookeeper')).toBe('enabled\nenabled\n')
    })
  })
