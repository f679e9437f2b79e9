/** The section KafkaServer of a JAAS file, in the shapes that Apache's broker takes. */
import { expect, test } from 'vitest'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { readLoginFile } from '../../../src/kafka/client/login-settings.ts'
import { readBrokerConfig } from '../../../src/kafka/config/broker-settings.ts'
import { BrokerLogins } from '../../../src/kafka/security/broker-logins.ts'
import type { ScramCredentials } from '../../../src/kafka/security/scram-credentials.ts'
import { parseProperties } from '../../../src/text/properties.ts'

const [plain, scram] = ['plain.PlainLoginModule', 'scram.ScramLoginModule'].map(
  (name) => `org.apache.kafka.common.security.${name} required`,
)
const lines: string[] = []
const host = nodeHost({ logger: consoleLogger({ clock: nodeHost().clock, sink: (line) => void lines.push(line) }) })

function loginsWith(mechanisms: string, section: string): BrokerLogins {
  const text = `zookeeper.connect=127.0.0.1:1
listeners=SASL_PLAINTEXT://:9092
security.inter.broker.protocol=SASL_PLAINTEXT
sasl.enabled.mechanisms=${mechanisms}
sasl.mechanism.inter.broker.protocol=${mechanisms.split(',')[0]}`
  const { settings } = readBrokerConfig(parseProperties(text))
  return new BrokerLogins(host, {
    settings,
    credentials: {} as ScramCredentials,
    stopped: AbortSignal.abort(),
    file: readLoginFile('jaas.conf', `KafkaServer { ${section} };`),
  })
}
const answerTo = async (logins: BrokerLogins, message: string | Buffer): Promise<string> =>
  (await logins.begin('SASL_PLAINTEXT', 'PLAIN')!.step(Buffer.from(message))).kind

test('the users of several modules add up, and the first password of a user counts', async () => {
  const logins = loginsWith('PLAIN', `${plain} user_a="one"; ${plain} user_a="other" user_b="two"; ${scram} user_c="three";`)
  const answers = await Promise.all(['\0a\0one', '\0b\0two', '\0a\0other', '\0c\0three'].map((message) => answerTo(logins, message)))
  expect(answers.map((kind) => kind === 'accepted')).toEqual([true, true, false, false])
})

test("a broker logs in as the user of another module if its mechanism's module has none", async () => {
  const logins = loginsWith('PLAIN', `${scram} username="broker" password="hush"; ${plain} user_broker="hush";`)
  const login = logins.amongBrokers('SASL_PLAINTEXT')!.login!()
  expect(await answerTo(logins, (await login.step(undefined))!)).toBe('accepted')
})

test('PLAIN without a module refuses every login, and stops the start only if it is the one mechanism', async () => {
  const section = `${scram} username="broker" password="hush" user_broker="hush";`
  expect(await answerTo(loginsWith('SCRAM-SHA-256,PLAIN', section), '\0broker\0hush')).not.toBe('accepted')
  expect(lines.join()).toContain('every login with PLAIN is refused')
  expect(() => loginsWith('PLAIN', section)).toThrow('has no logins for PLAIN')
})
