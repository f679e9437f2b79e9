/** The command line of a benchmark: `--help` prints the options and runs nothing, and unknown options are refused. */
import { existsSync, readdirSync } from 'node:fs'

/**
 * Parses the options of the benchmark `what`. `declared` has each option with its help text `says`. With `value`, its name in the usage, an
 * option takes a value: a number (`number`), one of `words`, or a list separated by commas (`list`), which is returned as an array.
 */
export function optionsOf(what, declared) {
  const given = process.argv.slice(process.argv[2] === what ? 3 : 2)
  if (given.includes('--help') || given.includes('-h')) {
    console.log(usage(what, declared))
    process.exit(0)
  }
  const options = {}
  while (given.length > 0) {
    const [name, inline] = given.shift().split(/=(.*)/s)
    const option = name.startsWith('--') && Object.hasOwn(declared, name.slice(2)) ? declared[name.slice(2)] : undefined
    if (!option)
      refuse(
        `${name} is no option of the benchmark ${what}; its options are ${Object.keys(declared)
          .map((each) => `--${each}`)
          .join(', ')} and --help`,
      )
    if (!option.value && inline !== undefined) refuse(`${name} takes no value`)
    const value = option.value ? (inline ?? given.shift()) : true
    if (value === undefined || value === '') refuse(`${name} needs a value: ${option.value}`)
    options[name.slice(2)] = option.value ? read(name, option, value) : true
  }
  return options
}
function read(name, { number, words, list }, value) {
  if (number) {
    if (!(Number(value) > 0)) refuse(`${name} needs a number above 0, not ${value}`)
    return Number(value)
  }
  const found = list ? value.split(',') : [value]
  const wrong = words && found.find((each) => !words.includes(each))
  if (wrong !== undefined) refuse(`${name} accepts ${words.join(', ')}, not ${wrong || 'an empty value'}`)
  return list ? found : value
}
export function refuse(reason) {
  console.error(reason)
  process.exit(1)
}
function usage(what, declared) {
  const lines = Object.entries({ ...declared, help: { says: 'print this help' } }).map(([name, { value, says }]) => [
    `  --${name}${value ? ` ${value}` : ''}`,
    says,
  ])
  const width = Math.max(...lines.map(([option]) => option.length)) + 2
  return `Usage: npm run bench -- ${what} [options]\n${lines.map(([option, says]) => option.padEnd(width) + says).join('\n')}`
}

/** Options that several benchmarks have. */
export const common = {
  quick: { says: 'fewer and shorter runs' },
  json: { value: 'FILE', says: 'also write the figures to this file, as JSON' },
  profile: { value: 'FOLDER', says: "write CPU profiles of Ottla's brokers to this folder" },
  maker: { value: 'ottla|apache', words: ['ottla', 'apache'], says: 'measure only one of the two' },
}

/** The folder with Apache's jars, or undefined without KAFKA_LIBS. */
export function kafkaLibs() {
  const libs = process.env['KAFKA_LIBS']
  if (!libs) return undefined
  if (!existsSync(libs) || !readdirSync(libs).some((name) => /^kafka_2\.1\d-.*\.jar$/.test(name)))
    refuse(`KAFKA_LIBS is ${libs}, but this folder has no jar of Kafka's broker (kafka_2.13-….jar)`)
  return libs
}
/** The servers to measure: Apache's and Ottla's if Apache's jars are available, or the chosen one. */
export function makersOf({ maker }, libs) {
  if (maker === 'apache' && !libs) refuse("--maker apache needs Apache's jars: set KAFKA_LIBS to the folder with those of Kafka 3.9")
  if (!maker && !libs) process.stderr.write('KAFKA_LIBS is not set: Apache is not measured\n')
  return maker ? [maker] : ['ottla', ...(libs ? ['apache'] : [])]
}
