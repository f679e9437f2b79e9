/** The files and the version of the package. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** `path` begins at the root of the package. This module and the bundles in `dist/start` are equally far below it. */
export const packagePath = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))

export const packageVersion = (): string => (JSON.parse(readFileSync(packagePath('package.json'), 'utf8')) as { version: string }).version
