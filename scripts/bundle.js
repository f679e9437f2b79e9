/**
 * Bundles the programs that start servers, dist/start/. Loading some 270 modules one by one takes a third of the time to the first
 * response. The modules stay for the library and the tools.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const dist = fileURLToPath(new URL('../dist/', import.meta.url))
const start = `${dist}start/`
const common = { platform: 'node', logLevel: 'warn' }

/** These globals are getters, which V8 would call at each use. */
const globals = 'const { Buffer, process } = globalThis;'

/**
 * Reads each import once. Otherwise every use in a hot function would ask a getter of the other file, which V8 cannot compile. Files do not
 * import each other in circles, and modules never change what they export. Only the bundler's own names are replaced: a function of a
 * package may have a variable `path` beside its import of that name.
 */
function withConstants(text) {
  const lines = text.split('\n')
  const names = new Map()
  let last = -1
  for (const [index, line] of lines.entries()) {
    const [, name] = /^(?:let|const|var) ((?:node|require)_[\w$]+) = require\(/.exec(line) ?? []
    if (name) names.set(name, new Set())
    if (name || /^[\w$]+ = require_rolldown_runtime\.__toESM\(/.test(line)) last = index
  }
  const rest = lines
    .slice(last + 1)
    .join('\n')
    .replace(/(?<![\w.$])([\w$]+)\.([\w$]+)/g, (use, name, member) => {
      if (!names.has(name)) return use
      names.get(name).add(member)
      return `${name}$${member}`
    })
  const constants = [...names].flatMap(([name, members]) => [...members].map((member) => `const ${name}$${member} = ${name}.${member};`))
  return [...lines.slice(0, last + 1), globals, constants.join(' '), rest].join('\n')
}

/** `input` names the modules to begin with, `output` the files to write. */
async function bundle(input, output) {
  const made = await rolldown({ ...common, input })
  await made.write(output)
  await made.close()
}

rmSync(start, { recursive: true, force: true })
// Only scripts, not modules, can take V8's compiled code from an earlier start (src/program/bundle.ts).
await bundle(
  {
    'ottla': `${dist}cli/ottla.js`,
    'kafka-server': `${dist}cli/kafka/kafka-server.js`,
    'zookeeper-server': `${dist}cli/zookeeper/zookeeper-server.js`,
    'search-program': `${dist}local/search-program.js`,
  },
  { dir: start, format: 'cjs', entryFileNames: '[name].cjs', chunkFileNames: '[name].cjs' },
)
// V8 keeps text in Latin-1 in half the memory. An escape means the same in strings, patterns and names.
for (const name of readdirSync(start)) {
  const text = withConstants(readFileSync(start + name, 'utf8'))
  writeFileSync(
    start + name,
    text.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )
}
// Programs of other threads and processes.
await bundle(
  {
    'console-thread': `${dist}local/console-thread.js`,
    'pipeline-process': `${dist}cli/up/pipeline-process.js`,
  },
  { dir: start, format: 'esm', chunkFileNames: '[name].js' },
)
// `ottla deploy` sends this program to hosts that have no Ottla yet, so it is one file.
await bundle(`${dist}deploy/agent.js`, { file: `${start}agent.js`, format: 'esm', minify: true, codeSplitting: false })
