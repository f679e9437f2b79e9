/** Configurations as people write them, and what comes out. */
import { expect, test } from 'vitest'
import type { Fields } from '../../../src/pipeline/shipper/event.ts'
import { readSettings } from '../../../src/pipeline/shipper/settings.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { shipped } from './bench.ts'

/** The events of `/var/log/app.log`, without what describes the shipper. */
async function eventsOf(config: string, log: string): Promise<Fields[]> {
  const disk = new SimulatedDisk()
  await disk.makeDirectory('/var/log')
  disk.plant('/var/log/app.log', Buffer.from(log))
  const events = await shipped(disk, config)
  for (const event of events) for (const name of ['@metadata', '@timestamp', 'agent', 'ecs', 'host', 'input', 'log']) delete event[name]
  return events
}

test.each<[string, string, string, Fields[]]>([
  [
    'the old names, with JSON lines of containers',
    'filebeat.prospectors:\n-\n  paths:\n    - "/var/log/*.log"\n  symlinks: true\n  json.message_key: log\n  json.keys_under_root: true\n  document_type: kube-logs\n',
    '{"log":"hello","pod":"a"}\n',
    [{ message: 'hello', pod: 'a' }],
  ],
  [
    'stack traces that begin with a date, without what is only informative',
    "filebeat.inputs:\n- type: log\n  paths: [/var/log/app.log]\n  exclude_lines: ['INFO']\n  multiline.pattern: '^[0-9]{4}-'\n  multiline.negate: true\n  multiline.match: after\n  multiline.timeout: 1s\n",
    '2026-01-01 ERROR a\n  at b\n2026-01-01 INFO c\n2026-01-01 WARN d\n',
    [{ message: '2026-01-01 ERROR a\n  at b' }, { message: '2026-01-01 WARN d' }],
  ],
  [
    'lines taken apart, and fields at the root',
    'filebeat.inputs:\n- type: log\n  enabled: true\n  paths: [/var/log/app.log]\n  fields: {logsource: game}\n  fields_under_root: true\nprocessors:\n  - add_host_metadata:\n      when.not.contains.tags: forwarded\n  - dissect:\n      tokenizer: "[%{thread}/%{type}]: %{content}"\n      field: "message"\n      target_prefix: "game"\n',
    '[main/INFO]: ready\n',
    [{ message: '[main/INFO]: ready', logsource: 'game', game: { thread: 'main', type: 'INFO', content: 'ready' } }],
  ],
  [
    'a setting that is there twice: the last one counts',
    'filebeat.inputs:\n- {type: log, paths: [/var/log/app.log]}\nprocessors:\n- drop_event: ~\nprocessors:\n- add_tags: {tags: [kept]}\n',
    'a\n',
    [{ message: 'a', tags: ['kept'] }],
  ],
  [
    'health checks dropped, by one of several conditions',
    'filebeat.inputs:\n- {type: log, paths: [/var/log/app.log]}\nprocessors:\n- drop_event:\n    when:\n      or:\n      - contains.message: "GET /health"\n      - regexp.message: "^DEBUG"\n',
    'GET /health\nDEBUG a\nGET /\n',
    [{ message: 'GET /' }],
  ],
])('%s', async (_, config, log, events) => {
  expect(await eventsOf(config, log)).toEqual(events)
})

const config = 'filebeat.inputs:\n- type: log\n  paths:\n    - /a b.log\n'
test.each([
  ['with the line ends of Windows', config.replaceAll('\n', '\r\n')],
  ['with the line ends of old Macs', config.replaceAll('\n', '\r')],
  ['with the blanks of a web page', config.replaceAll('  ', ' \u00a0').replace('- type: ', '-\u00a0type:\u00a0')],
])('settings are the same %s', (_, text) => {
  expect(readSettings(text, 'filebeat.yml')).toEqual(readSettings(config, 'filebeat.yml'))
})
test('an error names a line that is indented with a tab', () => {
  expect(() => readSettings(config.replace('  paths', '\tpaths'), 'filebeat.yml')).toThrow(
    'filebeat.yml:3: this line is indented with a tab',
  )
})
