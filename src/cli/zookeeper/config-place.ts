/** Where the scripts of ZooKeeper look for their configuration file. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { packagePath } from '../../program/package.ts'

const base = packagePath('')
const { env } = process

/** The file of the command line, or ZOOCFGDIR/ZOOCFG. A name without a folder is first looked for in ZOOCFGDIR. */
export function configFile(configDir: string, named: string | undefined): string {
  const name = named ?? env['ZOOCFG'] ?? 'zoo.cfg'
  const file =
    name.includes('/') || (named !== undefined && !existsSync(join(configDir, name)) && existsSync(name)) ? name : join(configDir, name)
  return resolve(file)
}
export function defaultConfigDir(): string {
  return (
    env['ZOOCFGDIR'] ??
    [join(base, 'conf'), join(base, 'config')].find((folder) => existsSync(join(folder, 'zoo.cfg'))) ??
    join(base, 'config')
  )
}
