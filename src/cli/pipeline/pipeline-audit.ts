/** `ottla pipeline audit`: follows lines of files through topics into an index, and lists the missing ones. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { globSync } from 'tinyglobby'
import { auditPipeline, type AuditCounts, type Gap } from '../../pipeline/audit/audit.ts'
import { ElasticClient } from '../../pipeline/elastic/client.ts'
import { nodeHttpClient } from '../../host/node-http.ts'
import { KafkaClient } from '../../kafka/client/client.ts'
import { helpText, OptionError, Options } from '../tool/options.ts'
import { auditOptions } from './audit-options.ts'
import { refuseCommandLine, type Tool } from '../tool/tool.ts'

export const pipelineAudit: Tool = async (argv, io) => {
  const http = nodeHttpClient()
  let client: KafkaClient | undefined
  try {
    const options = new Options(auditOptions, argv)
    if (options.has('help')) {
      io.out(`Usage: ottla pipeline audit --topic TOPIC [OPTION]…\n${helpText(auditOptions)}`)
      return 0
    }
    const topics = options.value('topic')?.split(',')
    if (!topics) throw new OptionError('Name the topics: --topic nginx. `ottla pipeline audit --help` shows the other options')
    const [fromMs, toMs] = [timeOf(options, 'from'), timeOf(options, 'to')]
    const files = options.values('file').flatMap(filesOf)
    const index = options.value('index')
    const user = options.value('user')
    client = new KafkaClient({ host: io.host, bootstrapServers: options.value('bootstrap-server')!, callTimeoutMs: 30_000 })
    const elastic = new ElasticClient({
      host: io.host,
      http,
      urls: options.value('hosts')!.split(','),
      authorization: user === undefined ? undefined : `Basic ${Buffer.from(user).toString('base64')}`,
    })
    const gaps: Gap[] = []
    const shown = options.number('gaps')!
    const counts = await auditPipeline({
      host: io.host,
      client,
      topics,
      fromMs,
      toMs,
      files,
      documents: index === undefined ? undefined : { client: elastic, index },
      deadLetterFiles: deadLetterFiles(options.value('dead-letters')!),
      onGap: (gap) => void (gaps.length < shown && gaps.push(gap)),
    })
    io.out(
      options.has('json')
        ? `${JSON.stringify({ ...counts, named: gaps }, undefined, 2)}\n`
        : textOf(counts, gaps, { files, topics, index }),
    )
    return counts.gaps === 0 ? 0 : 1
  } catch (error) {
    return refuseCommandLine(error, auditOptions, io)
  } finally {
    await client?.close()
    http.close()
  }
}

function timeOf(options: Options, name: string): number | undefined {
  const text = options.value(name)
  if (text === undefined) return undefined
  const ms = Date.parse(text)
  if (Number.isNaN(ms)) throw new OptionError(`--${name} ${text}: expected a time such as 2026-12-31T12:00:00Z`)
  return ms
}
function filesOf(pattern: string): string[] {
  const files = globSync(pattern.replaceAll('\\', '/'), { absolute: true, expandDirectories: false }).sort()
  if (files.length === 0) throw new OptionError(`--file ${pattern}: no such file`)
  return files
}
function deadLetterFiles(folder: string): string[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return []
  return readdirSync(folder).flatMap((name) => (name.endsWith('.jsonl') ? [join(folder, name)] : []))
}

function textOf(
  counts: AuditCounts,
  gaps: readonly Gap[],
  { files, topics, index }: { files: readonly string[]; topics: readonly string[]; index: string | undefined },
): string {
  const rows: (readonly [string, number, string])[] = [
    ...(files.length > 0 ? [['lines', counts.lines, `in ${files.length} ${files.length === 1 ? 'file' : 'files'}`] as const] : []),
    ['records', counts.records, `in ${topics.join(', ')}`],
    ...(index === undefined
      ? []
      : [['documents', counts.documents, `in ${index}`] as const, ['dead letters', counts.deadLetters, ''] as const]),
    ['gaps', counts.gaps, counts.gaps > gaps.length ? `the first ${gaps.length} are listed; --gaps shows more` : ''],
  ]
  const width = Math.max(...rows.map(([, count]) => count.toLocaleString('en').length))
  const table = rows.map(([name, count, about]) => `${name.padEnd(12)}  ${count.toLocaleString('en').padStart(width)}  ${about}`.trimEnd())
  return `${[...table, ...gaps.map((gap) => `  ${sentenceOf(gap)}`)].join('\n')}\n`
}
function sentenceOf(gap: Gap): string {
  switch (gap.kind) {
    case 'noRecord':
      return `the line at byte ${gap.offset} of ${gap.file} has no record`
    case 'noDocument':
      return `record ${gap.record}${gap.file === undefined ? '' : ` (byte ${gap.offset} of ${gap.file})`} has no document`
    case 'twoRecords':
      return `the line at byte ${gap.offset} of ${gap.file} has two records, ${gap.earlier} and ${gap.record}`
    case 'twoDocuments':
      return `record ${gap.record} has more than one document`
    default:
      return gap satisfies never
  }
}
