/** DescribeUserScramCredentials: mechanisms and iterations, never keys. A request without names returns all users with credentials. */
import { decodeCredential, scramMechanisms } from '../../../security/scram.ts'
import { defaultEntity, desanitize, sanitize, isUser, type ConfigStore } from '../../metadata/config-store.ts'
import { inBatches } from '../../metadata/in-batches.ts'
import { UnreadableError } from '../../metadata/store-errors.ts'
import { DescribeUserScramCredentials, type DescribeUserScramCredentialsResponse } from '../../protocol/describe-user-scram-credentials.ts'
import { errors, type KafkaError } from '../../protocol/errors.ts'
import { handler } from '../handler.ts'
import { onCluster } from '../rights.ts'

type Result = DescribeUserScramCredentialsResponse['results'][number]

export const describeUserScramCredentials = handler({
  api: DescribeUserScramCredentials,
  needs: () => [onCluster('DESCRIBE')],
  refuse: (errorCode, { users }) => ({
    errorCode,
    errorMessage: null,
    results: (users ?? []).map(({ name }) => ({ user: name, errorCode, errorMessage: null, credentialInfos: [] })),
  }),
  async answer({ users }, { broker }) {
    const { configs } = broker.stores
    const names = users?.map(({ name }) => name) ?? []
    const results =
      names.length === 0 ? await allUsers(configs) : await inBatches([...new Set(names)], (name) => named(configs, name, names))
    return { errorCode: 0, errorMessage: '', results }
  },
})

function credentialsIn(config: Readonly<Record<string, string>>): Result['credentialInfos'] {
  return [...scramMechanisms].flatMap(([mechanism, details]) => {
    const credential = decodeCredential(details, config[details.name] ?? '')
    return credential ? [{ mechanism, iterations: credential.iterations }] : []
  })
}
async function allUsers(configs: ConfigStore): Promise<Result[]> {
  const results: Result[] = []
  for (const [name, config] of await configs.all('users', isUser)) {
    const credentialInfos = config instanceof UnreadableError ? [] : credentialsIn(config)
    if (name !== defaultEntity && credentialInfos.length > 0)
      results.push({ user: desanitize(name), errorCode: 0, errorMessage: '', credentialInfos })
  }
  return results
}
async function named(configs: ConfigStore, user: string, all: readonly string[]): Promise<Result> {
  const refused = ({ code }: KafkaError, errorMessage: string): Result => ({ user, errorCode: code, errorMessage, credentialInfos: [] })
  if (user === '') return refused(errors.resourceNotFound, 'Username must not be empty')
  if (all.indexOf(user) !== all.lastIndexOf(user))
    return refused(errors.duplicateResource, `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`)
  const credentialInfos = credentialsIn(await configs.get('users', sanitize(user)))
  return credentialInfos.length > 0
    ? { user, errorCode: 0, errorMessage: '', credentialInfos }
    : refused(errors.resourceNotFound, `Attempt to describe a user credential that does not exist: ${user}`)
}
