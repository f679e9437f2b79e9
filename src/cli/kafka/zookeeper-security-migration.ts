/** zookeeper-security-migration.sh protects the znodes of a cluster with ACLs, or opens them again. */
import { missingRoots, protectedAcl, setAcls } from '../../kafka/metadata/zookeeper/znode-acls.ts'
import { ZooKeeperClient } from '../../zookeeper/client/client.ts'
import { OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { helpOrVersion, refuseCommandLine, runAsProgram, type Tool } from '../tool/tool.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'

const about = "Sets the ACLs of Kafka's znodes, as a step on the way to a ZooKeeper whose clients log in, or back."

export const migrationOptions: readonly OptionSpec[] = [
  { name: 'enable.path.check', help: 'Change nothing if one of the znodes of a cluster is missing.' },
  { name: 'help', help: 'Print usage information.' },
  { name: 'version', help: 'Display the version.' },
  {
    name: 'zk-tls-config-file',
    takes: 'String',
    value: 'ZooKeeper TLS configuration',
    help: 'A properties file with settings of TLS, zookeeper.ssl.client.enable and others.',
  },
  {
    name: 'zookeeper.acl',
    takes: 'String',
    help: "REQUIRED: 'secure' lets only the user who runs this tool change the znodes, 'unsecure' lets everyone.",
  },
  {
    name: 'zookeeper.connect',
    takes: 'String',
    byDefault: 'localhost:2181',
    help: 'ZooKeeper, HOST:PORT[,HOST:PORT...][/chroot].',
  },
  { name: 'zookeeper.connection.timeout', takes: 'Integer', byDefault: '30000', help: 'How long to wait for ZooKeeper, in ms.' },
  { name: 'zookeeper.session.timeout', takes: 'Integer', byDefault: '30000', help: 'The session timeout, in ms.' },
]

export const zookeeperSecurityMigration: Tool = async (argv, io) => {
  const shown = helpOrVersion(argv, about, migrationOptions, io)
  if (shown !== undefined) return shown
  let client: ZooKeeperClient | undefined
  try {
    const options = new Options(migrationOptions, argv)
    const wanted = options.value('zookeeper.acl')
    if (wanted !== 'secure' && wanted !== 'unsecure')
      throw new OptionError(`--zookeeper.acl is ${wanted ?? 'missing'}: secure or unsecure is expected`, { showsUsage: true })
    const security = zooKeeperSecurity(io.host, { path: options.value('zk-tls-config-file'), names: 'kafka' })
    if (!security?.login && !security?.tls?.key)
      throw new OptionError(
        'The ACLs need a user, and this command has none. Name a JAAS file with a section Client, as in ' +
          'KAFKA_OPTS=-Djava.security.auth.login.config=FILE, or with --zk-tls-config-file a client certificate (zookeeper.ssl.keystore.location)',
      )
    const isProtected = wanted === 'secure'
    client = await ZooKeeperClient.connect(io.host, {
      connect: options.value('zookeeper.connect')!,
      sessionTimeoutMs: options.number('zookeeper.session.timeout')!,
      connectTimeoutMs: options.number('zookeeper.connection.timeout')!,
      security,
      ...(isProtected && { aclOf: protectedAcl }),
    })
    const missing = await missingRoots(client)
    if (missing.length > 0) {
      io.out(`Warning: The following secure root paths do not exist in ZooKeeper: ${missing.join(',')}\n`)
      io.out('That might be due to an incorrect chroot is specified when executing the command.\n')
      if (options.has('enable.path.check')) {
        io.out('Exit the command.\n')
        return 1
      }
    }
    await setAcls(client, isProtected)
    return 0
  } catch (error) {
    if (error instanceof OptionError) return refuseCommandLine(error, migrationOptions, io)
    io.err((error as Error).message)
    return 1
  } finally {
    await client?.close()
  }
}

runAsProgram(import.meta.url, zookeeperSecurityMigration)
