/** Passwords of users for SASL/SCRAM, as `kafka-configs.sh` sets them (KIP-554): only a salted hash leaves the tool. */
import type { Host, Random } from '../../host/host.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { UnsupportedVersionError } from '../../kafka/client/connection.ts'
import { AlterUserScramCredentials } from '../../kafka/protocol/alter-user-scram-credentials.ts'
import {
  DescribeUserScramCredentials,
  type DescribeUserScramCredentialsResponse,
} from '../../kafka/protocol/describe-user-scram-credentials.ts'
import { errorByCode, errors } from '../../kafka/protocol/errors.ts'
import { sanitize } from '../../kafka/metadata/config-store.ts'
import { credentialOf, encodeCredential, iterationsMin, saltPassword, scramMechanisms, type ScramMechanism } from '../../security/scram.ts'
import { javaException } from './java-exception.ts'
import { OptionError } from '../tool/options.ts'
import { changeInZooKeeper, type ZooKeeperPlace } from './configs-in-zookeeper.ts'
import type { ToolIo } from '../tool/tool.ts'

const mechanisms: Readonly<{ [name: string]: ScramMechanism & { id: number } }> = Object.fromEntries(
  [...scramMechanisms].map(([id, mechanism]) => [mechanism.name, { id, ...mechanism }]),
)
const iterationsMax = 16_384
export const isScram = (key: string): boolean => key in mechanisms

/** `name` undefined: all users that have credentials. */
export async function describeScram(client: KafkaClient, name: string | undefined, io: ToolIo): Promise<void> {
  let results: DescribeUserScramCredentialsResponse['results']
  try {
    ;({ results } = await client.call({ kind: 'controller' }, DescribeUserScramCredentials, {
      users: name === undefined ? null : [{ name }],
    }))
  } catch (error) {
    // A broker without SCRAM has no credentials to show.
    if (error instanceof UnsupportedVersionError) return
    throw error
  }
  for (const { user, errorCode, errorMessage, credentialInfos } of results) {
    // A user with quotas alone.
    if (errorCode === errors.resourceNotFound.code) continue
    if (errorCode !== 0) {
      io.out(
        `Error retrieving SCRAM credential configs for user-principal '${user}': ${javaException(errorCode).split('.').at(-1)}: ${errorMessage ?? errorByCode(errorCode).message}\n`,
      )
      continue
    }
    const shown = credentialInfos.map(
      ({ mechanism, iterations }) =>
        `${Object.keys(mechanisms).find((one) => mechanisms[one].id === mechanism) ?? mechanism}=iterations=${iterations}`,
    )
    io.out(`SCRAM credential configs for user-principal '${user}' are ${shown.join(', ')}\n`)
  }
}

interface Change {
  /** Values are `[iterations=N,]password=TEXT`. */
  readonly add: ReadonlyMap<string, string>
  readonly remove: readonly string[]
}
interface SaltedPassword {
  readonly mechanism: (typeof mechanisms)[string]
  readonly iterations: number
  readonly salt: Buffer
  readonly saltedPassword: Buffer
}

async function saltedPasswords(add: Change['add'], random: Random): Promise<SaltedPassword[]> {
  const given = [...add].map(([key, text]) => {
    const found = /^(?:iterations=(-?\d*),)?password=(.*)$/s.exec(text)
    if (!found) throw new OptionError(`Invalid credential property ${key}: [iterations=N,password=...] or [password=...] is expected`)
    const iterations = found[1] && found[1] !== '-1' ? Number(found[1]) : iterationsMin
    if (iterations < iterationsMin || iterations > iterationsMax)
      throw new OptionError(`${key} takes ${iterationsMin} to ${iterationsMax} iterations, and ${iterations} were requested`)
    const mechanism = mechanisms[key]
    return { mechanism, iterations, salt: random.bytes(mechanism.size), password: found[2] }
  })
  return Promise.all(
    given.map(async ({ password, ...more }) => ({
      ...more,
      saltedPassword: await saltPassword(more.mechanism, { password, ...more }),
    })),
  )
}

export async function alterScram(client: KafkaClient, name: string, { add, remove }: Change, random: Random): Promise<void> {
  const upsertions = (await saltedPasswords(add, random)).map(({ mechanism, ...more }) => ({ name, mechanism: mechanism.id, ...more }))
  const deletions = remove.map((key) => ({ name, mechanism: mechanisms[key].id }))
  await client.call(
    { kind: 'controller' },
    AlterUserScramCredentials,
    { deletions, upsertions },
    { errorsIn: (response) => response.results },
  )
}

/** Writes the credentials into ZooKeeper. Brokers that log in to each other with SCRAM need them before the first start. */
export async function alterScramInZooKeeper(host: Host, at: ZooKeeperPlace, name: string, { add, remove }: Change): Promise<void> {
  const passwords = await saltedPasswords(add, host.random)
  await changeInZooKeeper(host, at, { type: 'users', entity: sanitize(name) }, remove, () =>
    Object.fromEntries(passwords.map(({ mechanism, ...more }) => [mechanism.name, encodeCredential(credentialOf(mechanism, more))])),
  )
}
