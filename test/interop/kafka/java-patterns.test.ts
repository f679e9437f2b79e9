/** The translation of Java's patterns, and the rules for names in certificates, beside Java's own `Pattern` and `SslPrincipalMapper`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { LoginSettingError } from '../../../src/kafka/client/login-setting-error.ts'
import { principalRules } from '../../../src/kafka/security/principal-rules.ts'
import { JavaPattern, JavaPatternError } from '../../../src/text/java-pattern/java-pattern.ts'
import { javaPatterns, replacements, texts } from '../../text/java-patterns.ts'
import { describeWith, java } from '../programs.ts'

/** Null for what Java refuses, too, and undefined for what is refused by name. */
function resultOf<T>(work: () => T): T | null | undefined {
  try {
    return work()
  } catch (error) {
    if (error instanceof JavaPatternError) return error.kind === 'invalid' ? null : undefined
    if (error instanceof LoginSettingError) return null
    throw error
  }
}

describeWith(['apache'], "Java's patterns", () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-patterns-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  function inJava(kind: 'patterns' | 'rules', rows: readonly (readonly string[])[]): Promise<unknown> {
    writeFileSync(join(folder, kind), JSON.stringify(rows))
    return java('apache', join(import.meta.dirname, '../java/patterns/Patterns.java'), kind, join(folder, kind))
  }

  test('random patterns match and replace as in Java, or are refused', async () => {
    const cases = fc.sample(fc.tuple(javaPatterns, replacements, fc.array(texts, { minLength: 8, maxLength: 8 })), {
      numRuns: 5_000,
      seed: 1,
    })
    const rows = cases.flatMap(([source, replacement, all]) => all.map((text) => [source, replacement, text]))
    // The first row tells this Java's kind of \b.
    const [[hasWideWords], ...wanted] = (await inJava('patterns', [['é\\b', '', 'é'], ...rows])) as [boolean | null, string | null][]
    let comparedCount = 0
    const differences: string[] = []
    let index = 0
    for (const [source, replacement, all] of cases) {
      const pattern = resultOf(() => new JavaPattern(source, { asciiWords: !hasWideWords }))
      const replace = pattern && resultOf(() => pattern.replacer(replacement))
      if (pattern) comparedCount += all.length
      for (const text of all) {
        const [matches, replaced] = wanted[index++]
        const own = { matches: pattern && pattern.matches(text), replaced: replace && replace(text) }
        // Java finds a wrong replacement only at a match.
        const isReplacedAlike = own.replaced === undefined || own.replaced === replaced || (own.replaced === null && replaced === text)
        if ((own.matches !== undefined && own.matches !== matches) || !isReplacedAlike)
          differences.push(JSON.stringify({ source, replacement, text, matches, replaced, own }))
      }
    }
    expect(differences.sort((one, other) => one.length - other.length).slice(0, 25)).toEqual([])
    expect(comparedCount).toBeGreaterThan(rows.length * 0.7)
  })

  test("rules give the users that Apache's broker gives", async () => {
    const patterns = String.raw`^CN=(?<n>[^,]+).*$ ^CN=(?<n>.*?),OU=(.*?),.*$ ^.*[Cc][Nn]=(?<n>[a-zA-Z0-9.]*).*$
      (?i)^cn=(?<n>\p{Alnum}+)\b.*
      ^CN=app\-(?<n>[\w-.]+)(\,.*)?$ ^CN=(?<n>(?:\\.|[^,])++)(,O=.*)? (?<n>.*) (?<n>.*?)
      ^(?=.*OU=(?<n>[^,]*))CN=([^,]*).* ^CN=(?<n>[^\/,]*)\/(.*)
      (?iu)cn=(?<n>\p{L}+)\h*(?-i:M)?.* \QCN=\E(?<n>[\p{Print}&&[^,@]]+)(?:@([^,]+))?.*`.split(/\s+/)
    const rules = patterns.flatMap((pattern) =>
      ['${n}/', '$1@$2/L', '$1-$9/U', '$12\\/\\$1/', '$0/ , DEFAULT', '/,,RULE:.+/other/,', '$1/X'].map(
        (rest) => `RULE:${pattern}/${rest}`,
      ),
    )
    const names =
      String.raw`CN=Duke,OU=Ops,O=Org|CN=app-orders.v2,O=x|CN=app-a_b|CN=Doe\, John,O=Org|CN=Jürgen Müller,OU=İş,O=x|CN=kafka/host,O=x
      |OU=x,CN=ΟΔΥΣΣΕΥΣ|CN=a@example.com,OU=,C=DE|CN=$1\\,O=\#|1.2.840.113549.1.9.1=#1603614062,CN=b|`.split(/\s*\|/)
    const rows = [...rules, '', 'DEFAULT', ' DEFAULT , ', 'default', 'RULE:CN=.*/$1/'].flatMap((rule) => names.map((name) => [rule, name]))
    const wanted = (await inJava('rules', rows)) as (string | null)[]
    const own = rows.map(([rule, name]) => resultOf(() => principalRules('rules', rule)(name)) ?? null)
    expect(rows.map((row, index) => [...row, own[index]])).toEqual(rows.map((row, index) => [...row, wanted[index]]))
    expect(new Set(wanted).size).toBeGreaterThan(100)
  })
})
