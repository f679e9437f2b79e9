/** The environment variables whose flags reach a JVM that Apache's scripts start. They are in the JVM's order: the last value counts. */

/** `scripts`: the variables that only some scripts pass on. The JVM itself reads the first two and the last. */
export const jvmVariables = (...scripts: readonly string[]): string[] => [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  ...scripts,
  '_JAVA_OPTIONS',
]
export const brokerVariables: readonly string[] = jvmVariables('KAFKA_OPTS', 'EXTRA_ARGS')
export const toolVariables: readonly string[] = jvmVariables('KAFKA_OPTS')

/** `-DNAME=VALUE` in variables with JVM flags. The last one counts. Quotation marks may be around all of it or around the value. */
export function propertiesOfFlags(variables: readonly (string | undefined)[]): Map<string, string> {
  const found = new Map<string, string>()
  for (const [, , quoted, name, , inner, plain] of variables
    .join(' ')
    .matchAll(/(?:^|\s)(?:(["'])-D(.*?)\1|-D([^\s=]+)=(?:(["'])(.*?)\4|(\S*)))(?=\s|$)/g)) {
    const at = quoted?.indexOf('=') ?? -1
    if (quoted === undefined) found.set(name, inner ?? plain)
    else if (at > 0) found.set(quoted.slice(0, at), quoted.slice(at + 1))
  }
  return found
}
/** The texts of the variables with flags for a tool. */
export const toolFlags = (): (string | undefined)[] =>
  jvmVariables('KAFKA_OPTS', 'CLIENT_JVMFLAGS', 'JVMFLAGS').map((name) => process.env[name])
/** The same for a broker. */
export const brokerFlags = (): (string | undefined)[] => brokerVariables.map((name) => process.env[name])
