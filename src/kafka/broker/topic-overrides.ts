/** The configuration of each topic: its stored overrides over the broker's defaults. Passes changes on to the logs. */
import type { Host, Logger } from '../../host/host.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import type { TopicConfig } from '../config/topic-configs.ts'
import type { LogConfig } from '../log/log-config.ts'
import type { ConfigStore } from '../metadata/config-store.ts'
import { UnreadableError, unreadable } from '../metadata/store-errors.ts'
import { internalTopics } from './internal-topics.ts'
import { logConfigOf } from './log-config-of.ts'

type Overrides = Readonly<Record<string, string>>

/** For a topic with an unreadable configuration: its intended retention is not known, so nothing of it may be deleted. */
const nothingGoes: Overrides = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' }

export class TopicOverrides {
  readonly #log: Logger
  readonly #configs: ConfigStore
  readonly #settings: BrokerSettings
  readonly #overrides = new Map<string, Overrides>()
  readonly #effective = new Map<string, TopicConfig>()
  #changed: (topic: string, config: LogConfig) => void = () => {}

  constructor(host: Pick<Host, 'logger'>, configs: ConfigStore, settings: BrokerSettings) {
    this.#log = host.logger.named('kafka.broker')
    this.#configs = configs
    this.#settings = settings
    settings.watch(() => {
      this.#effective.clear()
      for (const topic of this.#overrides.keys()) this.#changed(topic, this.logConfig(topic))
    })
  }
  /** `changed` is called for each topic whose configuration has changed. */
  onChange(changed: (topic: string, config: LogConfig) => void): void {
    this.#changed = changed
  }

  async loadAll(): Promise<void> {
    for (const [topic, overrides] of await this.#configs.all('topics')) this.#found(topic, overrides)
  }
  /** To be called before a log of the topic is created: the store does not report the overrides of a new topic. */
  async load(topic: string): Promise<void> {
    this.#found(topic, await this.#configs.get('topics', topic).catch(unreadable))
  }
  #found(topic: string, overrides: Overrides | UnreadableError): void {
    if (!(overrides instanceof UnreadableError)) return this.set(topic, overrides)
    if (this.#overrides.has(topic))
      return this.#log.error(
        'the configuration of a topic cannot be read: the last known one stays in force. Set it again with kafka-configs.sh',
        { topic, error: overrides },
      )
    this.#log.error(
      'the configuration of a topic cannot be read: the defaults apply, but no record is deleted or compacted. Set the configuration ' +
        'again with kafka-configs.sh',
      { topic, error: overrides },
    )
    this.set(topic, nothingGoes)
  }
  set(topic: string, overrides: Overrides): void {
    this.#overrides.set(topic, overrides)
    this.#effective.delete(topic)
    this.#changed(topic, this.logConfig(topic))
  }
  forget(topic: string): void {
    this.#overrides.delete(topic)
    this.#effective.delete(topic)
  }

  config(topic: string): TopicConfig {
    let config = this.#effective.get(topic)
    if (!config) this.#effective.set(topic, (config = this.#settings.topic(Object.entries(this.#overrides.get(topic) ?? {}))))
    return config
  }
  logConfig(topic: string): LogConfig {
    return logConfigOf(this.config(topic), { isInternal: internalTopics.has(topic) })
  }
}
