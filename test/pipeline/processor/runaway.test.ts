import { Readable } from 'node:stream'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Watchdog } from '../../../src/host/host.ts'
import { nodeWatchdog } from '../../../src/host/node-watchdog.ts'
import { Event } from '../../../src/pipeline/processor/event/event.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { rubyPattern } from '../../../src/pipeline/processor/ruby-pattern.ts'
import { rubyRegExp } from '../../../src/pipeline/processor/ruby-regexp.ts'
import { Section } from '../../../src/pipeline/processor/section.ts'
import { contextWith } from './bench.ts'
import { liveIo, start, temporaryFolder } from './live.ts'

const evil = `${'a'.repeat(40)}!`

test('a regular expression that takes too long is stopped, and the other events are complete', async () => {
  const live = start(`
    input { generator { count => 1 lines => ["fine", "${evil}", "good"] } }
    filter {
      mutate { add_field => { "once" => "1" } }
      grok { match => { "message" => "^(?<x>(a+)+|%{WORD:w})$" } timeout_millis => 100 tag_on_timeout => "slow" }
      mutate { add_tag => "after" }
    }`)
  await live.ended
  expect(live.events).toMatchObject([
    { message: 'fine', w: 'fine', once: '1', tags: ['after'] },
    { message: evil, once: '1', tags: ['slow', 'after'] },
    { message: 'good', w: 'good', once: '1', tags: ['after'] },
  ])
})
test('the watchdog returns whether the work was completed', () => {
  const watch = nodeWatchdog()
  let isDone = false
  expect(watch(() => void (isDone = true), 1_000)).toBe(true)
  expect(isDone).toBe(true)
  expect(
    watch(() => {
      for (;;);
    }, 20),
  ).toBe(false)
  expect(() =>
    watch(() => {
      throw new Error('its own')
    }, 1_000),
  ).toThrow('its own')
})

const sentence = 'connection refused by upstream host db of the second cluster'
test.each([
  ['a condition', '', 'if [message] =~ /^(\\w+\\s?)+:/ { drop {} }'],
  ['gsub', '', 'mutate { gsub => ["message", "^(\\w+\\s?)+:", ""] }'],
  ['translate', '', 'translate { source => "message" regex => true dictionary => { "^(\\w+\\s?)+:" => "x" } }'],
  ['prune', '', 'prune { blacklist_values => { "message" => "^(\\w+\\s?)+:" } }'],
  ['multiline', 'codec => multiline { pattern => "^(\\w+\\s?)+:" what => previous }', ''],
])('%s takes linear time for a pattern with nested repetition', async (_, codec, filter) => {
  const io = liveIo(temporaryFolder(), { stdin: Readable.from([Buffer.from(`${sentence}\n`)]) })
  const live = start(`input { stdin { ${codec} } } filter { ${filter} }`, { io })
  await live.ended
  expect(live.events.map(({ message, tags }) => [message, tags])).toEqual([[sentence, undefined]])
})
test('a line on which the look-ahead of a multiline codec takes too long does not match', async () => {
  const watchdog = nodeWatchdog()
  const stdin = Readable.from([Buffer.from(`first\na: b\n${sentence}\n`)])
  const io = liveIo(temporaryFolder(), { stdin, watchdog: (work, limitMs) => watchdog(work, limitMs / 10) })
  const live = start('input { stdin { codec => multiline { pattern => "^(?=(\\w+\\s?)+:)" what => previous } } }', { io })
  await live.ended
  expect(live.events.map(({ message }) => message)).toEqual(['first\na: b', sentence])
})
test('both engines have the same results for the patterns of Ruby', () => {
  const pieces = String.raw`a b é - . ^ $ | * + ? {2} (?i) (?m) (a|ab) (?<n>b) \s \S \w \h \b \A \z \Z \R \u00e9 \x41 [^a] [\s\S] [^\S] [[:space:]-] \/`
  const sources = fc.array(fc.constantFrom(...pieces.split(' ')), { maxLength: 5 })
  const texts = fc.array(fc.constantFrom(...'aabAé-/ \n\r\v\u00a0'), { maxLength: 8 })
  fc.assert(
    fc.property(sources, texts, (parts, line) => {
      // The last alternative never matches. It is ambiguous enough to send every text to RE2.
      const [source, text] = [`(?:${parts.join('')})|(?:x|x){40}`, line.join('')]
      let native: RegExp
      try {
        native = rubyRegExp(source, {}, 'g')
      } catch {
        return
      }
      expect(rubyPattern(source).replace(text, ({ groups }) => `<${groups[0]}>`)).toBe(text.replace(native, '<$&>'))
    }),
    { numRuns: 1_000 },
  )
})
test('the limit of a filter counts for each event, so a slow batch makes no filter run twice', () => {
  let nowMs = 0
  const context = contextWith({ monotonicMs: () => nowMs })
  const [node] = parsePipeline([{ file: 'test.conf', text: 'filter { slow {} }' }]).filter
  const slow = Object.assign(() => (nowMs += 100) > 0, { limitMs: 1_000 })
  const section = new Section([node], context, () => ({ id: 'slow', filter: slow }))
  for (let count = 0; count < 50; count++) section.add(new Event(context.references, {}, 0))
  const times: number[] = []
  const timing: Watchdog = (work) => {
    const begun = nowMs
    work()
    return times.push(nowMs - begun) > 0
  }
  section.finish(timing, () => {})
  expect([nowMs, Math.max(...times)]).toEqual([5_000, 200])
})
