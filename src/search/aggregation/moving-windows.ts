/** The functions that `moving_fn` and `moving_avg` apply to the values of a window. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import type { Json } from '../body/json-text.ts'

type WindowFunction = (values: readonly number[]) => number

const sum: WindowFunction = (values) => values.reduce((total, value) => total + value, 0)
const average: WindowFunction = (values) => sum(values) / values.length
/** Elasticsearch divides by one more than the sum of the weights. */
const linear: WindowFunction = (values) =>
  values.length === 0 ? NaN : sum(values.map((value, index) => value * (index + 1))) / (1 + (values.length * (values.length + 1)) / 2)
/** Exponential smoothing of the level by `alpha`, and of the trend by `beta`. */
const smoothed =
  (alpha: number, beta: number): WindowFunction =>
  ([first, ...rest]) => {
    let level = first
    let trend = 0
    for (const value of rest) {
      const next = alpha * value + (1 - alpha) * (level + trend)
      trend = beta * (next - level) + (1 - beta) * trend
      level = next
    }
    return level
  }

const scripted: Readonly<Record<string, WindowFunction>> = {
  max: (values) => (values.length === 0 ? NaN : Math.max(...values)),
  min: (values) => (values.length === 0 ? NaN : Math.min(...values)),
  sum,
  unweightedAvg: average,
  linearWeightedAvg: linear,
}
/** Of the scripts, only calls of `MovingFunctions` are supported. */
export function scriptedFunction({ script }: Json): WindowFunction {
  const text = typeof script === 'object' && script !== null ? String((script as Json).source) : String(script)
  const [, name = ''] = /^\s*MovingFunctions\.(\w+)\(values\)\s*;?\s*$/.exec(text) ?? []
  if (Object.hasOwn(scripted, name)) return scripted[name]
  const known = Object.keys(scripted).map((one) => `MovingFunctions.${one}(values)`)
  throw parsingError(`[moving_fn] understands only ${known.join(', ')}`)
}
export function modelFunction({ model = 'simple', settings, predict = 0, minimize }: Json): WindowFunction {
  if (Number(predict) > 0 || String(minimize) === 'true') throw illegalArgument('[moving_avg] has no [predict] and no [minimize] here')
  const { alpha = 0.3, beta = 0.1 } = (settings ?? {}) as Json
  if (model === 'simple') return average
  if (model === 'linear') return linear
  if (model === 'ewma' || model === 'holt') return smoothed(Number(alpha), model === 'holt' ? Number(beta) : 0)
  throw illegalArgument(`[moving_avg] has the models [simple, linear, ewma, holt] here, but not [${String(model)}]`)
}
