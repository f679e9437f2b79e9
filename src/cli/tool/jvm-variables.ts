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
