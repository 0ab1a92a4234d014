// The steps of "The loop" in deploy/manual/integrate/sequencer.md, for one core.
import { create } from '@bufbuild/protobuf'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import type { Cluster } from './cluster.js'
import type { Core, Matcher, Sums } from './core.js'
import { Rejection } from './core.js'
import { messageOf, NotExecuted } from './errors.js'
import type {
  AcceptedTransition, CaughtUp, Deposit, FollowResponse, Receipt, Sealed, StreamMark, Transition,
} from './gen/index.js'
import {
  AttestRequestSchema, CoreMode, CoreService, LeadRequestSchema, LeaseState, TransitionSchema,
} from './gen/index.js'
import type { SequencerOptions, SequencerStatus } from './sequencer.js'
import { Tenure } from './tenure.js'
import { frozen } from './transport.js'
import { follow } from './watch.js'

type Options<C extends Core> = SequencerOptions<C> & { leaseMs: number, log: (line: string) => void }

function asMatcher(core: Core): Matcher {
  if ('match' in core && 'accountFor' in core) return core as Matcher
  throw new TypeError('checked mode needs a core with the methods match and accountFor')
}

/** The life of one core: from a snapshot to the first thing that makes its state doubtful. */
export class Run<C extends Core> {
  readonly core: C
  /** Resolves with the cause. */
  readonly ended: Promise<unknown>
  /** Whether the core has ever agreed with Holdfast's newest state. */
  agreed = false
  private readonly abort = new AbortController()
  private readonly signal: AbortSignal
  /** The core, in checked mode only. */
  private readonly matcher: Matcher | undefined
  private empty = true
  private mark: StreamMark | undefined
  /** The newest sequence in the core. A primary in checked mode is ahead of the stream. */
  private sequence = 0n
  private nextInbox = 0n
  private creditable: Deposit[] = []
  private lease: Tenure | undefined
  private primary = false
  private unattested: { headerHash: Uint8Array, checksums: Sums } | undefined
  private attesting = Promise.resolve()

  /** `sawLease` says whether this process has ever seen a lease that was held or had ended. */
  constructor(
    private readonly cluster: Cluster, private readonly options: Options<C>, stop: AbortSignal,
    private readonly exit: AbortSignal, public sawLease: boolean,
  ) {
    this.core = options.newCore()
    this.matcher = options.mode === CoreMode.CHECKED ? asMatcher(this.core) : undefined
    this.signal = AbortSignal.any([stop, this.abort.signal])
    this.ended = this.live()
  }

  get status(): SequencerStatus {
    const role = this.signal.aborted || !this.agreed ? 'loading' : this.primary ? 'primary' : 'standby'
    return { role, epoch: this.lease?.granted.lease?.epoch, sequence: this.sequence, checksums: this.core.checksums() }
  }

  /** In checked mode the core matches at once, so it is called in the order of the submissions. */
  submit(transition: Transition): Promise<Receipt> {
    if (!this.primary || !this.lease?.open) throw new NotExecuted('this sequencer is not the primary, or is overloaded')
    if (!this.matcher) {
      this.core.admit?.(transition)
      return this.lease.submit(transition)
    }
    this.sequence += BigInt(this.matcher.match(transition, this.sequence + 1n))
    return this.lease.submit(transition, { accepted: true, checksums: this.core.checksums() })
  }

  private get matches() { return this.primary && this.matcher !== undefined }

  /** Whether the core and a mark are both at the sequence at which the lease began. */
  private idleAt(mark: StreamMark | undefined): boolean {
    return this.sequence === mark?.sequence && this.sequence === this.lease?.granted.mark?.sequence
  }

  private async live(): Promise<unknown> {
    // A core without a ledger needs receipts to follow orders that Holdfast has matched first.
    const stream = follow(this.cluster, { withReceipts: !this.matcher }, { signal: this.signal, timeoutMs: Infinity })
    let cause: unknown
    try {
      for await (const response of stream) {
        await this.take(response)
        this.mark = response.mark ?? this.mark
      }
    } catch (error) {
      cause = error
    }
    this.abort.abort()
    await this.lease?.close(messageOf(cause))
    return cause
  }

  /** Calls that the loop cannot do without. They continue after `stop`, so that a lease is known and resigned. */
  private get untilExit() { return { signal: this.exit, timeoutMs: Infinity } }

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
      this.options.log(`the core rejects transition ${sequence}: ${error.message}`) // its attestation will differ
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
      const statement = this.unattested
      this.unattested = undefined
      if (!statement) return
      const request = frozen(AttestRequestSchema, { core: this.options.name, ...statement })
      await this.cluster.call(
        (replica, options) => createClient(CoreService, replica).attest(request, options), this.untilExit)
    }).catch((error: unknown) => { this.options.log(`attest batch ${batch}: ${messageOf(error)}`) })
    if (!checksums || this.equals(checksums)) return
    this.options.diverged?.(this.core, batch)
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
    if (!this.agreed) this.options.log(`standby at sequence ${this.sequence}`)
    this.agreed = true
    if (this.options.mode && state !== LeaseState.HELD && !released) await this.lead(epoch)
  }

  /** Never sets takeOver: of two sequencers that see a lease end, one wins, and the other stays the standby. */
  private async lead(expectedEpoch: bigint) {
    const { name: holder, mode, leaseMs, deadMansSwitch, graceMs = 0, refuseUsedIdsMs = 0 } = this.options
    const ms = (value: number) => BigInt(Math.ceil(value))
    const request = frozen(LeadRequestSchema, {
      expectedEpoch, holder, mode, deadMansSwitch, nonce: crypto.getRandomValues(new Uint8Array(16)),
      durationMs: ms(leaseMs), graceMs: ms(graceMs), refuseUsedIdsMs: ms(refuseUsedIdsMs),
    })
    try {
      const granted = await this.cluster.call(
        (replica, options) => createClient(CoreService, replica).lead(request, options), this.untilExit)
      this.lease = new Tenure(this.cluster, granted, this.exit)
      this.sawLease = true
    } catch (error) {
      if (!(error instanceof ConnectError) || error.code !== Code.FailedPrecondition) throw error
      this.options.log(`not leading: ${error.rawMessage}`)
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
    this.options.log(`primary in epoch ${lease?.epoch}, at sequence ${this.sequence}`)
    this.credit()
  }

  /** In checked mode the primary credits the deposits. The list may still have some that it has submitted. */
  private credit() {
    for (const deposit of this.creditable) {
      if (!this.primary || !this.matcher || !this.lease?.open || deposit.inbox !== this.nextInbox) continue
      const value = { ...deposit, account: this.matcher.accountFor(deposit) }
      this.nextInbox++
      this.submit(create(TransitionSchema, { kind: { case: 'deposit', value } }))
        .catch((error: unknown) => { this.options.log(`credit deposit ${deposit.inbox}: ${messageOf(error)}`) })
    }
  }

  private equals(theirs: Sums) {
    const { orders, funds = theirs.funds } = this.core.checksums()
    return orders === theirs.orders && funds === theirs.funds
  }
}
