/**
 * Logins in the form of Java's authentication service (JAAS): `MODULE required KEY="VALUE" …;`, in a setting or in a file with sections
 * (`KafkaServer { … };`). No error contains a value, because values are passwords.
 */

export interface LoginModule {
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}
/** The message names neither file nor setting: the caller does. */
export class JaasError extends Error {
  override readonly name = 'JaasError'
}

/** The modules of a setting. */
export function parseLoginModules(text: string): LoginModule[] {
  const tokens = new Tokens(text)
  const modules: LoginModule[] = []
  while (!tokens.atEnd) modules.push(moduleIn(tokens))
  return modules
}
/** The modules of a file, by the name of their section. As in Java, an empty section such as `Client {};` counts as missing. */
export function parseLoginFile(text: string): Map<string, LoginModule[]> {
  const tokens = new Tokens(text)
  const sections = new Map<string, LoginModule[]>()
  while (!tokens.atEnd) {
    const name = tokens.word('the name of a section')
    tokens.expect('{', `after ${name}`)
    const modules: LoginModule[] = []
    while (!tokens.accept('}')) modules.push(moduleIn(tokens))
    tokens.expect(';', `after the } of ${name}`)
    for (const module of modules) refusePlaceholders(name, module)
    if (sections.has(name)) throw new JaasError(`the section ${name} appears twice`)
    sections.set(name, modules)
  }
  return new Map([...sections].filter(([, modules]) => modules.length > 0))
}

/** Java replaces `${NAME}` in a file with a property of the JVM, and refuses the file without one. It never becomes a password. */
function refusePlaceholders(section: string, { options }: LoginModule): void {
  for (const [key, value] of options)
    if (/^user_|(password|secret)$/i.test(key) && value.includes('${') && value.includes('}', value.indexOf('${')))
      throw new JaasError(
        `${key} in the section ${section} has a placeholder, and a JAAS file resolves none. Write the value itself, or use ` +
          "Kafka's sasl.jaas.config with config.providers",
      )
}

function moduleIn(tokens: Tokens): LoginModule {
  const className = tokens.word('the class of a login module')
  const flag = tokens.word(`required, requisite, sufficient or optional after ${className}`)
  if (!/^(required|requisite|sufficient|optional)$/i.test(flag))
    throw new JaasError(`required, requisite, sufficient or optional is missing after ${className}`)
  const options = new Map<string, string>()
  while (!tokens.accept(';')) {
    const key = tokens.word(`the ; after the options of ${className}`)
    tokens.expect('=', 'between the name and the value of an option')
    options.set(key, tokens.word(`the value of ${key}`))
  }
  return { className, options }
}

interface Token {
  readonly text: string
  readonly isWord: boolean
}

class Tokens {
  readonly #tokens: Token[] = []
  #at = 0
  constructor(text: string) {
    const pattern = /\s+|\/\/[^\r\n]*|\/\*.*?\*\/|#[^\r\n]*|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([{};=])|([^\s{};="']+)/gsy
    while (pattern.lastIndex < text.length) {
      const found = pattern.exec(text)
      if (!found) throw new JaasError('a quotation mark has no counterpart')
      const [, double, single, mark, word] = found
      if (mark !== undefined) this.#tokens.push({ text: mark, isWord: false })
      else if (word !== undefined) this.#tokens.push({ text: word, isWord: true })
      else if (double !== undefined || single !== undefined) this.#tokens.push({ text: unescape(double ?? single), isWord: true })
    }
  }
  get atEnd(): boolean {
    return this.#at >= this.#tokens.length
  }
  accept(mark: string): boolean {
    const token = this.#tokens[this.#at]
    if (!token || token.isWord || token.text !== mark) return false
    this.#at++
    return true
  }
  expect(mark: string, where: string): void {
    if (!this.accept(mark)) throw new JaasError(`a ${mark} is missing ${where}`)
  }
  word(what: string): string {
    const token = this.#tokens[this.#at]
    if (!token?.isWord) throw new JaasError(`${what} is missing`)
    this.#at++
    return token.text
  }
}

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f', a: '\x07', v: '\v' }
const unescape = (text: string): string =>
  text.replaceAll(/\\([0-3]?[0-7]{1,2}|.)/gs, (_, escaped: string) =>
    /^[0-7]/.test(escaped) ? String.fromCharCode(Number.parseInt(escaped, 8)) : (escapes[escaped] ?? escaped),
  )
