/** The ACL list of nearly every znode: world:anyone with all permissions. It is recognized by its bytes: znodes share one object. */
import type { Message } from '../../wire/codec.ts'
import type { Reader } from '../../wire/reader.ts'
import type { Writer } from '../../wire/writer.ts'
import { permission } from './op-codes.ts'
import { AclList, PathAndData, type Acl, type CreateRequest } from './records.ts'

export const openAcl: readonly Acl[] = Object.freeze([
  Object.freeze({ perms: permission.all, id: Object.freeze({ scheme: 'world', id: 'anyone' }) }),
])

/** count:int32=1 perms:int32=31 'world' 'anyone' */
const openSize = 27
const openBytes = Buffer.from('\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone')

/** Reads the ACL list of a request or transaction. Returns `openAcl` itself for world:anyone with all permissions. */
export function readAcls(reader: Reader): Acl[] | null {
  if (reader.remaining >= openSize && isOpenAt(reader.bytes, reader.offset)) {
    reader.skip(openSize)
    return openAcl as Acl[]
  }
  return AclList.read(reader).acl
}
function isOpenAt(bytes: Buffer, at: number): boolean {
  for (let index = 0; index < openSize; index++) if (bytes[at + index] !== openBytes[index]) return false
  return true
}
export function writeAcls(writer: Writer, acl: readonly Acl[] | null): void {
  if (acl === openAcl) writer.raw(openBytes)
  else AclList.write(writer, { acl: acl as Acl[] | null })
}

/** Like `CreateRequest.read`, but reads the ACL list with `readAcls`. */
export function readCreateRequest(reader: Reader): Message<typeof CreateRequest> {
  const { path, data } = PathAndData.read(reader)
  const acl = readAcls(reader)
  return { path, data, acl, flags: reader.int32() }
}
