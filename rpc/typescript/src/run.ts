// The steps of "The loop" in deploy/manual/integrate/sequencer.md, for one core.
import { create } from '@bufbuild/protobuf'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import type { Cluster } from './cluster.js'
import type { Core, Matcher, Sums } from './core.js'
import { Rejection } from './core.js'
import { messageOf, NotExecuted, reasonOf } from './errors.js'
import { readFates } from './fates.js'
import type {
  AcceptedTransition, CaughtUp, Creditable, CreditResponse, FollowResponse, Receipt, Sealed, StreamMark, Transition,
  UsedId,
} from './gen/index.js'
import {
  AttestRequestSchema, CoreMode, CoreService, HolderService, LeadRequestSchema, LeaseState, RollbackStage, TransitionSchema,
} from './gen/index.js'
import { Gate } from './policy.js'
import type { SequencerOptions, SequencerStatus } from './sequencer.js'
import { Tenure } from './tenure.js'
import { frozen } from './transport.js'
import { refusals } from './version.js'
import { follow } from './watch.js'

type Options<C extends Core> = SequencerOptions<C> & { leaseMs: number, log: (line: string) => void }

/** What outlives a run. */
interface Past {
  /** Whether this process has ever seen a lease that was held or had ended. */
  sawLease: boolean
  hasLed: boolean
  /** The oldest rollback that the program does not know as final; 0 before the first lease. */
  nextFate: bigint
}

/** The protocol of the lease. A leader of 0.5.0 grants the first one while its minimum version is below 4. */
const protocol = 2

/** How long a core that differs follows the stream after its run, for a seal to report that at. */
const sealWaitMs = 10_000

