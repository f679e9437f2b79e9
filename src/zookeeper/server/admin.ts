/** The AdminServer: the information of the four-letter words, as JSON over HTTP. */
import type { Host, ListenerTls } from '../../host/host.ts'
import type { HttpReply, HttpServer } from '../../host/http.ts'
import { page, plainPage, servePages } from '../../metrics/pages.ts'
import type { AdminCommand } from './admin-command.ts'
import { adminCommands, commandNames } from './admin-commands.ts'
import type { ZooKeeperConfig } from './config.ts'
import type { ServerFacts } from './facts.ts'

export function startAdmin(
  host: Host,
  { address, port, commandUrl }: ZooKeeperConfig['admin'],
  server: ServerFacts,
  tls: ListenerTls | undefined,
): Promise<HttpServer> {
  // Some commands reset statistics.
  return servePages(host, { address, port, tls, changesOnGet: true }, (path, query) => answer(server, commandUrl, path, query))
}

async function answer(server: ServerFacts, commandUrl: string, path: string, query: URLSearchParams): Promise<HttpReply> {
  if (path === commandUrl || path === `${commandUrl}/`) {
    const links = [...commandNames()].map((name) => `<a href="${commandUrl}/${name}">${name}</a>\n<br/>\n`).join('')
    return page('text/html;charset=utf-8', links)
  }
  if (!path.startsWith(`${commandUrl}/`)) return plainPage(404, `Commands are under ${commandUrl}.`)
  const name = path.slice(commandUrl.length + 1)
  const command = adminCommands.get(name)
  let result: Record<string, unknown>
  try {
    result = command ? await run(command, server, query) : { command: name, error: `Unknown command: ${name}` }
  } catch (error) {
    result = { command: (command as AdminCommand).names[0], error: (error as Error).message }
  }
  return page('application/json', `${prettyJson(result)}\n`)
}
async function run(command: AdminCommand, server: ServerFacts, query: URLSearchParams): Promise<Record<string, unknown>> {
  const { error = null, ...facts } = await command.run(server, query)
  return { ...facts, command: command.names[0], error }
}

/** Formats JSON like Jackson, with an indent of two spaces and `"k" : v`. Bigints are written as numbers. */
function prettyJson(value: unknown, indent = ''): string {
  if (typeof value === 'bigint') return String(value)
  if (value === undefined) return 'null'
  if (value === null || typeof value !== 'object') return JSON.stringify(value)
  const inner = `${indent}  `
  if (Array.isArray(value)) return value.length === 0 ? '[ ]' : `[ ${value.map((element) => prettyJson(element, indent)).join(', ')} ]`
  const entries = Object.entries(value).filter(([, field]) => field !== undefined)
  if (entries.length === 0) return '{ }'
  return `{\n${entries.map(([key, field]) => `${inner}${JSON.stringify(key)} : ${prettyJson(field, inner)}`).join(',\n')}\n${indent}}`
}
