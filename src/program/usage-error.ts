/** The command line or a file that it names is wrong. The message is printed without a stack, and the exit code is 1. */
export class UsageError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'UsageError'
  }
}
