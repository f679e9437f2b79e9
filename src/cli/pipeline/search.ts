/** `ottla search`: searches log lines on a search server, and prints them with a histogram. */
import { durationMsIn } from '../../text/durations.ts'
import { writeJson } from '../../text/json.ts'
import { ElasticClient } from '../../pipeline/elastic/client.ts'
import { nodeHttpClient } from '../../host/node-http.ts'
import { helpText, OptionError, Options } from '../tool/options.ts'
import { searchOptions } from './search-options.ts'
import { refuseCommandLine, type Tool } from '../tool/tool.ts'
import { columnsOf } from './search-columns.ts'
import { LogSearch, type Found, type Span } from './search-request.ts'
import { histogramText, lineOf, type LineStyle } from './search-text.ts'

const usage = `Usage: ottla search [QUERY] [OPTION]…
The query is KQL, as Kibana has it: status >= 500 and path: "/api"
${helpText(searchOptions)}`
const countMax = 10_000

export const search: Tool = async (argv, io) => {
  const http = nodeHttpClient()
  try {
    const options = new Options(searchOptions, argv)
    if (options.has('help')) {
      io.out(usage)
      return 0
    }
    if (options.words.length > 1)
      throw new OptionError(`The query is one argument, but there are ${options.words.length}. Put it in quotes: 'status >= 500'`)
    const now = io.host.clock.now()
    const count = options.number('count')!
    if (count < 0 || count > countMax) throw new OptionError(`--count ${count}: a number between 0 and ${countMax} is expected`)
    const user = options.value('user')
    const client = new ElasticClient({
      host: io.host,
      http,
      urls: [options.value('url')!.replace(/\/+$/, '')],
      authorization: user === undefined ? undefined : `Basic ${Buffer.from(user).toString('base64')}`,
    })
    const timeZone = Intl.DateTimeFormat().resolvedOptions().timeZone
    const requested = new LogSearch({ client, index: options.value('index')!, timeZone })
    const found = await requested.find({
      text: options.words[0] ?? '',
      isLucene: options.has('lucene'),
      span: spanOf(options, now),
      count,
      now,
    })
    if (options.has('json')) {
      for (const { source } of found.hits) if (!io.out(`${writeJson(source)}\n`)) break
      return 0
    }
    print(found, options.value('columns')?.split(','), io)
    return 0
  } catch (error) {
    return refuseCommandLine(error, searchOptions, io)
  } finally {
    http.close()
  }
}

function print(found: Found, columns: readonly string[] | undefined, io: Parameters<Tool>[1]): void {
  const isTerminal = process.stdout.isTTY === true
  const style: LineStyle = {
    highlights: isTerminal && !process.env['NO_COLOR'],
    dates: found.from === undefined || found.to === undefined || new Date(found.from).toDateString() !== new Date(found.to).toDateString(),
  }
  for (const hit of found.hits) if (!io.out(`${lineOf(hit, columnsOf(hit, columns), style)}\n`)) return
  io.out(histogramText(found, { width: Math.min(process.stdout.columns ?? 80, 120) }))
}

function spanOf(options: Options, now: number): Span {
  const last = options.value('last')
  const [from, to] = [momentOf(options, 'from'), momentOf(options, 'to')]
  if (last === undefined) return { from, to }
  if (from !== undefined) throw new OptionError('--last and --from both say where to begin. Leave one out')
  const lastMs = durationMsIn(last, /^(\d+(?:\.\d+)?)\s*([smhdw])$/)
  if (lastMs === undefined) throw new OptionError(`--last ${last}: write a number with s, m, h, d or w, such as 15m or 1h`)
  return { from: (to ?? now) - lastMs, to }
}
/** Local time unless a zone is given. */
function momentOf(options: Options, name: string): number | undefined {
  const text = options.value(name)
  if (text === undefined) return undefined
  const ms = Date.parse(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00` : text)
  if (Number.isNaN(ms)) throw new OptionError(`--${name} ${text}: a time is expected, such as 2026-12-31 or 2026-12-31T12:00`)
  return ms
}
