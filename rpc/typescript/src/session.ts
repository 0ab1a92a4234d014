// A session: the identity under which the cluster executes each transition exactly once.
import type { MessageInitShape } from '@bufbuild/protobuf'
import type { Client } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import type { Cluster } from './cluster.js'
import { reasonOf, SessionLost } from './errors.js'
import type { Receipt, TransitionSchema } from './gen/index.js'
import { ReceiptStatus, SequencerService } from './gen/index.js'
import { checkKeys } from './shape.js'
import type { SubmitterOptions } from './submitter.js'
import { Submitter } from './submitter.js'
import { failover } from './transport.js'

/** A transition, or the fields of one that are not zero. */
export type TransitionInit = MessageInitShape<typeof TransitionSchema>

/** What a program keeps to resume its session. `next` is the number of the first transition without a receipt. */
export interface SessionState { id: bigint, next: bigint }

export interface SessionOptions {
  /** Rejects a client order id for this long after its use, at most a day, also in other sessions with this option. */
  refuseUsedIdsMs?: number
  /**
   * After a rollback has removed one of its transitions, a session is rejected until `acknowledgeRollback`. With false
   * it continues instead. With true, a cluster that is too old to stop it is refused.
   */
  stopOnRollback?: boolean
}

type Granted = Pick<SubmitterOptions, 'reference' | 'maxInFlight' | 'next' | 'used'>

export class Session {
  private readonly submitter: Submitter
  private readonly service: Client<typeof SequencerService>

  private constructor(cluster: Cluster, private readonly id: bigint, private readonly granted: Granted) {
    this.submitter = new Submitter(cluster, granted)
    this.service = createClient(SequencerService, failover(cluster))
  }

  /** @internal */
  static async open(cluster: Cluster, owner: string, options: SessionOptions): Promise<Session> {
    const request = { ...requested(options), owner, nonce: crypto.getRandomValues(new Uint8Array(16)) }
    const answer = await createClient(SequencerService, failover(cluster)).openSession(request)
    const { session, reference, maxInFlight } = answer
    return new Session(cluster, session, { reference, maxInFlight, next: 1n, used: 0n })
  }

  /** @internal */
  static async resume(cluster: Cluster, id: bigint, next: bigint, options: SessionOptions): Promise<Session> {
    const request = { ...requested(options), session: id, nextSequence: next }
    const answer = await createClient(SequencerService, failover(cluster)).resumeSession(request)
    const { reference, maxInFlight, nextSequence, acknowledged } = answer
    if (next > nextSequence) throw new SessionLost(ReceiptStatus.GAP)
    if (next && next <= acknowledged) throw new SessionLost(ReceiptStatus.ACKNOWLEDGED)
    return new Session(cluster, id, { reference, maxInFlight, next: next || nextSequence, used: nextSequence - 1n })
  }

  get state(): SessionState { return { id: this.id, next: this.submitter.resumeAt } }

  /**
   * Executes a transition once, and resolves with its receipt: accepted if `code` is 0, and rejected otherwise.
   * Transitions run in the order of the calls, so there is no need to wait for one before the next.
   *
   * It throws NotExecuted, UnknownOutcome or Reverted. If the cluster did not answer in time, pass `state` to
   * `resumeSession`, and submit the transitions of unknown outcome again, first and in the same order.
   */
  submit(transition: TransitionInit): Promise<Receipt> {
    return this.submitter.submit({ transition })
  }

  /** Lets a session continue that a rollback has stopped. Wait for the receipts of all its transitions first. */
  async acknowledgeRollback(rollback: bigint): Promise<void> {
    await this.service.acknowledgeReverted({ rollback, session: this.granted.reference })
  }

  /** Waits for all receipts, and closes the session. One that must be resumed, or is lost, stays as it is. */
  async close(): Promise<void> {
    await this.submitter.end(new Error('the session is closed'))
    if (!this.submitter.settled) return
    await this.service.closeSession({ session: this.granted.reference }).catch((error: unknown) => {
      if (reasonOf(error) !== 'NOT_FOUND') throw error // an earlier try has closed it, or it has expired
    })
  }
}

function requested({ refuseUsedIdsMs = 0, stopOnRollback, ...others }: SessionOptions) {
  checkKeys('SessionOptions', others, ['refuseUsedIdsMs', 'stopOnRollback'])
  return {
    refuseUsedIdsMs: BigInt(Math.ceil(refuseUsedIdsMs)), stopOnRollback: stopOnRollback ?? false,
    continueAfterRollback: stopOnRollback === false,
  }
}
