/** The inputs behind Filebeat's modules. Their lines are shipped unchanged: the ingest pipelines that parse them are not included. */
import { isTree, merged, Section, ShipperConfigError, type Setting, type SettingTree } from './settings.ts'

interface Fileset {
  readonly paths: readonly string[]
  readonly more?: SettingTree
}
const withIndented: SettingTree = { multiline: { pattern: '^\\s', match: 'after' } }

const modules: Readonly<Record<string, Readonly<Record<string, Fileset>>>> = {
  apache: {
    access: {
      paths: ['/var/log/apache2/access.log*', '/var/log/apache2/other_vhosts_access.log*', '/var/log/httpd/access_log*'],
    },
    error: { paths: ['/var/log/apache2/error.log*', '/var/log/httpd/error_log*'] },
  },
  nginx: {
    access: { paths: ['/var/log/nginx/access.log*'] },
    error: { paths: ['/var/log/nginx/error.log*'] },
  },
  system: {
    syslog: { paths: ['/var/log/messages*', '/var/log/syslog*'], more: withIndented },
    auth: { paths: ['/var/log/auth.log*', '/var/log/secure*'], more: withIndented },
  },
}

/** Converts `filebeat.modules` to entries of `filebeat.inputs`. */
export function moduleInputs(list: Section): Setting[] {
  return list.sections('modules').flatMap((module) => {
    if (!module.boolean('enabled', true)) return []
    const name = module.text('module') ?? module.fail('module', null, 'the name of a module')
    const filesets = Object.hasOwn(modules, name) ? modules[name] : undefined
    const wanted = Object.keys(filesets ?? {}).length > 0 ? Object.keys(filesets!) : module.names.filter((each) => each !== 'module')
    const chosen = wanted.filter((each) => module.get(each) !== undefined && module.boolean(`${each}.enabled`, true))
    if (!filesets)
      throw new ShipperConfigError(
        `${module.name}: the module ${name} is not supported; supported are ${Object.keys(modules).join(', ')}. Read its files with an input of type filestream`,
      )
    return chosen.map((fileset): SettingTree => {
      const { paths, more = {} } = filesets[fileset]
      const settings = module.section(fileset)
      const input = settings.get('input')
      const own: SettingTree = {
        type: 'log',
        id: `${name}-${fileset}`,
        paths: settings.list('var.paths', paths),
        exclude_files: ['\\.gz$'],
        fields_under_root: true,
        fields: { event: { module: name, dataset: `${name}.${fileset}` }, fileset: { name: fileset }, service: { type: name } },
        ...more,
      }
      return isTree(input) ? merged(own, input) : own
    })
  })
}
