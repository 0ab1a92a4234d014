// Learns the members while the endpoints work, because the client cannot ask once they are gone. Outside the cluster's
// network an advertised address may lead nowhere, or to a replica of another cluster. So an address is used only after
// the member itself has answered there, and one that leads nowhere never costs a call its time.
import { createClient } from '@connectrpc/connect'
import type { Cluster, Replica } from './cluster.js'
import { sleep } from './sleep.js'
import type { Member } from './gen/index.js'
import { AdminService, MembersService } from './gen/index.js'

/** The pause between two rounds doubles, because the members of a new cluster report their addresses late. */
const firstPauseMs = 250, maxPauseMs = 10_000

/** Keeps a cluster's members current until it is closed. `open` makes the replica for an address. */
export async function learnMembers(cluster: Cluster, open: (address: string) => Replica) {
  const { signal } = cluster.scope(undefined), options = { signal, timeoutMs: Math.min(cluster.tryTimeoutMs, 5000) }
  const statusOf = ({ transport }: Replica) => createClient(AdminService, transport).status({}, options)

  async function reach({ id, rpcAddress }: Member, lineage: string): Promise<Replica[]> {
    if (!rpcAddress || cluster.endpoints.some(({ endpoint }) => endpoint === rpcAddress)) return []
    const known = cluster.members.filter(({ endpoint }) => endpoint === rpcAddress)
    if (known.length) return known
    const replica = open(rpcAddress), there = await statusOf(replica).catch(() => undefined)
    if (there?.id === id && String(there.position?.lineage) === lineage) return [replica]
    replica.close?.()
    return []
  }

  async function learnFrom(source: Replica): Promise<boolean> {
    const { ready, position } = await statusOf(source)
    if (!ready) return false
    const { members } = await createClient(MembersService, source.transport).listMembers({}, options)
    const reached = await Promise.all(members.map(member => reach(member, String(position?.lineage))))
    cluster.learned(reached.flat(), source)
    return true
  }

  for (let pauseMs = firstPauseMs; !signal.aborted; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    for (const source of cluster.replicas) if (await learnFrom(source).catch(() => false)) break
    await sleep(pauseMs, signal)
  }
}
