/** Ruby's arithmetic: integers have any size, and one float makes the result a float. So 7.0 / 2 is 3.5, and 7 / 2 is 3. */
import { floatOf, integerOf, isInteger, type Numeric } from '../../../text/numbers.ts'
import { RubyError } from './tokens.ts'

export function calculate(operator: string, one: Numeric, other: Numeric): Numeric {
  if (!isInteger(one) || !isInteger(other) || (operator === '**' && other < 0))
    return floatOf(withDoubles(operator, Number(one), Number(other)))
  if ((operator === '/' || operator === '%') && other === 0) throw new RubyError('divided by 0')
  return integerOf(withIntegers(operator, BigInt(one), BigInt(other)))
}
function withDoubles(operator: string, left: number, right: number): number {
  switch (operator) {
    case '+':
      return left + right
    case '-':
      return left - right
    case '*':
      return left * right
    case '/':
      return left / right
    case '%':
      return left - Math.floor(left / right) * right
    default:
      return left ** right
  }
}
function withIntegers(operator: string, left: bigint, right: bigint): bigint {
  // Ruby rounds a quotient down, so the remainder has the sign of the divisor.
  const remainder = (): bigint => ((left % right) + right) % right
  switch (operator) {
    case '+':
      return left + right
    case '-':
      return left - right
    case '*':
      return left * right
    case '/':
      return (left - remainder()) / right
    case '%':
      return remainder()
    default:
      return left ** right
  }
}
