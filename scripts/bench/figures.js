/** The figures of several runs of all measured servers, and their table: median, range and ratio. */
import { median } from './processes.js'

const titles = { before: 'before', apache: 'Apache', floor: 'floor' }
/** A row that is this much worse than before is reported. */
const worseMax = 1.1

export class Figures {
  all = {}
  /** Records one more run of a figure. `better` says whether more or less is better. */
  note(name, unit, maker, value, better = 'less') {
    const figure = (this.all[name] ??= { unit, better })
    ;(figure[maker] ??= []).push(value)
    process.stderr.write(`  ${maker} ${name}: ${digits(value)} ${unit}\n`)
  }
  table(title) {
    const others = Object.keys(titles).filter((maker) => Object.values(this.all).some((figure) => figure[maker]))
    const both = (values) => (values ? `${digits(median(values))} (${digits(Math.min(...values))}–${digits(Math.max(...values))})` : '')
    const lines = Object.entries(this.all).map(([name, { unit, better, ottla, ...rest }]) => {
      const compared = others.map((maker) => {
        const theirs = rest[maker]
        const ratio = theirs && ottla && median(theirs) > 0 ? (median(ottla) / median(theirs)).toFixed(2) : ''
        return ` ${both(theirs)} | ${ratio}${ratio && better === 'less' ? ' (less is better)' : ''} |`
      })
      return `| ${name}${unit ? `, ${unit}` : ''} | ${both(ottla)} |${compared.join('')}`
    })
    const head = others.map((maker) => ` ${titles[maker]} | ratio |`).join('')
    return `| ${title} | Ottla |${head}\n| --- | --: |${' --: | --: |'.repeat(others.length)}\n${lines.join('\n')}`
  }
  /** The rows that are more than a tenth worse than those of the older build. */
  regressions() {
    return Object.entries(this.all).flatMap(([name, { better, ottla, before }]) => {
      if (!ottla || !before) return []
      const worse = better === 'less' ? median(ottla) / median(before) : median(before) / median(ottla)
      return worse > worseMax ? [`${name}: ${Math.round((worse - 1) * 100)} % worse than before`] : []
    })
  }
}
const digits = (value) => (value === 0 ? '0' : value < 10 ? value.toPrecision(3) : Math.round(value).toLocaleString('en'))
