/** All inputs by their names in a configuration. */
import type { InputFactory } from '../plugin-io.ts'
import { beats } from './beats.ts'
import { deadLetterQueue } from './dead-letter-queue/dead-letter-queue.ts'
import { file } from './file/file.ts'
import { generator } from './generator.ts'
import { http } from './http.ts'
import { kafka } from './kafka.ts'
import { pipeline } from './pipeline.ts'
import { stdin } from './stdin.ts'
import { syslog } from './syslog.ts'
import { tcp } from './tcp.ts'
import { udp } from './udp.ts'

export const inputs: Readonly<Record<string, InputFactory>> = {
  beats,
  dead_letter_queue: deadLetterQueue,
  file,
  generator,
  http,
  kafka,
  pipeline,
  stdin,
  syslog,
  tcp,
  udp,
}
