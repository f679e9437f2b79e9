/** The ACLs of Kafka's znodes, as Apache's broker sets them with `zookeeper.set.acl=true`. */
import type { Acl, ZooKeeperClient } from '../../../zookeeper/client/client.ts'
import { paths } from './znode-paths.ts'
import { makePath, ignore } from './zookeeper-sessions.ts'

const everyone = { scheme: 'world', id: 'anyone' }
const [read, all] = [1, 31]
const open: readonly Acl[] = [{ perms: all, id: everyone }]
/** The server replaces the id by those of the client that creates the znode. */
const creatorAlone: readonly Acl[] = [{ perms: all, id: { scheme: 'auth', id: '' } }]
const readable: readonly Acl[] = [...creatorAlone, { perms: read, id: everyone }]

/** Znodes with passwords. Nobody else may read them. */
const secretPaths = ['/config/users', '/config/brokers', '/delegation_token/tokens']
/** Old consumers write below it. */
const sharedPath = '/consumers'

/** The ACL of a new znode. `path` is without the chroot. */
export function protectedAcl(path: string): readonly Acl[] {
  if (path === sharedPath) return open
  return secretPaths.some((secret) => path.startsWith(secret)) ? creatorAlone : readable
}

/** The znodes that are protected with everything below them. */
const protectedRoots = [
  '/admin',
  '/brokers',
  '/cluster',
  paths.configs,
  paths.controller,
  paths.controllerEpoch,
  paths.isrChanges,
  paths.producerIds,
  paths.logDirEvents,
  '/delegation_token',
  '/kafka-acl-extended',
  paths.migration,
  paths.feature,
  paths.acls.LITERAL,
  paths.aclChanges.LITERAL,
  paths.acls.PREFIXED,
  paths.aclChanges.PREFIXED,
]
const batchSize = 500

export async function missingRoots(client: ZooKeeperClient): Promise<string[]> {
  const found = await Promise.all(protectedRoots.map((path) => client.exists(path)))
  return protectedRoots.filter((_, index) => !found[index])
}
/** Sets the ACLs of all znodes of a cluster: protected ones, or open ones again. */
export async function setAcls(client: ZooKeeperClient, isProtected: boolean): Promise<void> {
  const aclOf = (path: string): readonly Acl[] => (isProtected ? protectedAcl(path) : open)
  await client.setAcl('/', aclOf('/'))
  const waiting: string[] = []
  for (const path of protectedRoots) {
    // An election decides who makes it.
    if (path === paths.controller && !(await client.exists(path))) continue
    await makePath(client, path)
    waiting.push(path)
  }
  while (waiting.length > 0) {
    const found = await Promise.all(
      waiting.splice(0, batchSize).map(async (path) => {
        await client.setAcl(path, aclOf(path)).catch(ignore('noNode'))
        return ((await client.listChildren(path).catch(ignore('noNode'))) ?? []).map((name) => `${path}/${name}`)
      }),
    )
    waiting.push(...found.flat())
  }
}
