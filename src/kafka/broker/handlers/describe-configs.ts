/** DescribeConfigs: the configurations of topics and brokers. v1 adds sources and synonyms, v3 types and documentation. */
import { UnreadableError } from '../../metadata/store-errors.ts'
import type { RequestOf, ResponseTo } from '../../protocol/api.ts'
import { DescribeConfigs } from '../../protocol/describe-configs.ts'
import { errors, type KafkaError } from '../../protocol/errors.ts'
import { configSources, type DescribedConfig } from '../../config/broker-settings.ts'
import { subjectIn } from '../../history/event.ts'
import { topicNameFault } from '../../protocol/topic-names.ts'
import { describeLoggers, refuseLoggersOf } from '../broker-loggers.ts'
import { brokerOf, nameOfType, resourceTypes, rightOn } from '../config-resources.ts'
import { handler, type RequestContext } from '../handler.ts'

type Request = RequestOf<typeof DescribeConfigs>
type Answer = ResponseTo<typeof DescribeConfigs>['results'][number]

export const describeConfigs = handler({
  api: DescribeConfigs,
  needs: () => [],
  allowed: (request, may) => ({
    ...request,
    resources: request.resources.filter((resource) => may(...rightOn(resource, 'DESCRIBE_CONFIGS'))),
  }),
  refuse: (errorCode, { resources }) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage: null,
      resourceType,
      resourceName,
      configs: [],
    })),
  }),
  async answer(request, context) {
    return { results: await Promise.all(request.resources.map((resource) => describe(resource, request, context))) }
  },
})

async function describe(resource: Request['resources'][number], request: Request, { broker }: RequestContext): Promise<Answer> {
  const { resourceType, resourceName, configurationKeys } = resource
  const { settings, metadata, stores } = broker
  const refused = ({ code, message }: Pick<KafkaError, 'code' | 'message'>): Answer => ({
    errorCode: code,
    errorMessage: message,
    resourceType,
    resourceName,
    configs: [],
  })
  const found = (configs: readonly DescribedConfig[]): Answer => ({
    errorCode: 0,
    errorMessage: '',
    resourceType,
    resourceName,
    configs: configs.map((config) => shown(config, request)),
  })
  switch (resourceType) {
    case resourceTypes.topic: {
      const fault = topicNameFault(resourceName)
      if (fault !== undefined) return refused({ code: errors.invalidTopicException.code, message: `Topic name is invalid: ${fault}` })
      if (!metadata.topic(resourceName))
        return refused({ code: errors.unknownTopicOrPartition.code, message: `The topic '${resourceName}' does not exist.` })
      try {
        return found(settings.describeTopic(Object.entries(await stores.configs.get('topics', resourceName)), configurationKeys))
      } catch (error) {
        if (!(error instanceof UnreadableError)) throw error
        return refused({
          code: errors.invalidConfig.code,
          message: `${error.message}. Correct the ${error.entryKind}, or delete it to give the topic the defaults`,
        })
      }
    }
    case resourceTypes.broker: {
      const which = brokerOf(resourceName, broker.brokerId)
      if (typeof which !== 'string') return refused(which)
      if (which === 'clusterDefault') return found(settings.describeClusterDefault(configurationKeys))
      return found([...settings.describeBroker(configurationKeys), ...historyIn(configurationKeys, broker)])
    }
    case resourceTypes.brokerLogger: {
      const refusal = refuseLoggersOf(resourceName, broker.brokerId)
      return refusal ? refused(refusal) : found(describeLoggers(broker.loggerLevels, configurationKeys))
    }
    default:
      return refused({
        code: errors.invalidRequest.code,
        message:
          `Unsupported resource type ${nameOfType(resourceType)}: this broker describes topics (2), brokers (4) and the loggers ` +
          'of brokers (8)',
      })
  }
}

/** The events of the groups and topics whose history is asked for. A broker without any returns the name without a value. */
function historyIn(keys: readonly string[] | null, { history }: RequestContext['broker']): DescribedConfig[] {
  return (keys ?? []).flatMap((name) => {
    const subject = subjectIn(name)
    if (!subject) return []
    const events = history.of(subject)
    return (events.length > 0 ? events : [null]).map((value) => ({ ...unsaid, name, value }))
  })
}
const unsaid = { source: configSources.default, readOnly: true, sensitive: false, synonyms: [], type: 2, documentation: null }

function shown(
  { name, value, readOnly, source, sensitive, synonyms, type, documentation }: DescribedConfig,
  { includeSynonyms, includeDocumentation }: Request,
): Answer['configs'][number] {
  return {
    name,
    value,
    readOnly,
    // Only v0 has this field. Apache's broker always returns false in it.
    isDefault: false,
    configSource: source,
    isSensitive: sensitive,
    synonyms: includeSynonyms ? synonyms.map((synonym) => ({ name: synonym.name, value: synonym.value, source: synonym.source })) : [],
    configType: type,
    documentation: includeDocumentation ? documentation : null,
  }
}
