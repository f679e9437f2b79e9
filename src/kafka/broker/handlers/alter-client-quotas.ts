/** AlterClientQuotas: sets and removes quotas. Each entity has a result of its own. */
import { AlterClientQuotas, type AlterClientQuotasRequest } from '../../protocol/alter-client-quotas.ts'
import { errors } from '../../protocol/errors.ts'
import { altered, configOf, type QuotaRefusal } from '../quota-requests.ts'
import { notWritten } from '../config-resources.ts'
import { handler } from '../handler.ts'
import { onCluster } from '../rights.ts'
import type { BrokerServices } from '../services.ts'

type Alteration = AlterClientQuotasRequest['entries'][number]

export const alterClientQuotas = handler({
  api: AlterClientQuotas,
  needs: () => [onCluster('ALTER_CONFIGS')],
  refuse: (errorCode, { entries }) => ({
    entries: entries.map(({ entity }) => ({ errorCode, errorMessage: null, entity })),
  }),
  async answer({ entries, validateOnly }, { broker }) {
    const answers = []
    // In sequence, because two alterations may read and write the same configuration.
    for (const alteration of entries) {
      const { code, message } = await alter(broker, alteration, validateOnly).catch(notWritten)
      answers.push({ errorCode: code, errorMessage: code === 0 ? null : message, entity: alteration.entity })
    }
    return { entries: answers }
  },
})

async function alter(broker: BrokerServices, { entity, ops }: Alteration, validateOnly: boolean): Promise<QuotaRefusal> {
  const stored = configOf(entity)
  if ('code' in stored) return stored
  const { type, entity: name } = stored
  const after = altered(type, await broker.stores.configs.get(type, name), ops)
  if ('code' in after) return after
  if (validateOnly) return errors.none
  await broker.stores.configs.set(type, name, after.config)
  return errors.none
}
