/** Bodies in CBOR, which Elasticsearch accepts besides JSON. */
import { decodeCbor } from '../../wire/cbor.ts'
import { double } from '../body/json-text.ts'
import { valuesMax } from '../body/limits.ts'

const utf8 = new TextDecoder('utf-8', { fatal: true })

export const readCbor = (bytes: Buffer): unknown => decodeCbor(bytes, { float: double, text: (content) => utf8.decode(content), valuesMax })
