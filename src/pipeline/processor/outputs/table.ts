/** All outputs by their names in a configuration. */
import type { OutputFactory } from '../plugin-io.ts'
import { elasticsearch } from './elasticsearch.ts'
import { file } from './file.ts'
import { http } from './http.ts'
import { kafka } from './kafka.ts'
import { pipeline } from './pipeline.ts'
import { stdout } from './stdout.ts'

const none: OutputFactory = (settings) => {
  settings.accept('codec')
  return { write: async () => {}, close: async () => {} }
}

export const outputs: Readonly<Record<string, OutputFactory>> = {
  elasticsearch,
  file,
  http,
  kafka,
  null: none,
  opensearch: elasticsearch,
  pipeline,
  stdout,
}
