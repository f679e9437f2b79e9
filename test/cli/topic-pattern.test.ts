import { expect, test } from 'vitest'
import { topicPattern } from '../../src/cli/kafka/topic-pattern.ts'

const topics = ['Orders', 'orders.v1', 'orders.v123', 'ordersxv1', 'logs']
test.each([
  ['(?i)orders', ['Orders']],
  ['\\Qorders.\\E\\p{Alnum}+', ['orders.v1', 'orders.v123']],
  ['"orders\\.v\\d{1,2}, logs"', ['orders.v1', 'logs']],
  ['[\\w&&[^o]].*+', ['Orders', 'logs']],
])('the pattern %s chooses %j', (pattern, wanted) => expect(topics.filter(topicPattern(pattern))).toEqual(wanted))

test('a pattern that is invalid, or cannot be translated, is refused', () => {
  expect(() => topicPattern('a)|(b')).toThrow('a)|(b is an invalid regex.')
  expect(() => topicPattern('\\Ga')).toThrow('\\G is not supported')
})