const ms = (value = 0) => BigInt(Math.ceil(value))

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
  private creditable: Creditable | undefined
  private readonly gate: Gate
  /** The sequence at which the lease began, or the last pause ended. No claim covers that state. */
  private unclaimed: bigint | undefined
  /** Set while the primary does not match, because Holdfast consumes an entry of the L1 queue. */
  private pause: { waiting: (() => void)[], consumed?: CreditResponse } | undefined
  private lease: Tenure | undefined
  private primary = false
  /** The core has differed within a batch, and has not reached its seal. */
  private differs = false
  private unattested: { headerHash: Uint8Array, checksums: Sums } | undefined
  private attesting = Promise.resolve()

  constructor(
    private readonly cluster: Cluster, private readonly options: Options<C>, private readonly stop: AbortSignal,
    private readonly exit: AbortSignal, private readonly past: Past,
  ) {
    this.core = options.newCore()
    this.matcher = options.mode === CoreMode.CHECKED ? asMatcher(this.core) : undefined
    this.gate = new Gate(ms(options.refuseUsedIdsMs))
    this.signal = AbortSignal.any([stop, this.abort.signal])
    this.ended = this.live()
  }

  get status(): SequencerStatus {
    const role = this.signal.aborted || !this.agreed ? 'loading' : this.primary ? 'primary' : 'standby'
    return { role, epoch: this.lease?.granted.lease?.epoch, sequence: this.sequence, checksums: this.core.checksums() }
  }

  /** In checked mode the core matches in the order of the calls. */
  async submit(transition: Transition): Promise<Receipt> {
    const { lease, matcher, pause } = this
    if (!this.primary || !lease?.open || (pause && pause.waiting.length >= lease.granted.maxInFlight)) {
      throw new NotExecuted('this sequencer is not the primary, or is overloaded')
    }
    if (pause) return new Promise(resolve => pause.waiting.push(() => { resolve(this.submit(transition)) }))
    if (matcher) return this.match(matcher, lease, transition)
    this.core.admit?.(transition)
    return lease.submit(transition)
  }

  /** Throws the core's Rejection at once. */
  private match(matcher: Matcher, lease: Tenure, transition: Transition): Promise<Receipt> {
    const gate = this.gated ? this.gate : undefined, rejection = gate?.rejection(transition)
    if (rejection) return lease.submit(transition, { rejection })
    this.sequence += BigInt(matcher.match(transition, this.sequence + 1n))
    gate?.accepted(transition)
    return lease.submit(transition, { accepted: true, checksums: this.core.checksums() }).then(receipt => {
      gate?.answered(transition, receipt)
      return receipt
    })
  }

  private get withReceipts() { return this.options.withReceipts ?? !this.matcher }

  private get matches() { return this.primary && this.matcher !== undefined }

  /** Whether the holder applies the policy, and serves the whole L1 queue. */
  private get gated() { return this.matcher !== undefined && (this.lease?.granted.lease?.protocol ?? 0) >= protocol }

  /** Whether the core and a mark are both at the sequence that no claim covers. */
  private idleAt(mark: StreamMark | undefined): boolean {
    return this.sequence === mark?.sequence && this.sequence === this.unclaimed
  }

  private async live(): Promise<unknown> {
    const stream = follow(this.cluster, { withReceipts: this.withReceipts }, { signal: this.signal, timeoutMs: Infinity })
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
    const closed = this.lease?.close(messageOf(cause))
    this.unpause() // the waiting calls find the lease closed
    await closed
    if (this.differs) await this.attesting
    if (this.differs) await this.reportAtSeal().catch((error: unknown) => { this.options.log(messageOf(error)) })
    return cause
  }

  /**
   * Follows to the end of the batch in which the core has differed, and attests it. The cluster might never hear of the
   * difference otherwise, because a new core agrees again.
   */
  private async reportAtSeal() {
    const request = { after: this.mark, withReceipts: this.withReceipts }
    const signal = AbortSignal.any([this.stop, AbortSignal.timeout(sealWaitMs)])
    for await (const { item, mark } of follow(this.cluster, request, { signal, timeoutMs: Infinity })) {
      if (item.case === 'rolledBack' || item.case === 'records') return
      if (item.case === 'sealed' && mark?.sequence === this.sequence) return this.sealed(item.value)
      if (item.case !== 'transitions') continue
      for (const accepted of item.value.accepted) if (accepted.sequence > this.sequence) this.apply(accepted)
    }
  }

  /** Calls that the loop cannot do without. They continue after `stop`, so that a lease is known and resigned. */
  private get untilExit() { return { signal: this.exit, timeoutMs: Infinity } }

  private async take({ item, mark }: FollowResponse) {
    switch (item.case) {
      case 'records':
        if (item.value.first && !this.empty) throw new Error('a new snapshot begins')
        this.empty = false
        this.core.load(item.value)
        this.gate.load(item.value)
        if (item.value.more) break
        this.sequence = mark?.sequence ?? 0n
        this.nextInbox = item.value.nextInbox
        if (item.value.sealed?.batch) await this.sealed(item.value.sealed)
        break
      case 'transitions': await this.transitions(item.value.accepted); break
      // The claims of a primary that matches attest the batches. It attests the transitions without one itself.
      case 'sealed': if (!this.matches || this.idleAt(mark)) await this.sealed(item.value); break
      case 'rolledBack': throw new Error(`rollback to sequence ${item.value.toSequence}: ${item.value.reason}`)
      case 'creditable': this.creditable = item.value; await this.serveInbox(); break
      case 'policy': this.gate.replace(item.value); break
      case 'caughtUp': await this.caughtUp(item.value, mark); break
      default: // a kind of a later release
    }
  }

  /** A primary that matches has executed its own transitions. Outside a pause, any other one ends its lease. */
  private async transitions(all: AcceptedTransition[]) {
    for (const accepted of all) {
      const consumed = this.pause?.consumed
      const own = this.matches && !(consumed && accepted.sequence > consumed.afterSequence)
      if (accepted.transition) this.gate.streamed(accepted.transition, own)
      if (own) continue
      this.apply(accepted)
      if (consumed ? this.resume(consumed) : this.beginTrading()) await this.serveInbox()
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
  }

  /**
   * Attests in the background, and skips batches if Attest is slower than the stream. A difference is reported before
   * the reload.
   */
  private async sealed({ batch, headerHash, checksums }: Sealed) {
    this.differs = false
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

  private async caughtUp({ checksums, lease }: CaughtUp, mark: StreamMark | undefined) {
    const { epoch = 0n, state, endDetail } = lease ?? {}, own = this.lease?.granted.lease?.epoch
    this.past.sawLease ||= state !== LeaseState.FREE
    const agrees = this.matches || this.agreesWith(checksums, mark)
    if (own) {
      // A replica that lags may still show an earlier lease.
      if (epoch > own) throw new Error(`${lease?.holder} has taken the lease`)
      if (epoch === own && state !== LeaseState.HELD) throw new Error(`the lease has ended: ${endDetail}`)
      await this.serveInbox()
      return
    }
    if (!agrees) return // the seal ends the run
    if (!this.agreed) this.options.log(`standby at sequence ${this.sequence}`)
    this.agreed = true
    if (this.options.mode && this.mayLead(state, epoch)) await this.lead(epoch)
  }

  private get takeOver() { return !this.past.hasLed && (this.options.takeOver ?? false) }

  private mayLead(state: LeaseState | undefined, epoch: bigint): boolean {
    if (this.takeOver) return true
    if (state !== LeaseState.FREE) return state !== LeaseState.HELD
    // At epoch 0 no operator has released it: the history is new, or was recovered without its lease.
    return !this.options.standby && (!this.past.sawLease || epoch === 0n)
  }

  /** Of two sequencers that see a lease end, one wins, and the other stays the standby. */
  private async lead(expectedEpoch: bigint) {
    const { name: holder, mode, leaseMs, deadMansSwitch, graceMs } = this.options
    const request = frozen(LeadRequestSchema, {
      expectedEpoch, holder, mode, protocol, deadMansSwitch, nonce: crypto.getRandomValues(new Uint8Array(16)),
      takeOver: this.takeOver, durationMs: ms(leaseMs), graceMs: ms(graceMs), refuseUsedIdsMs: this.gate.refuseMs,
    })
    try {
      const granted = await this.cluster.call(
        (replica, options) => createClient(CoreService, replica).lead(request, options), this.untilExit)
      this.lease = new Tenure(this.cluster, granted, this.exit, () => this.core.checksums())
      this.past.sawLease = this.past.hasLed = true
    } catch (error) {
      if (!(error instanceof ConnectError) || error.code !== Code.FailedPrecondition) throw error
      this.options.log(`not leading: ${error.rawMessage}`)
      return
    }
    void this.lease.ended.then(reason => { this.abort.abort(new Error(reason)) })
    if (this.gated && this.gate.refuseMs) await this.listUsedIds()
    await this.tellFates(this.lease.granted.mark?.rollbacks ?? 0n)
    if (this.beginTrading()) await this.serveInbox()
  }

  /**
   * Tells the program about the rollbacks that are not final for it, and at its first lease only about the newest. An
   * undecided rollback ends the lease when it is settled, so the program hears of it again before it trades.
   */
  private async tellFates(rollbacks: bigint) {
    const { past, options: { rolledBack } } = this
    if (!rolledBack) return
    // A recovery may forget rollbacks.
    if (!past.nextFate || past.nextFate > rollbacks + 1n) past.nextFate = rollbacks || 1n
    for (let number = past.nextFate; number <= rollbacks; number++) {
      const fates = await readFates(this.cluster, number, { signal: this.signal, timeoutMs: Infinity })
        .catch((error: unknown) => {
          const refused = error instanceof ConnectError && refusals.includes(error.code) // below minimum version 6
          if (!refused && reasonOf(error) !== 'VERSION_RELEASED') throw error
          return undefined
        })
      if (fates) rolledBack(fates)
      if (number === past.nextFate && (!fates || fates.stage === RollbackStage.FINAL)) past.nextFate++
    }
  }

  private async listUsedIds() {
    for (let after: UsedId | undefined, more = true; more;) {
      const request = { after }, page = await this.cluster.call(
        (replica, options) => createClient(HolderService, replica).listUsedIds(request, options),
        { signal: this.signal, timeoutMs: Infinity })
      this.gate.list(page.ids)
      after = page.ids.at(-1)
      more = page.more
    }
  }

  /** Trading begins when the core has reached the state in which the lease began, and agrees with it. */
  private beginTrading(): boolean {
    const { mark, checksums, lease } = this.lease?.granted ?? {}
    if (this.primary || !mark || !checksums) return false
    if (mark.rollbacks !== this.mark?.rollbacks || mark.sequence < this.sequence) {
      throw new Error('the lease began in another history')
    }
    if (mark.sequence > this.sequence) return false
    if (!this.agreesWith(checksums, mark)) throw new Error('it differs from the state in which the lease began')
    this.primary = true
    this.unclaimed = this.sequence
    this.options.log(`primary in epoch ${lease?.epoch}, at sequence ${this.sequence}`)
    return true
  }

  /**
   * In checked mode the primary decides where each entry of the L1 queue falls between its orders. It submits a deposit
   * like an order; the list may still have some that it has submitted. What an exit request or a returned deposit does
   * is Holdfast's to say, so for those it pauses, has the cluster consume the entry, and follows the result.
   */
  private async serveInbox() {
    const { matcher, lease, creditable } = this
    if (!this.primary || !matcher || !lease || !creditable || this.pause) return
    for (const deposit of creditable.deposits) {
      if (deposit.inbox !== this.nextInbox) continue
      if (!lease.open) { // traders must not keep the window full until the deposit counts as ignored
        this.pause ??= { waiting: [] }
        await lease.drained(this.signal)
      }
      if (!lease.open) break
      const value = { ...deposit, account: matcher.accountFor(deposit) }
      this.nextInbox++
      this.match(matcher, lease, create(TransitionSchema, { kind: { case: 'deposit', value } }))
        .catch((error: unknown) => { this.options.log(`credit deposit ${deposit.inbox}: ${messageOf(error)}`) })
    }
    if (!this.gated || creditable.forcedInbox !== this.nextInbox) {
      this.unpause()
      return
    }
    this.pause ??= { waiting: [] }
    this.pause.consumed = await lease.force(this.nextInbox, this.signal)
    this.resume(this.pause.consumed) // if nothing was consumed, as during a halt; the next caughtUp tries again
  }

  /** Ends the pause if the core has followed what Holdfast has consumed. */
  private resume({ mark, afterSequence, checksums }: CreditResponse): boolean {
    if (mark?.sequence !== afterSequence && mark?.sequence !== this.sequence) return false
    if (!this.agreesWith(checksums, mark)) throw new Error('it differs after an entry of the L1 queue')
    this.unclaimed = this.sequence
    this.unpause()
    return true
  }

  private unpause() {
    const waiting = this.pause?.waiting ?? []
    this.pause = undefined
    for (const submit of waiting) submit()
  }

  /**
   * Compares the core with a state within a batch. It tells the cluster of a difference at once, which seals the batch.
   * Until the usual seal, a restart or a later transition could hide the difference.
   */
  private agreesWith(theirs: Sums | undefined, differsAt: StreamMark | undefined): boolean {
    const agrees = theirs !== undefined && this.equals(theirs)
    if (agrees || this.differs) return agrees
    this.differs = true
    const checksums = this.core.checksums()
    const request = frozen(AttestRequestSchema, { core: this.options.name, differsAt, checksums })
    this.attesting = this.attesting.then(async () => {
      await this.cluster.call(
        (replica, options) => createClient(CoreService, replica).attest(request, options),
        { signal: this.exit, timeoutMs: sealWaitMs })
    }).catch((error: unknown) => {
      this.options.log(`the core differs, and reports that at the next seal: ${messageOf(error)}`)
    })
    return false
  }

  private equals(theirs: Sums) {
    const { orders, funds = theirs.funds } = this.core.checksums()
    return orders === theirs.orders && funds === theirs.funds
  }
}
