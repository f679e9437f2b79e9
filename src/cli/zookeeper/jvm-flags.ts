/** Reads the JVM flags in SERVER_JVMFLAGS and the other variables that have a meaning for this server. */
import type { PropertyEntry } from '../../text/properties.ts'
import { jvmVariables } from '../../program/jvm-variables.ts'

/** Properties without the `zookeeper.` prefix. Apache's server does not read them from zoo.cfg, and this one does. */
const withoutPrefix = /^(jute\.maxbuffer|readonlymode\.enabled|znode\.container\.\w+|java\.security\.auth\.login\.config)$/

/** Returns `-Dzookeeper.KEY=VALUE`, and the few properties without the prefix, as keys of zoo.cfg. */
export function propertiesOfFlags(environment: Readonly<Record<string, string | undefined>>): (PropertyEntry & { variable: string })[] {
  const found: (PropertyEntry & { variable: string })[] = []
  if (environment['ZOO_DATADIR_AUTOCREATE_DISABLE'])
    found.push({ key: 'datadir.autocreate', value: 'false', line: 0, variable: 'ZOO_DATADIR_AUTOCREATE_DISABLE' })
  for (const variable of jvmVariables('SERVER_JVMFLAGS', 'JVMFLAGS', 'KAFKA_OPTS', 'EXTRA_ARGS')) {
    for (const [, quoted, plain] of (environment[variable] ?? '').matchAll(/(?:^|\s)(?:"-D([^"]*)"|-D(\S+))/g)) {
      const [name, ...rest] = (quoted ?? plain).split('=')
      const key = name.startsWith('zookeeper.') ? name.slice('zookeeper.'.length) : withoutPrefix.test(name) ? name : undefined
      if (key !== undefined) found.push({ key, value: rest.join('='), line: 0, variable })
    }
  }
  return found
}
