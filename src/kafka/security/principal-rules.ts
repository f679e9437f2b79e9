/** `ssl.principal.mapping.rules`: how the name in a certificate becomes the name of a user (`SslPrincipalMapper`). */
import { JavaPattern, JavaPatternError } from '../../text/java-pattern/java-pattern.ts'
import { LoginSettingError } from '../client/login-setting-error.ts'

/** The user for the name in a certificate. Undefined if no rule applies. */
export type PrincipalRules = (name: string) => string | undefined

/** A rule may be empty. */
const ruleText = /^(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))?\s*(?:,\s*|$)/

/** Throws a LoginSettingError for a rule that cannot be read. */
export function principalRules(key: string, text: string): PrincipalRules {
  const rules: PrincipalRules[] = []
  for (let rest = text.trim(); rest !== '';) {
    const found = ruleText.exec(rest)
    if (!found)
      throw new LoginSettingError(`${key} has '${rest}', which is neither DEFAULT nor RULE:PATTERN/REPLACEMENT/, with L or U behind it`)
    const [whole, isDefault, pattern, replacement, letters] = found
    try {
      if (isDefault) rules.push((name) => name)
      else if (pattern !== undefined) rules.push(rule(new JavaPattern(pattern), replacement, letters))
    } catch (cause) {
      if (!(cause instanceof JavaPatternError)) throw cause
      throw new LoginSettingError(`${key} has RULE:${pattern}/${replacement}/, which cannot be used: ${cause.message}`, { cause })
    }
    rest = rest.slice(whole.length)
  }
  return (name) => {
    for (const apply of rules) {
      const user = apply(name)
      if (user !== undefined) return user
    }
    return undefined
  }
}

function rule(pattern: JavaPattern, replacement: string, letters: string): PrincipalRules {
  // Without any group, `$1` would make one user of all clients. Apache's broker refuses them.
  const replace = pattern.replacer(replacement, { keepsUnknownNumbers: pattern.groupCount > 0 })
  return (name) => {
    if (!pattern.matches(name)) return undefined
    const user = replace(name)
    return letters === 'L' ? user.toLowerCase() : letters === 'U' ? user.toUpperCase() : user
  }
}
