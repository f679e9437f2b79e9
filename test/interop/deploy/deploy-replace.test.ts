/** `ottla deploy` on one host with systemd whose root has a strict umask, and whose Apache was set up by hand. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Machines, whyNoMachines, whyNoSystemd } from '../machines.ts'
import { run, until, type Outcome } from '../process.ts'
import { describeWith, where } from '../programs.ts'

const ottla = join(import.meta.dirname, '../../../bin/ottla')
const java = '/usr/bin/java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "/apache/*"'
const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="app" password="secret"'
const reason = whyNoMachines()

if (reason !== undefined) test.skip(`ottla deploy replace (SKIPPED: ${reason})`, () => {})
else
  describeWith(['sshd', 'systemd-nspawn', 'apache'], 'one host under ottla deploy', () => {
    const noSystemd = whyNoSystemd(where('systemd-nspawn'))
    if (noSystemd !== undefined) return test.skip(`a host with systemd (SKIPPED: ${noSystemd})`, () => {})
    let machines: Machines
    beforeAll(async () => {
      const programs = { sshd: where('sshd'), nspawn: where('systemd-nspawn'), withSystemd: ['kafka1'] }
      machines = await Machines.start(['kafka1'], { ...programs, folders: { '/apache': dirname(where('apache')) } })
    })
    afterAll(() => machines?.dispose())

    async function on(command: string, input?: string): Promise<string> {
      const { code, stdout, stderr } = await machines.on('kafka1', command, { input })
      expect(code, `${command}\n${stderr}`).toBe(0)
      return stdout
    }
    const script = (path: string, text: string): Promise<string> => on(`cat >${path}; chmod 755 ${path}`, `#!/bin/sh\n${text}\n`)
    function deploy(settings: string, ...args: string[]): Promise<Outcome> {
      const file = join(machines.folder, 'cluster.yml')
      writeFileSync(file, `hosts: [kafka1]\n${settings}`)
      return run(process.execPath, [ottla, 'deploy', ...args, file, '--ssh-config', machines.sshConfig, '--timeout', '120'])
    }
    async function succeeds(settings: string, ...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await deploy(settings, ...args)
      expect(code, `${stdout}\n${stderr}`).toBe(0)
      return stdout
    }

    test('a Node that is too new for the glibc is named as that', async () => {
      await script('/usr/local/bin/node', `echo "node: /lib64/libm.so.6: version 'GLIBC_2.27' not found (required by node)" >&2; exit 1`)
      const { code, stderr } = await deploy('')
      expect(stderr).toMatch(/^- kafka1 has a Node that cannot start, because the system's glibc .*GLIBC_2\.27.* Install version/)
      expect(code).toBe(1)
      await script('/usr/local/bin/node', 'umask 027; exec /usr/bin/node "$@"')
    })

    test('servers run under umask 027, and uninstall keeps the data inside of the program', async () => {
      const folders = 'folders: { program: /opt/all/ottla, data: /opt/all/ottla/data }\n'
      await on('umask 027; mkdir -p /opt/all/ottla/releases')
      expect((await deploy(folders)).stderr).toContain('the user ottla may not enter /opt/all. Allow it')
      await on('chmod o+x /opt/all')
      await succeeds(folders)
      expect(await succeeds(folders, 'uninstall')).toContain('The data is still there')
      expect(await on('ls /opt/all/ottla; ls /opt/all/ottla/data/kafka')).toMatch(/^data\n(?:.*\n)*meta\.properties/)
    })

    test('replace takes over flags and overrides, tries them first, and leaves a foreign unit alone', async () => {
      await on('useradd --system kafka; mkdir -p /srv/zookeeper /srv/conf; chown -R kafka /srv')
      await on('cat >/srv/conf/zoo.cfg', 'dataDir=/srv/zookeeper\nclientPort=2182\nadmin.enableServer=false\n')
      await on(
        'cat >/srv/conf/server.properties',
        'broker.id=1\nlog.dirs=/srv/wrong\nzookeeper.connect=kafka1:2182\noffsets.topic.replication.factor=1\n' +
          'security.inter.broker.protocol=SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n',
      )
      await on('cat >"/srv/conf/my jaas.conf"', `KafkaServer { ${plain} user_app="secret"; };\n`)
      await on('cat >/srv/conf/client', `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${plain};\n`)
      const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain /srv/conf/zoo.cfg'
      await on(
        'cat >/etc/systemd/system/zookeeper.service',
        `[Service]\nUser=kafka\nExecStart=${java} -Dzookeeper.4lw.commands.whitelist=ruok,srvr ${main}\n[Install]\nWantedBy=multi-user.target\n`,
      )
      await on('cat >/etc/systemd/system/other.service', '[Unit]\nRequires=zookeeper.service\n[Service]\nExecStart=sleep infinity\n')
      await script(
        '/etc/rc.local',
        `cd /srv; /usr/bin/node -e 'setInterval(() => {}, 1e6)' bystander &
        setpriv --reuid=kafka --regid=kafka --clear-groups ${java} '-Djava.security.auth.login.config=conf/my jaas.conf' kafka.Kafka \\
          conf/server.properties --override log.dirs=data --override=broker.id=7 --override listeners=SASL_PLAINTEXT://kafka1:9095 &`,
      )
      await on('systemctl daemon-reload; systemctl enable --now zookeeper; systemctl start other; systemctl restart rc-local')
      const tool = (name: string, args: string): string => `/project/bin/kafka-${name}.sh --bootstrap-server kafka1:9095 --topic t ${args}`
      const create = tool('topics', '--create --if-not-exists --command-config /srv/conf/client')
      await until('the broker of Apache', async () => (await machines.on('kafka1', create)).code === 0)
      await on(tool('console-producer', '--producer.config /srv/conf/client'), 'from Apache\n')
      const read = () => on(tool('console-consumer', '--consumer.config /srv/conf/client --partition 0 --offset 0 --max-messages 1'))

      const servers = await on('pgrep -x java')
      await on('chmod 600 /srv/conf/my*')
      const refused = await deploy('', 'replace')
      expect(refused.stderr).toMatch(/^- kafka1: .*my jaas\.conf.*\(Kafka\)\.\nNo server was stopped\./m)
      expect(await on('chmod 644 /srv/conf/my*; pgrep -x java')).toBe(servers)

      const replaced = await succeeds('', 'replace')
      expect(replaced).toContain('Note: kafka1: Apache Kafka runs inside of rc-local.service, which stays as it is')
      expect(replaced).toContain('Note: kafka1: Apache ZooKeeper would be started again by other.service')
      expect((await machines.on('kafka1', 'pgrep -x java || ls -d /srv/wrong')).stdout).toBe('')
      expect(await on('systemctl is-active rc-local other; pgrep -fc "^/usr/bin/node .*bystander"')).toBe('active\nactive\n1\n')
      expect(await read()).toBe('from Apache\n')
      expect(await on(`bash -c 'exec 3<>/dev/tcp/kafka1/2182; echo ruok >&3; cat <&3'`)).toBe('imok')
      expect(await succeeds('')).toMatch(/^Everything is as it should be/m)

      // A killed broker leaves its registration behind, and Apache's broker exits if it finds one.
      await on(
        'mkdir /etc/systemd/system/ottla-kafka.service.d; cat >/etc/systemd/system/ottla-kafka.service.d/kill.conf; systemctl daemon-reload',
        '[Service]\nKillSignal=SIGKILL\n',
      )
      await succeeds('', 'restore')
      expect(await on('pgrep -xc java; ls /etc/ottla')).toBe('2\n')
      expect(await read()).toBe('from Apache\n')
    })
  })
