import fc from 'fast-check'
import { expect, test } from 'vitest'
import { csvOf } from '../../web/logs/csv.ts'

test.each([
  [['=1+1', '@timestamp', '@SUM(1)', '-5', '+1.5e3', '-5+5'], "'=1+1,@timestamp,'@SUM(1),-5,+1.5e3,'-5+5"],
  [['a;=3+3;b', 'a\t+1', 'a\n-b', 'a;b'], `"a;'=3+3;b","a\t'+1","a\n'-b","a;b"`],
  [[' =1', ';"=1"', '＝1', 'sep=x'], `' =1,";'""=1""",'＝1,'sep=x`],
  [['-1', '5+f()'], "'-1,5+f()"],
  [['-1', '5', 'Grüße, a=b', 'trace\n\tat x'], '-1,5,"Grüße, a=b","trace\n\tat x"'],
])('%j', (row, line) => {
  expect(csvOf([row])).toBe(`\ufeff${line}\r\n`)
})

test('whatever a reader takes for the separator, no cell is a formula, and only apostrophes are added', () => {
  const text = fc.string({ unit: fc.constantFrom(...'=+@;|\t\r\n" a(') })
  fc.assert(
    fc.property(fc.array(fc.array(text, { minLength: 1 })), (rows) => {
      const csv = csvOf(rows).slice(1)
      // `@a` is the name of a field.
      for (const cell of csv.split(/[,;|\t\r\n]/)) expect(cell).not.toMatch(/^[ "]*(?:[=+]|@(?!a+$))/)
      expect(csv.replace(/['"]/g, '')).toBe(rows.map((row) => `${row.join(',').replaceAll('"', '')}\r\n`).join(''))
    }),
    { numRuns: 1_000 },
  )
})
