/** Whether a test may expect them. It does not ask the library, so a library that fails to load fails the tests. */
export const hasSystemCalls = process.platform === 'linux' && process.arch === 'x64' && process.env['OTTLA_SYSTEM_CALLS'] !== 'off'
