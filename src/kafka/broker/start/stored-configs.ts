/** Applies the stored configurations to the services that they concern: at the start, and after each change. */
import type { Controller } from '../../controller/controller.ts'
import { defaultEntity, type ConfigOverrides } from '../../metadata/config-store.ts'
import { unreadable, UnreadableError } from '../../metadata/store-errors.ts'
import type { StoredPasswords } from '../../security/stored-passwords.ts'
import { quotaTypes } from '../quota-requests.ts'
import type { TopicOverrides } from '../topic-overrides.ts'
import type { Network } from './network.ts'
import type { Start } from './start.ts'

/** `entity` is this broker's id, or the default of all brokers. */
export async function loadSettings(start: Start, passwords: StoredPasswords, entity: string): Promise<void> {
  const stored = await start.stores.configs.get('brokers', entity).catch(unreadable)
  if (!(stored instanceof UnreadableError)) return applySettings(start, passwords, entity, stored)
  const log = start.host.logger.named('kafka.broker')
  log.error('a stored dynamic configuration cannot be read and is ignored. Set it again with kafka-configs.sh', { error: stored })
}
async function applySettings(
  { host, settings }: Start,
  passwords: StoredPasswords,
  entity: string,
  stored: ConfigOverrides,
): Promise<void> {
  const read = await passwords.read(stored)
  const refusals = settings.setDynamic(entity === defaultEntity ? 'clusterDefault' : 'broker', Object.entries(read.entries))
  for (const because of [...read.unreadable, ...refusals.map(({ message }) => message)])
    host.logger.named('kafka.broker').error('a stored dynamic configuration is ignored. Correct it with kafka-configs.sh', { because })
}

export async function followConfigs(
  start: Start,
  { credentials, quotas, connectionQuotas }: Network,
  rooms: { brokerId: number; overrides: TopicOverrides; passwords: StoredPasswords; controller: Controller },
): Promise<void> {
  const { settings, stores, undo } = start
  const { brokerId, overrides, passwords, controller } = rooms
  for (const type of quotaTypes)
    for (const [entity, config] of await stores.configs.all(type)) {
      const stored = config instanceof UnreadableError ? 'unreadable' : config
      if (type === 'ips') connectionQuotas.set(entity, stored)
      else quotas.set(type, entity, stored)
    }
  await stores.configs.follow(async ({ type, entity }, stored) => {
    if (type === 'topics') {
      overrides.set(entity, stored)
      // Any broker may have received the change. The controller learns of it through this notification.
      if (stored['unclean.leader.election.enable'] === 'true') controller.uncleanElectionEnabled(entity)
    }
    if (type === 'users') credentials.set(entity, stored)
    if (type === 'users' || type === 'clients') quotas.set(type, entity, stored)
    if (type === 'ips') connectionQuotas.set(entity, stored)
    if (type === 'brokers' && (entity === defaultEntity || entity === String(brokerId))) {
      const before = settings.values['unclean.leader.election.enable']
      await applySettings(start, passwords, entity, stored)
      if (!before && settings.values['unclean.leader.election.enable']) controller.uncleanElectionEnabled(undefined)
    }
  })
  undo(() => stores.configs.stop())
}
