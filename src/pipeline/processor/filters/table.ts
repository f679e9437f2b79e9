/** All filters by their names in a configuration. */
import type { FilterFactory } from '../filter.ts'
import { aggregate } from './aggregate.ts'
import { csv } from './csv.ts'
import { date } from './date.ts'
import { dissect } from './dissect.ts'
import { fingerprint, uuid } from './fingerprint.ts'
import { geoip } from './geoip.ts'
import { grok } from './grok.ts'
import { js } from './js.ts'
import { json } from './json.ts'
import { kv } from './kv.ts'
import { mutate } from './mutate.ts'
import { clone, drop, prune, ruby, split, truncate, urldecode } from './small.ts'
import { translate } from './translate.ts'
import { useragent } from './useragent.ts'

export const filters: Readonly<Record<string, FilterFactory>> = {
  aggregate,
  clone,
  csv,
  date,
  dissect,
  drop,
  fingerprint,
  geoip,
  grok,
  js,
  json,
  kv,
  mutate,
  prune,
  ruby,
  split,
  translate,
  truncate,
  urldecode,
  useragent,
  uuid,
}
