// Refuses a cluster that is older than 0.5.0. Protocol buffers ignore unknown fields, so its leader would do something
// else than it was asked to: end the halts of all causes, or set a market's fees to 0. One passed check is enough,
// because no supported way leads back to such a release.
import type { CallOptions, Transport } from '@connectrpc/connect'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import { MembersService, UpgradeService } from './gen/index.js'

const oldestRelease = '0.5.0', oldestVersion = 5

/** Every release tells its version to every role. A server that refuses is something else, such as a watcher. */
export const refusals = [Code.FailedPrecondition, Code.Unimplemented, Code.PermissionDenied]

/** The cause of the error with which the client refuses a cluster. */
class TooOld extends Error {}

export const isTooOld = (error: unknown) => error instanceof ConnectError && error.cause instanceof TooOld

/**
 * Throws if a replica or its leader is too old, and returns whether the result is final. Without a leader it is not,
 * and every member must be new enough, because any may be elected.
 */
export async function checkVersion(replica: Transport, options: CallOptions): Promise<boolean> {
  try {
    const own = await createClient(UpgradeService, replica).versions({}, options)
    refuseIfOld(own)
    // A replica follows no leader that is two versions behind it, or below the minimum version. ListMembers would need
    // an answer of the leader, which local reads must not depend on.
    if (own.version !== oldestVersion || own.minimumVersion >= oldestVersion) return true
    const { members, leader } = await createClient(MembersService, replica).listMembers({}, options)
    for (const member of members) if (member.leader || !leader) refuseIfOld(member)
    return leader !== ''
  } catch (error) {
    if (isTooOld(error) || !refusals.includes(ConnectError.from(error).code)) throw error
    return true
  }
}

function refuseIfOld({ id, version }: { id: string, version: number }) {
  if (version === 0 || version >= oldestVersion) return // 0 is unknown
  const message = `replica "${id}" runs version ${version}, and would misread requests; this client needs version ` +
    `${oldestVersion}, of release ${oldestRelease}. Upgrade the replicas first, one release at a time: ` +
    '`holdfast cluster upgrade status` lists their versions'
  throw new ConnectError(message, Code.FailedPrecondition, undefined, undefined, new TooOld(message))
}
