/** kafka-delete-records.sh deletes the records of partitions below given offsets. */
import { deleteRecords } from '../../kafka/admin/delete-records.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { byTopic, partitionName, type TopicPartition } from '../../kafka/client/offsets.ts'
import { errorByCode } from '../../kafka/protocol/errors.ts'
import { adminClient } from './cluster-client.ts'
import { javaException } from './java-exception.ts'
import { OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { helpOrVersion, refuseCommandLine, runAsProgram, type Tool, type ToolIo } from '../tool/tool.ts'
import { readUserJson } from '../../program/user-file.ts'

const deleteRecordsAbout = 'This tool helps to delete records of the given partitions down to the specified offset.'
export const deleteRecordsOptions: readonly OptionSpec[] = [
  {
    name: 'bootstrap-server',
    takes: 'String',
    value: 'server(s) to use for bootstrapping',
    help: 'REQUIRED: the Kafka servers, HOST:PORT[,HOST:PORT...].',
  },
  {
    name: 'command-config',
    takes: 'String',
    value: 'command config property file path',
    help: 'A properties file with settings of the client.',
  },
  { name: 'help', help: 'Print usage information.' },
  {
    name: 'offset-json-file',
    takes: 'String',
    value: 'Offset json file path',
    help: 'REQUIRED: what is to be deleted: {"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}. Records below the offset go; -1: all that consumers can read.',
  },
  { name: 'version', help: 'Display the version.' },
]
interface Deletion extends TopicPartition {
  offset: number
}

export const kafkaDeleteRecords: Tool = async (argv, io) => {
  const shown = helpOrVersion(argv, deleteRecordsAbout, deleteRecordsOptions, io)
  if (shown !== undefined) return shown
  let options: Options
  let deletions: Deletion[]
  try {
    options = new Options(deleteRecordsOptions, argv)
    options.require('bootstrap-server', 'offset-json-file')
    deletions = deletionsIn(options.value('offset-json-file')!)
  } catch (error) {
    return refuseCommandLine(error, deleteRecordsOptions, io)
  }
  let client: KafkaClient | undefined
  try {
    client = await adminClient(io, options)
    io.out('Executing records delete operation\n')
    return await remove(client, deletions, io)
  } catch (error) {
    io.err((error as Error).message)
    return 1
  } finally {
    await client?.close()
  }
}

function deletionsIn(file: string): Deletion[] {
  const content = readUserJson(file) as { partitions?: Deletion[]; version?: number } | null
  if ((content?.version ?? 1) !== 1) throw new OptionError(`Not supported version field value ${content?.version}`)
  if (!Array.isArray(content?.partitions)) throw new OptionError('Missing partitions field')
  const wrong = content.partitions.find(
    (one) => typeof one?.topic !== 'string' || !Number.isSafeInteger(one.partition) || !Number.isSafeInteger(one.offset),
  )
  if (wrong) throw new OptionError(`${file}: ${JSON.stringify(wrong)} does not name "topic", "partition" and "offset"`)
  const names = content.partitions.map(partitionName)
  const twice = [...new Set(names.filter((name, index) => names.indexOf(name) !== index))]
  if (twice.length > 0) throw new OptionError(`Offset json file contains duplicate topic partitions: ${twice.join(',')}`)
  return content.partitions
}

async function remove(client: KafkaClient, deletions: readonly Deletion[], io: ToolIo): Promise<number> {
  const results = new Map<string, string>()
  let left = [...deletions]
  let isWrong = false
  const { topics } = await client.retrying('Metadata', () => client.metadata([...byTopic(deletions).keys()]))
  for (const one of deletions) {
    const topic = topics.find(({ name }) => name === one.topic)
    if (topic?.partitions.some(({ partitionIndex }) => partitionIndex === one.partition)) continue
    left = left.filter((other) => other !== one)
    isWrong = true
    results.set(
      partitionName(one),
      `error: ${javaException(3)}: ${topic?.errorCode === 0 ? `topic ${one.topic} has ${topic.partitions.length} partitions` : errorByCode(topic?.errorCode ?? 3).message}`,
    )
  }
  for (const [name, { errorCode, lowWatermark }] of await deleteRecords(client, left)) {
    isWrong ||= errorCode !== 0
    results.set(
      name,
      errorCode === 0 ? `low_watermark: ${lowWatermark}` : `error: ${javaException(errorCode)}: ${errorByCode(errorCode).message}`,
    )
  }
  io.out('Records delete operation completed:\n')
  for (const name of deletions.map(partitionName)) io.out(`partition: ${name}\t${results.get(name)}\n`)
  return isWrong ? 1 : 0
}

runAsProgram(import.meta.url, kafkaDeleteRecords)
