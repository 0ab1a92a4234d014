// One lease, from Lead to its end: submits in order, renews when idle, and resigns.
import { createClient } from '@connectrpc/connect'
import type { CallOptions, Cluster } from './cluster.js'
import { sleep } from './sleep.js'
import type { Sums } from './core.js'
import { messageOf, Reverted, UnknownOutcome } from './errors.js'
import type { CreditResponse, LeadResponse, Receipt, Transition } from './gen/index.js'
import { CoreService, HolderService } from './gen/index.js'
import { Submitter } from './submitter.js'

type Claim = { accepted: true, checksums: Sums } | { rejection: number }

const claimDiffers = 34

const aborted = (signal: AbortSignal) => new Promise(resolve => {
  if (signal.aborted) resolve(undefined)
  signal.addEventListener('abort', resolve)
})

export class Tenure {
  /** Resolves with the reason once the lease has ended, and every submission has its answer. */
  readonly ended: Promise<string>
  private readonly closing = new AbortController()
  private readonly submitter: Submitter
  private readonly options: CallOptions
  private readonly durationMs: number
  private renewedAt = performance.now()

  /** `exit` makes it give up without the cluster's answers. `probe` calls the core. */
  constructor(
    private readonly cluster: Cluster, readonly granted: LeadResponse, exit: AbortSignal,
    private readonly probe: () => unknown,
  ) {
    this.durationMs = Number(granted.lease?.durationMs)
    // A replica that hangs must not use up the whole lease.
    const tryTimeoutMs = Math.min(Math.max(this.durationMs / 2, 500), cluster.tryTimeoutMs)
    this.options = { signal: exit, timeoutMs: Infinity, tryTimeoutMs }
    const { session: reference, maxInFlight } = granted, leaseEnd = this.closing.signal
    this.submitter = new Submitter(cluster, { ...this.options, reference, maxInFlight, next: 1n, used: 0n, leaseEnd })
    this.ended = this.hold()
  }

  /** Whether it takes another submission. Ask before the core matches. */
  get open(): boolean { return !this.closing.signal.aborted && !this.submitter.full }

  async submit(transition: Transition, claim?: Claim): Promise<Receipt> {
    try {
      const receipt = await this.submitter.submit({ transition, claim })
      this.renewedAt = performance.now()
      if (receipt.code === claimDiffers) this.closing.abort('Holdfast disputes a claim')
      return receipt
    } catch (error) {
      const mayDiffer = error instanceof UnknownOutcome || error instanceof Reverted
      // With such a claim, the core has executed what Holdfast has not.
      if ((claim && 'accepted' in claim) || this.submitter.ended || mayDiffer) this.closing.abort(messageOf(error))
      throw error
    }
  }

  /** Waits for all receipts, or for the signal. */
  async drained(signal: AbortSignal) {
    const wait = this.cluster.scope(signal)
    await Promise.race([this.submitter.drained(), aborted(wait.signal)])
    wait.end()
  }

  /** Waits for all receipts, and has the cluster consume an entry of the L1 queue. Submit nothing meanwhile. */
  async force(inbox: bigint, signal: AbortSignal): Promise<CreditResponse> {
    const request = { session: this.granted.session, inbox }
    await this.drained(signal)
    return this.cluster.call(
      (replica, options) => createClient(HolderService, replica).credit(request, options), { ...this.options, signal })
  }

  /** Gets the answers to the submissions so far, and resigns. */
  close(reason: string): Promise<string> {
    this.closing.abort(reason)
    return this.ended
  }

  /** Each receipt shows that the lease was renewed. If none comes for a quarter of the lease, this renews it. */
  private async hold(): Promise<string> {
    const { signal } = this.closing
    while (!signal.aborted) {
      const dueMs = this.renewedAt + this.durationMs / 4 - performance.now()
      if (dueMs > 0) await sleep(dueMs, signal)
      else await this.renew().catch((error: unknown) => { this.closing.abort(messageOf(error)) })
    }
    const reason = String(signal.reason)
    await this.submitter.end(new Error('the lease has ended'))
    return this.call('resign').then(() => reason, (error: unknown) => `${reason}; resign: ${messageOf(error)}`)
  }

  /** Renews only while the core answers. A core that hangs blocks the event loop here, so the lease expires. */
  private async renew() {
    this.probe()
    await this.call('renew')
  }

  private async call(method: 'renew' | 'resign') {
    const request = { session: this.granted.session }
    await this.cluster.call<unknown>(
      (replica, options) => createClient(CoreService, replica)[method](request, options), this.options)
    this.renewedAt = performance.now()
  }
}
