import type { Place } from './ast.ts'

/** An invalid configuration. The message begins with file, line and column, and names the remedy. */
export class PipelineConfigError extends Error {
  readonly place: Place | undefined
  constructor(message: string, place?: Place, options?: ErrorOptions) {
    super(place ? `${place.file}:${place.line}:${place.column}: ${message}` : message, options)
    this.place = place
  }
}
