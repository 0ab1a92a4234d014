import type { DescService } from '@bufbuild/protobuf'
import type { Client as ServiceClient } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import type { Book } from './book.js'
import type { CallOptions, Cluster } from './cluster.js'
import type { Fates } from './fates.js'
import { readFates } from './fates.js'
import type * as pb from './gen/index.js'
import { Head, VerifyService } from './gen/index.js'
import type { SessionOptions } from './session.js'
import { Session } from './session.js'
import { failover } from './transport.js'
import type { L1, Prover, VerifiedBalance, VerifiedRange } from './verify/index.js'
import { anchorOf, Refuted, verifyBalance, verifyRange } from './verify/index.js'
import type { FillsRequest, HeadsRequest, HistoryRequest, RevertedRequest, Watch, WatchOptions } from './watch.js'
import { follow, watchBook, watchFills, watchHeads, watchReverted } from './watch.js'

/** The client of a cluster. `connect` of the entries `/node` and `/browser` makes one. It connects at its first use. */
export class Client {
  /** @internal */
  readonly cluster: Cluster

  /** @internal */
  constructor(cluster: Cluster) { this.cluster = cluster }

  /**
   * The methods of a generated service, such as `StateService`. A call fails over to other replicas. A write that is
   * not safe to repeat throws UnknownOutcome if its answer is lost. Streams are not resumed: use the watches.
   */
  service<S extends DescService>(service: S): ServiceClient<S> {
    return createClient(service, failover(this.cluster))
  }

  /** The addresses that the client has learned in addition to its endpoints, with the option `learnMembers`. */
  get members(): string[] { return this.cluster.members.map(({ endpoint }) => endpoint) }

  /** Opens a session. The owner is a name for people and logs. */
  openSession(owner: string, options: SessionOptions = {}): Promise<Session> {
    return Session.open(this.cluster, owner, options)
  }

  /** Takes a session over, and fences its previous user. Without `next` it continues at the cluster's next number. */
  resumeSession({ id, next = 0n }: { id: bigint, next?: bigint }, options: SessionOptions = {}): Promise<Session> {
    return Session.resume(this.cluster, id, next, options)
  }

  /** Yields a market's book, and then again after each change. It throws if the copy's checksum is wrong. */
  watchBook({ market }: { market: number }, options: WatchOptions = {}): Watch<Book> {
    return watchBook(this.cluster, market, options)
  }

  /**
   * Yields the fills of an account, or of all. A message with `rollback` voids the fills of the batches after its
   * `toBatch`. One with neither only has a mark; without `after`, the first message is such a one.
   */
  watchFills(request: FillsRequest = {}, options: WatchOptions = {}): Watch<pb.WatchFillsResponse> {
    return watchFills(this.cluster, request, options)
  }

  /** Yields the heads of all layers, and then each change. */
  watchHeads(request: HeadsRequest = {}, options: WatchOptions = {}): Watch<pb.WatchHeadsResponse> {
    return watchHeads(this.cluster, request, options)
  }

  /** Yields each rollback, and the submissions and transitions that it removed. */
  watchReverted(request: RevertedRequest = {}, options: WatchOptions = {}): Watch<pb.WatchRevertedResponse> {
    return watchReverted(this.cluster, request, options)
  }

  /** Returns what became of a rollback's transitions, by default the newest one's. It needs minimum version 6. */
  fates(rollback = 0n, options: CallOptions = {}): Promise<Fates> { return readFates(this.cluster, rollback, options) }

  /** Yields a snapshot, and then the whole history. An interrupted snapshot begins again, with `first` set. */
  follow(request: HistoryRequest = {}, options: WatchOptions = {}): Watch<pb.FollowResponse> {
    return follow(this.cluster, request, options)
  }

  /** Returns a balance after a final batch, and trusts only `l1`. It throws Refuted if the replica's proof is wrong. */
  verifyBalance(l1: L1, account: bigint, asset: number): Promise<VerifiedBalance> {
    const prove: Prover = async keys => {
      const request = { head: Head.FINALIZED, keys: keys.map(value => ({ record: { case: 'raw' as const, value } })) }
      const { header, proof } = await this.service(VerifyService).prove(request)
      return { header, proof: proof?.encoding ?? new Uint8Array() }
    }
    return verifyBalance(prove, l1, account, asset)
  }

  /**
   * Returns all records with `from` <= key < `to` after a final batch, by default the newest one, and trusts only `l1`.
   * With an empty `to` the range has no end. It throws Refuted if the replica's proof is wrong.
   */
  async proveRange(l1: L1, from: Uint8Array, to: Uint8Array, batch = 0n): Promise<VerifiedRange> {
    const request = { batch, head: batch ? Head.UNSPECIFIED : Head.FINALIZED, range: { from, to } }
    const { header, proof } = await this.service(VerifyService).prove(request), anchor = await anchorOf(l1, header)
    if (batch && anchor.batch !== batch) throw new Refuted(`the proof is of batch ${anchor.batch}, not of ${batch}`)
    return { anchor, records: verifyRange(anchor.root, from, to, proof?.encoding ?? new Uint8Array()) }
  }

  /** Ends all calls, watches and connections. */
  close(): void { this.cluster.close() }
}
