/**
 * AlterUserScramCredentials: the controller stores and removes credentials. All changes of a user are made, or none.
 */
import { credentialOf, encodeCredential, iterationsMin, scramMechanisms as mechanisms } from '../../../security/scram.ts'
import { sanitize, type ConfigStore } from '../../metadata/config-store.ts'
import { inBatches } from '../../metadata/in-batches.ts'
import { AlterUserScramCredentials, type AlterUserScramCredentialsRequest } from '../../protocol/alter-user-scram-credentials.ts'
import { errors, type KafkaError } from '../../protocol/errors.ts'
import { notWritten } from '../config-resources.ts'
import { handler } from '../handler.ts'
import { onCluster } from '../rights.ts'

/** A higher number would make every login slow. */
const iterationsMax = 16_384

type Verdict = Pick<KafkaError, 'code' | 'message'>
const usersOf = ({ deletions, upsertions }: AlterUserScramCredentialsRequest): string[] => [
  ...new Set([...deletions, ...upsertions].map(({ name }) => name)),
]

export const alterUserScramCredentials = handler({
  api: AlterUserScramCredentials,
  needs: () => [onCluster('ALTER')],
  refuse: (errorCode, request) => ({
    results: usersOf(request).map((user) => ({ user, errorCode, errorMessage: null })),
  }),
  async answer(request, { broker }) {
    const { isActive } = broker.controller
    const results = await inBatches(usersOf(request), async (user) => {
      const { code, message } = isActive ? await alter(broker.stores.configs, user, request).catch(notWritten) : errors.notController
      return { user, errorCode: code, errorMessage: code === 0 ? '' : message }
    })
    return { results }
  },
})

async function alter(configs: ConfigStore, user: string, request: AlterUserScramCredentialsRequest): Promise<Verdict> {
  const refused = ({ code }: KafkaError, message: string): Verdict => ({ code, message })
  const deletions = request.deletions.filter(({ name }) => name === user)
  const upsertions = request.upsertions.filter(({ name }) => name === user)
  const named = [...deletions, ...upsertions].map(({ mechanism }) => mechanism)
  if (user === '') return refused(errors.unacceptableCredential, 'Username must not be empty')
  if (named.some((mechanism) => !mechanisms.has(mechanism))) return refused(errors.unsupportedSaslMechanism, 'Unknown SCRAM mechanism')
  if (upsertions.some(({ iterations }) => iterations < iterationsMin)) return refused(errors.unacceptableCredential, 'Too few iterations')
  if (upsertions.some(({ iterations }) => iterations > iterationsMax)) return refused(errors.unacceptableCredential, 'Too many iterations')
  if (new Set(named).size < named.length)
    return refused(errors.duplicateResource, 'A user credential cannot be altered twice in the same request')
  const entity = sanitize(user)
  const config = { ...(await configs.get('users', entity)) }
  for (const { mechanism } of deletions) {
    const { name } = mechanisms.get(mechanism)!
    if (config[name] === undefined) return refused(errors.resourceNotFound, 'Attempt to delete a user credential that does not exist')
    delete config[name]
  }
  for (const upsertion of upsertions) {
    const mechanism = mechanisms.get(upsertion.mechanism)!
    config[mechanism.name] = encodeCredential(credentialOf(mechanism, upsertion))
  }
  await configs.set('users', entity, config)
  return errors.none
}
