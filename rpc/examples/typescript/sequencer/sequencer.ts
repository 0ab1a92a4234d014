// The protocol's loop, for any Core: follow to the end, compare the checksums, lead. Whatever goes wrong, the loop
// discards the core and begins again with a snapshot.
import { create } from '@bufbuild/protobuf'
import type { Transport } from '@connectrpc/connect'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import { setTimeout as sleep } from 'node:timers/promises'
import { CoreMode, CoreService, LeaseState } from '@holdfast-rollup/client'
import type { AcceptedTransition, CaughtUp, FollowResponse, Sealed } from '@holdfast-rollup/client'
import { StreamService } from '@holdfast-rollup/client'
import type { Deposit, Receipt, StreamMark, Transition } from '@holdfast-rollup/client'
import { TransitionSchema } from '@holdfast-rollup/client'
import type { Cluster } from './cluster'
import type { Core, Sums } from './core'
import { Rejection } from './core'
import { Lease, NotExecuted } from './lease'

export interface Options {
  name: string
  /** Without a mode, the sequencer follows and attests, and never leads. */
  mode?: CoreMode
  leaseMs: number
  newCore: () => Core
  /** Gets the core before it is discarded because it differs from Holdfast at the end of a batch. */
  diverged: (core: Core, batch: bigint) => void
}

const timeoutMs = 5000

export class Sequencer {
  private run: Run | undefined

  constructor(private readonly cluster: Cluster, private readonly options: Options) {}

  /** Runs until `stop` is aborted, and then hands over. */
  async serve(stop: AbortSignal) {
    const exit = new AbortController() // ends the handover if the cluster does not answer; the lease then expires
    stop.addEventListener('abort', () => setTimeout(() => { exit.abort() }, this.options.leaseMs + timeoutMs).unref())
    for (let pauseMs = 0; !stop.aborted;) {
      this.run = new Run(this.cluster, this.options, stop, exit.signal, this.run?.sawLease ?? false)
      console.log(`discarding the core: ${await this.run.ended}`)
      pauseMs = this.run.agreed ? 0 : Math.min(2 * pauseMs + 100, 5000)
      await sleep(pauseMs, undefined, { signal: stop }).catch(() => undefined)
    }
  }

  /** Resolves with Holdfast's receipt. Throws a Rejection, NotExecuted, or another error if the outcome is unknown. */
  async submit(transition: Transition): Promise<Receipt> {
    if (!this.run) throw new NotExecuted('this sequencer has not started')
    return this.run.submit(transition)
  }

  get status() { return this.run?.status }

  dump() { return this.run?.core.dump() }
}

/** The life of one core: from a snapshot to the first thing that makes its state doubtful. */
class Run {
  readonly core: Core
  /** Resolves with the reason. */
  readonly ended: Promise<string>
  /** Whether the core has ever agreed with Holdfast's newest state. */
  agreed = false
  private readonly abort = new AbortController()
  private readonly signal: AbortSignal
  private empty = true
  private mark: StreamMark | undefined
  /** The newest sequence in the core. A primary in checked mode is ahead of the stream. */
  private sequence = 0n
  private nextInbox = 0n
  private creditable: Deposit[] = []
  private lease: Lease | undefined
  private primary = false
  private unattested: { headerHash: Uint8Array, checksums: Sums } | undefined
  private attesting = Promise.resolve()

  /** `sawLease` says whether this process has ever seen a lease that was held or had ended. */
  constructor(
    private readonly cluster: Cluster, private readonly options: Options, stop: AbortSignal,
    private readonly exit: AbortSignal, public sawLease: boolean,
  ) {
    this.core = options.newCore()
    this.signal = AbortSignal.any([stop, this.abort.signal])
    this.ended = this.live()
  }

  get status() {
    const role = this.signal.aborted || !this.agreed ? 'loading' : this.primary ? 'primary' : 'standby'
    return { role, epoch: this.lease?.granted.lease?.epoch, sequence: this.sequence, checksums: this.core.checksums() }
  }

  /** In checked mode the core matches at once, so it is called in the order of the submissions. */
  submit(transition: Transition): Promise<Receipt> {
    if (!this.primary || !this.lease?.open) throw new NotExecuted('this sequencer is not the primary, or is overloaded')
    if (!this.matches) {
      this.core.admit(transition)
      return this.lease.submit(transition)
    }
    this.sequence += BigInt(this.core.match(transition, this.sequence + 1n))
    return this.lease.submit(transition, { accepted: true, checksums: this.core.checksums() })
  }

  private get matches() { return this.primary && this.options.mode === CoreMode.CHECKED }

  /** Whether the core and a mark are both at the sequence at which the lease began. */
  private idleAt(mark: StreamMark | undefined): boolean {
    return this.sequence === mark?.sequence && this.sequence === this.lease?.granted.mark?.sequence
  }

  private async live(): Promise<string> {
    const reason = await this.cluster.call(this.signal, replica => this.follow(replica))
      .catch((error: unknown) => error)
    this.abort.abort()
    await this.lease?.close(String(reason))
    return reason instanceof Error ? reason.message : String(reason)
  }

  /** Reads the stream of one replica. After an error of the stream, the next replica resumes at the mark. */
  private async follow(replica: Transport): Promise<never> {
    // A core without a ledger needs receipts to follow orders that Holdfast has matched first.
    const request = { after: this.mark, withReceipts: this.options.mode !== CoreMode.CHECKED }
    for await (const response of createClient(StreamService, replica).follow(request, { signal: this.signal })) {
      await this.take(response)
      this.mark = response.mark ?? this.mark
    }
    throw new ConnectError('the stream has ended', Code.Unavailable)
  }

