/** The recorded results of Logstash 8.19.20. */
import { testRecordings } from './recordings.ts'

testRecordings(new URL('recorded-by-logstash.jsonl', import.meta.url))
