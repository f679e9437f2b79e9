/** Opens the log directories with the stored configurations. They also give the broker its id. */
import type { BrokerSettings } from '../../config/broker-settings.ts'
import { LogManager } from '../../log/log-manager.ts'
import { defaultEntity } from '../../metadata/config-store.ts'
import { StoredPasswords } from '../../security/stored-passwords.ts'
import { logConfigOf } from '../log-config-of.ts'
import { TopicOverrides } from '../topic-overrides.ts'
import type { Start } from './start.ts'
import { loadSettings } from './stored-configs.ts'

export async function openLogs(start: Start, clusterId: string) {
  const { host, settings, values, stores, brokerEpoch, undo } = start
  const overrides = new TopicOverrides(host, stores.configs, settings)
  await overrides.loadAll()
  const passwords = new StoredPasswords(host.random, values)
  // Loading the logs depends on some of them.
  await loadSettings(start, passwords, defaultEntity)
  const logs = await LogManager.open(host, {
    logDirs: logDirsOf(values),
    brokerId: values['broker.id'] >= 0 ? values['broker.id'] : undefined,
    generateBrokerId: () => stores.membership.generateBrokerId(values['reserved.broker.max.id']),
    clusterId,
    defaults: logConfigOf(settings.topic(), { isInternal: false }),
    configOf: (topic) => overrides.logConfig(topic),
    settings: settings.values,
    settingsNow: () => settings.values,
  })
  undo(() => logs.close({ brokerEpoch: brokerEpoch() }))
  await passwords.renew(stores.configs, logs.brokerId, host.logger.named('kafka.broker'))
  await loadSettings(start, passwords, String(logs.brokerId))
  overrides.onChange((topic, config) => logs.updateConfig(topic, config))
  return { logs, overrides, passwords }
}

/** Reports each failed directory to the controller, and calls `onFailure` after the last one. */
export function watchDirectories({ host, stores }: Start, logs: LogManager, onFailure?: (failure: Error) => void): void {
  const log = host.logger.named('kafka.broker')
  logs.onDirectoryFailure((directory, failure) => {
    log.error('a log directory has failed; its partitions are offline on this broker. Repair the disk and restart the broker', {
      directory,
      error: failure,
    })
    if (logs.hasFailed) onFailure?.(new Error(`no log directory is left: ${failure.message}`, { cause: failure }))
    stores.membership
      .notifyLogDirFailure(logs.brokerId)
      .catch((error: unknown) => log.error('the controller could not be notified of the failed log directory', { error }))
  })
}

/** `log.dirs` wins over `log.dir`. */
function logDirsOf(values: BrokerSettings['values']): string[] {
  return (values['log.dirs'] || values['log.dir'])
    .split(',')
    .map((directory) => directory.trim())
    .filter((directory) => directory !== '')
}
