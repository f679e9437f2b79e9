/**
 * Compiles conditions to functions. `<`, `<=`, `>` and `>=` compare two numbers or two texts. For other operands Logstash logs an error and
 * drops the event, whatever the branch. Here a `ConditionError` reports them.
 */
import { writeJson } from '../../text/json.ts'
import { compareNumbers, isInteger, isNumeric } from '../../text/numbers.ts'
import type { Comparison, Condition, Operand } from './language/ast.ts'
import { isFields, type Event, type Value } from './event/event.ts'
import { textOf } from './event/template.ts'
import { rubyPattern } from './ruby-pattern.ts'

export class ConditionError extends Error {}
export type Test = (event: Event) => boolean
type Get = (event: Event) => Value | undefined

export function testOf(condition: Condition): Test {
  switch (condition.kind) {
    case 'truthy': {
      const get = getterOf(condition.of)
      return (event) => isTruthy(get(event))
    }
    case 'compare':
      return comparison(condition.operator, condition.left, condition.right)
    case 'match': {
      const get = getterOf(condition.left)
      const pattern = rubyPattern(condition.pattern)
      const { isNegative } = condition
      return (event) => {
        const value = get(event)
        return (typeof value === 'string' && pattern.test(value)) !== isNegative
      }
    }
    case 'in': {
      const item = getterOf(condition.item)
      const list = getterOf(condition.list)
      const { isNegative } = condition
      if (condition.list.kind === 'list' && condition.list.items.every(({ kind }) => kind === 'text' || kind === 'number')) {
        // A list in the configuration is compared as text: `[a] in [5, 6]` is also for "5".
        const texts = new Set(
          condition.list.items.map((one) => (one.kind === 'text' ? one.text : textOf((getterOf(one) as () => Value)()))),
        )
        return (event) => {
          const value = item(event) ?? null
          return (value !== null && texts.has(textOf(value))) !== isNegative
        }
      }
      return (event) => isIn(item(event), list(event)) !== isNegative
    }
    case 'not': {
      const of = testOf(condition.of)
      return (event) => !of(event)
    }
    default: {
      const left = testOf(condition.left)
      const right = testOf(condition.right)
      switch (condition.kind) {
        case 'and':
          return (event) => left(event) && right(event)
        case 'or':
          return (event) => left(event) || right(event)
        case 'nand':
          return (event) => !(left(event) && right(event))
        case 'xor':
          return (event) => left(event) !== right(event)
        default:
          return condition satisfies never
      }
    }
  }
}

function getterOf(operand: Operand): Get {
  switch (operand.kind) {
    case 'field': {
      const { reference } = operand
      return (event) => event.get(reference)
    }
    case 'text':
      return () => operand.text
    case 'number':
      return () => operand.value
    case 'list': {
      const items = operand.items.map(getterOf)
      return (event) => items.map((item) => item(event) ?? null)
    }
    default:
      return operand satisfies never
  }
}
/** As Logstash: an empty text is false, and so is the text `false`. */
const isTruthy = (value: Value | undefined): boolean =>
  value !== undefined && value !== null && value !== false && value !== '' && value !== 'false'

function isSame(left: Value | undefined, right: Value | undefined): boolean {
  if (left === right || (left ?? null) === (right ?? null)) return true
  // As in Logstash, 5 does not equal 5.0.
  if (isNumeric(left) && isNumeric(right)) return isInteger(left) === isInteger(right) && compareNumbers(left, right) === 0
  if (typeof left !== 'object' || typeof right !== 'object' || left === null || right === null) return false
  return writeJson(left) === writeJson(right)
}
function isIn(item: Value | undefined, list: Value | undefined): boolean {
  if (typeof list === 'string') return typeof item === 'string' && list.includes(item)
  if (Array.isArray(list)) return list.some((each) => isSame(each, item))
  return (isNumeric(item) || typeof item === 'boolean') && isSame(item, list)
}

function comparison(operator: Comparison, leftOperand: Operand, rightOperand: Operand): Test {
  const left = getterOf(leftOperand)
  const right = getterOf(rightOperand)
  if (operator === '==') return (event) => isSame(left(event), right(event))
  if (operator === '!=') return (event) => !isSame(left(event), right(event))
  return (event) => {
    const [one, other] = [left(event), right(event)]
    const order = orderOf(one, other)
    if (order === undefined)
      throw new ConditionError(
        `${nameOf(leftOperand)} ${operator} ${nameOf(rightOperand)} cannot compare ${kindOf(one)} with ${kindOf(other)}`,
      )
    switch (operator) {
      case '<':
        return order < 0
      case '<=':
        return order <= 0
      case '>':
        return order > 0
      case '>=':
        return order >= 0
      default:
        return operator satisfies never
    }
  }
}
function orderOf(one: Value | undefined, other: Value | undefined): number | undefined {
  if (typeof one === 'string' && typeof other === 'string') return one < other ? -1 : one > other ? 1 : 0
  return isNumeric(one) && isNumeric(other) ? compareNumbers(one, other) : undefined
}
const nameOf = (operand: Operand): string =>
  operand.kind === 'field'
    ? operand.reference
    : operand.kind === 'text'
      ? `"${operand.text}"`
      : operand.kind === 'number'
        ? String(operand.value)
        : 'a list'
function kindOf(value: Value | undefined): string {
  if (value === undefined || value === null) return 'a missing field'
  if (isNumeric(value)) return 'a number'
  return Array.isArray(value) ? 'a list' : isFields(value) ? 'fields' : `a ${typeof value === 'string' ? 'text' : typeof value}`
}
