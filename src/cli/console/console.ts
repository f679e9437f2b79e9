/** `ottla console`: serves the console for servers that run elsewhere. */
import { isLoopback } from '../../host/addresses.ts'
import { helpText, OptionError, Options } from '../tool/options.ts'
import { consoleOptions } from './console-options.ts'
import { refuseCommandLine, type Tool } from '../tool/tool.ts'
import { checkSecurity, readConsoleFile, serverOptions, serversFrom } from './console-file.ts'
import { startConsole } from '../../local/console-server.ts'

export const consoleTool: Tool = async (argv, io) => {
  let options: Options
  try {
    options = new Options(consoleOptions, argv)
  } catch (error) {
    return refuseCommandLine(error, consoleOptions, io)
  }
  if (options.has('help')) {
    io.out(`Usage: ottla console [OPTION]…\n${helpText(consoleOptions)}`)
    return 0
  }
  try {
    const file = options.value('config')
    const named = serverOptions.filter((name) => options.has(name))
    if (file !== undefined && named.length > 0) throw new OptionError(`--${named[0]} belongs into ${file}, because --config is given`)
    const shown =
      file === undefined
        ? { clusters: [{ name: 'kafka', servers: serversFrom((name) => options.value(name), '--') }] }
        : readConsoleFile(file)
    for (const { name, servers } of shown.clusters) if (servers.clientProperties) checkSecurity(name, servers.clientProperties, io.host)
    const running = await startConsole({
      ...shown,
      port: options.number('console-port'),
      host: options.value('host'),
      isReadOnly: options.has('read-only'),
    })
    const isOpen = !isLoopback(running.address) && !('users' in shown && shown.users.length > 0)
    const warning = 'Warning: other machines can use the console without a login. Leave out --host, or name users in a file for --config.\n'
    io.out(`The console is at ${running.url}\n${isOpen ? warning : ''}Ctrl-C stops it.\n`)
    const code = await new Promise<number>((stop) => io.onStop(stop))
    await running.stop()
    return code === 143 ? 0 : code
  } catch (error) {
    return refuseCommandLine(error, consoleOptions, io)
  }
}
