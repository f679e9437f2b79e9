/** All codecs by their names in a configuration. */
import type { CodecFactory } from './codec-interface.ts'
import { dots } from './dots.ts'
import { json, jsonLines } from './json.ts'
import { line, plain } from './lines.ts'
import { multiline } from './multiline.ts'
import { rubydebug } from './rubydebug.ts'

export const codecs: Readonly<Record<string, CodecFactory>> = { dots, json, json_lines: jsonLines, line, multiline, plain, rubydebug }