  private async take({ item, mark }: FollowResponse) {
    switch (item.case) {
      case 'records':
        if (item.value.first && !this.empty) throw new Error('a new snapshot begins')
        this.empty = false
        this.core.load(item.value)
        if (item.value.more) break
        this.sequence = mark?.sequence ?? 0n
        this.nextInbox = item.value.nextInbox
        if (item.value.sealed?.batch) await this.sealed(item.value.sealed)
        break
      // A primary that matches has executed its own transitions, and any other one ends its lease.
      case 'transitions': for (const accepted of item.value.accepted) if (!this.matches) this.apply(accepted); break
      // Its claims attest the batches. Until the first one, it attests the transitions from before its lease itself.
      case 'sealed': if (!this.matches || this.idleAt(mark)) await this.sealed(item.value); break
      case 'rolledBack': throw new Error(`rollback to sequence ${item.value.toSequence}: ${item.value.reason}`)
      case 'creditable': this.creditable = item.value.deposits; this.credit(); break
      case 'caughtUp': await this.caughtUp(item.value); break
      default: // a kind of a later release
    }
  }

  private apply({ transition, sequence, receipt }: AcceptedTransition) {
    try {
      if (transition) this.core.follow(transition, sequence, receipt)
    } catch (error) {
      if (!(error instanceof Rejection)) throw error
      console.error(`the core rejects transition ${sequence}: ${error.message}`) // the batch's attestation will differ
    }
    const value = transition?.kind.value
    if (value && 'inbox' in value) this.nextInbox = value.inbox + 1n // a deposit, a returnDeposit or an inboxExit
    this.sequence = sequence
    this.beginTrading()
  }

  /**
   * Attests in the background, and skips batches if Attest is slower than the stream. A difference is reported before
   * the reload.
   */
  private async sealed({ batch, headerHash, checksums }: Sealed) {
    this.unattested = { headerHash, checksums: this.core.checksums() }
    this.attesting = this.attesting.then(async () => {
      const statement = this.unattested, { exit: signal } = this
      this.unattested = undefined
      if (!statement) return
      await this.cluster.call(signal, replica =>
        createClient(CoreService, replica).attest({ core: this.options.name, ...statement }, { signal, timeoutMs }))
    }).catch((error: unknown) => { console.error(`attest batch ${batch}: ${String(error)}`) })
    if (!checksums || this.equals(checksums)) return
    this.options.diverged(this.core, batch)
    await this.attesting
    throw new Error(`it differs from Holdfast after batch ${batch}`)
  }

  private async caughtUp({ checksums, lease }: CaughtUp) {
    const { epoch = 0n, state, endDetail } = lease ?? {}, own = this.lease?.granted.lease?.epoch
    const released = state === LeaseState.FREE && this.sawLease && epoch > 0n // an operator wants no lease for now
    this.sawLease ||= state !== LeaseState.FREE
    if (own) {
      // A replica that lags may still show an earlier lease.
      if (epoch > own) throw new Error(`${lease?.holder} has taken the lease`)
      if (epoch === own && state !== LeaseState.HELD) throw new Error(`the lease has ended: ${endDetail}`)
      return
    }
    if (!checksums || !this.equals(checksums)) return // the next seal reports it
    if (!this.agreed) console.log(`standby at sequence ${this.sequence}`)
    this.agreed = true
    if (this.options.mode && state !== LeaseState.HELD && !released) await this.lead(epoch)
  }

  /** Never sets takeOver: of two sequencers that see a lease end, one wins, and the other stays the standby. */
  private async lead(expectedEpoch: bigint) {
    const { name: holder, mode, leaseMs } = this.options, { exit: signal } = this
    const nonce = crypto.getRandomValues(new Uint8Array(16))
    const request = { expectedEpoch, holder, mode, durationMs: BigInt(leaseMs), nonce }
    try {
      const granted = await this.cluster.call(signal, replica =>
        createClient(CoreService, replica).lead(request, { signal, timeoutMs }))
      this.lease = new Lease(this.cluster, granted, signal)
      this.sawLease = true
    } catch (error) {
      if (!(error instanceof ConnectError) || error.code !== Code.FailedPrecondition) throw error
      console.log(`not leading: ${error.rawMessage}`)
      return
    }
    void this.lease.ended.then(reason => { this.abort.abort(new Error(reason)) })
    this.beginTrading()
  }

  /** Trading begins when the core has reached the state in which the lease began, and agrees with it. */
  private beginTrading() {
    const { mark, checksums, lease } = this.lease?.granted ?? {}
    if (this.primary || !mark || !checksums) return
    if (mark.rollbacks !== this.mark?.rollbacks || mark.sequence < this.sequence) {
      throw new Error('the lease began in another history')
    }
    if (mark.sequence > this.sequence) return
    if (!this.equals(checksums)) throw new Error('it differs from the state in which the lease began')
    this.primary = true
    console.log(`primary in epoch ${lease?.epoch}, at sequence ${this.sequence}`)
    this.credit()
  }

  /** In checked mode the primary credits the deposits. The list may still have some that it has submitted. */
  private credit() {
    for (const deposit of this.creditable) {
      if (!this.matches || !this.lease?.open || deposit.inbox !== this.nextInbox) continue
      const value = { ...deposit, account: this.core.accountFor(deposit) }
      this.nextInbox++
      this.submit(create(TransitionSchema, { kind: { case: 'deposit', value } }))
        .catch((error: unknown) => { console.error(`credit deposit ${deposit.inbox}: ${String(error)}`) })
    }
  }

  private equals(theirs: Sums) {
    const { orders, funds = theirs.funds } = this.core.checksums()
    return orders === theirs.orders && funds === theirs.funds
  }
}
