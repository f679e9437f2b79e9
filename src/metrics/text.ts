/** Writes metrics in Prometheus' text format. */
type Labels = Readonly<Record<string, string | number>>

export class MetricsText {
  readonly #families = new Map<string, { type: string; samples: string[] }>()
  readonly #isLikeJava: boolean
  readonly #only: readonly string[]

  /**
   * `isLikeJava`: the spelling of the Java library in Apache's ZooKeeper, with a HELP line and `NAME{area="heap",} 3.0`. `only` has the
   * names of the requested samples; if it is empty, all are written.
   */
  constructor({ isLikeJava = false, only = [] }: { isLikeJava?: boolean; only?: readonly string[] } = {}) {
    this.#isLikeJava = isLikeJava
    this.#only = only
  }
  gauge(name: string, value: number, labels?: Labels): void {
    this.#add(name, 'gauge', value, labels)
  }
  counter(name: string, value: number, labels?: Labels): void {
    this.#add(name, 'counter', value, labels)
  }
  summary(name: string, count: number, sum: number, quantiles: readonly (readonly [part: number, value: number])[]): void {
    for (const [quantile, value] of quantiles) this.#add(name, 'summary', value, { quantile })
    this.#add(name, 'summary', count, {}, `${name}_count`)
    this.#add(name, 'summary', sum, {}, `${name}_sum`)
  }
  #add(name: string, type: string, value: number, labels: Labels = {}, sample = name): void {
    if (this.#only.length > 0 && !this.#only.includes(sample)) return
    const family = this.#families.get(name) ?? { type, samples: [] }
    this.#families.set(name, family)
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(String(text))}"`)
    const set = pairs.length > 0 ? `{${pairs.join(',')}${this.#isLikeJava ? ',' : ''}}` : ''
    family.samples.push(`${sample}${set} ${this.#isLikeJava && Number.isInteger(value) ? value.toFixed(1) : value}`)
  }
  toString(): string {
    const help = (name: string): string => (this.#isLikeJava ? `# HELP ${name} ${name}\n` : '')
    return [...this.#families].map(([name, { type, samples }]) => `${help(name)}# TYPE ${name} ${type}\n${samples.join('\n')}\n`).join('')
  }
}
const escaped = (text: string): string => text.replace(/[\\"\n]/g, (one) => (one === '\n' ? '\\n' : `\\${one}`))
