/** Reads YAML files that people write. */
import { parse } from 'yaml'
import { readUserText } from '../../program/user-file.ts'
import { UsageError } from '../../program/usage-error.ts'

/** Reads YAML as Logstash and Filebeat do: `yes` is true, and `${NAME}` or `${NAME:default}` is a variable of the environment. */
export function readYamlFile(path: string): unknown {
  const text = withVariables(readUserText(path), path)
  try {
    return parse(text, { version: '1.1' })
  } catch (error) {
    throw new UsageError(`${path} is not valid YAML: ${(error as Error).message}`, { cause: error })
  }
}
function withVariables(text: string, path: string): string {
  return text.replace(/\$\{(\w+)(?::([^}]*))?\}/g, (_, name: string, otherwise: string | undefined) => {
    const value = process.env[name] ?? otherwise
    if (value === undefined)
      throw new UsageError(`${path}: the environment has no variable ${name}; set it, or write \${${name}:a default}`)
    return value
  })
}
