/** TLS and logins among the members of an ensemble, for Apache and Ottla. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

const store = (name: string): string => join(import.meta.dirname, '../security/stores', name)
const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

export const memberStores = {
  'ssl.quorum.keyStore.location': store('server.p12'),
  'ssl.quorum.keyStore.password': 'hush-hush',
  'ssl.quorum.trustStore.location': store('trust.jks'),
  'ssl.quorum.trustStore.password': 'hush-hush',
}
export const protectedMembers = {
  ...memberStores,
  'sslQuorum': true,
  'portUnification': false,
  'quorum.auth.enableSasl': true,
  'quorum.auth.learnerRequireSasl': true,
  'quorum.auth.serverRequireSasl': true,
}
/** Writes a JAAS file, and returns the variables that name it to Ottla's servers and to a JVM. */
export function memberLogins(folder: string): Record<string, string> {
  const file = join(folder, 'members.conf')
  writeFileSync(
    file,
    `QuorumServer { ${login} user_member="shared secret"; }; QuorumLearner { ${login} username="member" password="shared secret"; };`,
  )
  const flag = `-Djava.security.auth.login.config=${file}`
  return { SERVER_JVMFLAGS: flag, JDK_JAVA_OPTIONS: flag }
}
