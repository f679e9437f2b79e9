/** AlterConfigs and IncrementalAlterConfigs: each resource has a result of its own, and one that is named twice is refused. */
import { TooLargeError } from '../metadata/store-errors.ts'
import { errors, type KafkaError } from '../protocol/errors.ts'
import type { ConfigEdit } from './config-edit.ts'
import { alterResource } from './config-resources.ts'
import type { BrokerServices } from './services.ts'

interface AlteredResource {
  readonly resourceType: number
  readonly resourceName: string
  readonly edits: readonly ConfigEdit[]
  readonly refusal?: Pick<KafkaError, 'code' | 'message'>
}
interface AlterAnswer {
  readonly responses: { errorCode: number; errorMessage: string | null; resourceType: number; resourceName: string }[]
}

export async function alterAll(
  broker: BrokerServices,
  resources: readonly AlteredResource[],
  how: { replaceAll: boolean; validateOnly: boolean },
): Promise<AlterAnswer> {
  const responses: AlterAnswer['responses'] = []
  // In sequence, because two resources may stand for the same entry.
  for (const { resourceType, resourceName, edits, refusal } of resources) {
    const same = resources.filter((other) => other.resourceType === resourceType && other.resourceName === resourceName)
    const { code, message } =
      same.length > 1
        ? { code: errors.invalidRequest.code, message: 'Each resource must appear at most once' }
        : (refusal ?? (await alterResource(broker, { type: resourceType, name: resourceName }, edits, how).catch(tooLarge)))
    responses.push({ errorCode: code, errorMessage: code === 0 ? null : message, resourceType, resourceName })
  }
  return { responses }
}
function tooLarge(error: unknown): Pick<KafkaError, 'code' | 'message'> {
  if (!(error instanceof TooLargeError)) throw error
  return { code: errors.invalidConfig.code, message: error.message }
}
