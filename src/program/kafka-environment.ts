/** Environment variables of Apache's kafka-run-class.sh. Some have an effect here, some have none, and some are refused. */
import { brokerVariables } from './jvm-variables.ts'
import { UsageError } from './usage-error.ts'

/** The scripts use LOG_DIR and the -Xmx of KAFKA_HEAP_OPTS. Node uses NODE_OPTIONS. */
const withoutEffect = [
  'KAFKA_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_JMX_OPTS',
  'JMX_PORT',
  'KAFKA_DEBUG',
] as const

/** The JAAS file. Java takes a URL, too, and a second = in front of it. */
const loginFile = /(["']?)-Djava\.security\.auth\.login\.config==?(?:file:(?:\/\/)?)?(?:(["'])(.+?)\2|([^\s"']+))\1/g

/** Options for the connection to ZooKeeper, which is protected with them. */
const zooKeeperOption = /(?:^|\s)(["']?)-Dzookeeper\.(?:sasl|ssl|client\.secure|clientCnxnSocket)\S*\1(?=\s|$)/g
/** Options for the default key store and trust store. The type of a store is recognised by its content. */
const storeOption = /(?:^|\s)(["']?)-Djavax\.net\.ssl\.(?:key|trust)Store(?:Password|Type)?=\S*\1(?=\s|$)/g
/** Other JVM options for protection. They are refused, because the user relies on them. */
const protective = /-D(java\.security\.[\w.]+|javax\.net\.ssl\.[\w.]+|sun\.security\.[\w.]+)/g
/** The source of random numbers, logs, and the settings of Kerberos, which is refused where a mechanism or a module asks for it. */
const protectsNothing = /^java\.security\.egd$|\.debug$|\.(krb5|jgss)\./

type Environment = Readonly<Record<string, string | undefined>>

/** The path of the JAAS file that these variables name. */
export function loginFileIn(environment: Environment, variables = brokerVariables): string | undefined {
  const found = variables.flatMap((name) => [...(environment[name] ?? '').matchAll(loginFile)]).at(-1)
  return found?.[3] ?? found?.[4]
}

const allowedUrls = /-Dorg\.apache\.kafka\.sasl\.oauthbearer\.allowed\.urls=(?:(["'])(.*?)\1|([^\s"']*))/
/** Refuses token services that are not in the list of the JVM's flags, if there is one. */
export function checkTokenUrls(environment: Environment, settings: Iterable<readonly [key: string, value: string]>): void {
  const variable = brokerVariables.findLast((name) => allowedUrls.test(environment[name] ?? ''))
  if (variable === undefined) return
  const [, , quoted, plain] = allowedUrls.exec(environment[variable]!)!
  const allowed = (quoted ?? plain).split(',').map((url) => url.trim())
  for (const [key, value] of settings)
    if (/sasl\.oauthbearer\.(token|jwks)\.endpoint\.url$/.test(key) && !allowed.includes(value.trim()))
      throw new UsageError(`${key}=${value}: ${variable} allows other URLs only (org.apache.kafka.sasl.oauthbearer.allowed.urls)`)
}

/** Returns one line for all variables without effect. Throws for a variable that must not be ignored. */
export function kafkaEnvironmentNotice(environment: Environment): string | undefined {
  const unreadIn = (name: string): string =>
    (environment[name] ?? '').replace(loginFile, '').replace(zooKeeperOption, '').replace(storeOption, '').replace(allowedUrls, '').trim()
  // In the other variables such flags protect JMX, which is not there.
  const found = [...unreadIn('KAFKA_OPTS').matchAll(protective)].find(([, name]) => !protectsNothing.test(name))
  if (found)
    throw new UsageError(
      `KAFKA_OPTS sets -D${found[1]}, which protects connections and does not work yet. Remove it if nothing needs protection here`,
    )
  const idle = withoutEffect.filter((name) => unreadIn(name) !== '')
  const names = idle.map((name) => (unreadIn(name) === environment[name]!.trim() ? name : `the rest of ${name}`))
  return idle.length === 0 ? undefined : `${names.join(', ')}: no effect, there is no JVM`
}
