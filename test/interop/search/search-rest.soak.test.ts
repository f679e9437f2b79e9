/** Elastic's REST tests, as OpenSearch 2.19 publishes them with their runner. The server has to pass as many as the manual says. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fetchRestTests } from '../fetch.ts'
import { succeed } from '../process.ts'
import { smallJava } from '../programs.ts'
import { useSearch } from '../search-servers.ts'

/** The APIs that writers and readers of logs use. */
const suites = `bulk count create delete exists field_caps get index info mget msearch ping pit range scroll update
  search search.aggregation search.highlight cat.count cat.health cat.indices cat.templates cluster.component_template cluster.health
  indices.analyze indices.create indices.delete indices.delete_index_template indices.exists indices.get indices.get_alias
  indices.get_field_mapping indices.get_index_template indices.get_mapping indices.get_settings indices.get_template indices.put_alias
  indices.put_index_template indices.put_mapping indices.put_settings indices.put_template indices.refresh indices.resolve_index
  indices.rollover indices.simulate_index_template indices.update_aliases indices.validate_query nodes.info`.split(/\s+/)
const runMsMax = 30 * 60_000

/** The result of each test: `passed`, `skipped`, or `failed:` and the reason. The tests delete everything on that server. */
async function runSuites(address: string): Promise<Record<string, string>> {
  const [classes, jars] = (await fetchRestTests()).split(delimiter)
  // The runner does not work as root, and another user may not be allowed to read the cache.
  const folder = mkdtempSync(join(tmpdir(), 'ottla-rest-tests-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  cpSync(classes, join(folder, 'classes'), { recursive: true })
  cpSync(dirname(jars), join(folder, 'jars'), { recursive: true })
  // It reads the tests from a folder only.
  const specification = readdirSync(join(folder, 'jars')).find((name) => name.startsWith('rest-api-spec-'))!
  await succeed('jar', ['-xf', join(folder, 'jars', specification), 'rest-api-spec'], { cwd: join(folder, 'classes') })
  const isRoot = process.getuid?.() === 0
  if (isRoot) await succeed('chown', ['-R', 'nobody', folder])
  const properties = Object.entries({
    'java.io.tmpdir': folder,
    'java.locale.providers': 'SPI,COMPAT',
    'tests.security.manager': 'false',
    'tests.cluster': address,
    'tests.rest.cluster': address,
    'tests.clustername': 'ottla',
    'tests.rest.suite': suites.join(','),
    // It chooses the order of the tests, the format of each body, and the number of shards.
    'tests.seed': process.env['SEED'] ?? '1',
  }).map(([name, value]) => `-D${name}=${value}`)
  const [command, ...args] = [
    ...(isRoot ? ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups'] : []),
    'java',
    ...smallJava,
    '-ea',
    ...properties,
    '-cp',
    [join(folder, 'classes'), join(folder, 'jars', '*')].join(delimiter),
    'RestTests',
    'results.json',
  ]
  await succeed(command, args, { cwd: folder, timeoutMs: runMsMax })
  return JSON.parse(readFileSync(join(folder, 'results.json'), 'utf8'))
}

const server = useSearch()

test("the server passes as many of Elastic's REST tests as the manual says", { timeout: 2 * runMsMax }, async () => {
  const manual = readFileSync(new URL('../../../docs/search.md', import.meta.url), 'utf8')
  const [, claimed, of] = /passes\s+(\d+)\s+of\s+the\s+(\d+)/.exec(manual)!.map(Number)
  const ran = Object.entries(await runSuites(`127.0.0.1:${server.port}`)).filter(([, result]) => result !== 'skipped')
  const failed = ran.filter(([, result]) => result !== 'passed')
  const passed = ran.length - failed.length
  console.log([...failed.map(([name, result]) => `${name} ${result.slice(0, 400)}`), `${passed} of ${ran.length} passed`].join('\n'))
  expect(ran.length).toBe(of)
  expect(passed).toBeGreaterThanOrEqual(claimed)
})
