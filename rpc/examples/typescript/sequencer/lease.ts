// One lease, from Lead to its end: submits in order, renews when idle, and resigns.
import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import { createAsyncIterable } from '@connectrpc/connect/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import type { LeadResponse } from '@holdfast-rollup/client'
import { CoreService } from '@holdfast-rollup/client'
import { SequencerService } from '@holdfast-rollup/client'
import type { Receipt, Transition } from '@holdfast-rollup/client'
import { ReceiptStatus } from '@holdfast-rollup/client'
import type { Cluster } from './cluster'
import type { Sums } from './core'

/** The transition is not part of the history, so the caller may give it to the next primary. */
export class NotExecuted extends Error {}

interface Claim { accepted: boolean, checksums: Sums }
interface Pending {
  submission: { sequence: bigint, transition: Transition, claim?: Claim }
  resolve: (receipt: Receipt) => void
  reject: (error: Error) => void
}

const maxGroup = 2048, claimDiffers = 34

/** After these statuses a submission's number is still free. */
const sendAgain = [ReceiptStatus.HALTED, ReceiptStatus.WINDOW_FULL, ReceiptStatus.GAP]

export class Lease {
  /** Resolves with the reason once the lease has ended, and every submission has its answer. */
  readonly ended: Promise<string>
  private readonly queue: Pending[] = []
  private readonly durationMs: number
  private sequence = 0n
  private closing: string | undefined
  private idle = new AbortController()

  /** `exit` makes it give up without the cluster's answers. */
  constructor(private readonly cluster: Cluster, readonly granted: LeadResponse, private readonly exit: AbortSignal) {
    this.durationMs = Number(granted.lease?.durationMs)
    this.ended = this.hold()
  }

  /** Whether it takes another submission. Ask before the core matches. */
  get open() { return !this.closing && this.queue.length < this.granted.maxInFlight }

  submit(transition: Transition, claim?: Claim): Promise<Receipt> {
    this.idle.abort()
    return new Promise((resolve, reject) => {
      this.queue.push({ submission: { sequence: ++this.sequence, transition, claim }, resolve, reject })
    })
  }

  /** Gets the answers to the submissions so far, and resigns. */
  close(reason: string): Promise<string> {
    this.closing ??= reason
    this.idle.abort()
    return this.ended
  }

  private async hold(): Promise<string> {
    let unanswered: Error = new NotExecuted('the lease has ended')
    try {
      for (;;) {
        if (this.queue.length && await this.send()) continue
        if (this.closing) break
        await this.wait()
      }
    } catch (error) {
      this.closing ??= String(error)
      unanswered = new Error(`the outcome is unknown: ${String(error)}`)
    }
    for (const { reject } of this.queue.splice(0)) reject(unanswered)
    const { session } = this.granted
    await this.call(replica => createClient(CoreService, replica).resign({ session }, this.options))
      .catch((error: unknown) => { console.error(`resign: ${String(error)}`) })
    return this.closing
  }

  /** Waits for a submission, or for the end of a halt. If that takes a quarter of the lease, it renews. */
  private async wait() {
    this.idle = new AbortController()
    const signal = this.queue.length ? undefined : this.idle.signal, { session } = this.granted
    if (!await sleep(this.durationMs / 4, true, { signal }).catch(() => false)) return
    try {
      await this.call(replica => createClient(CoreService, replica).renew({ session }, this.options))
    } catch (error) {
      this.closing ??= String(error)
    }
  }

  /**
   * Sends what has queued up as one group, and reports whether all of it was answered. A retry has the same numbers, so
   * nothing runs twice, and it gets the first receipts even after the lease has ended.
   */
  private async send(): Promise<boolean> {
    const group = this.queue.slice(0, maxGroup), submissions = group.map(({ submission }) => submission)
    const acknowledged = this.sequence - BigInt(this.queue.length)
    const request = { session: this.granted.session, submissions, acknowledged }
    const receipts = await this.call(async replica => {
      const answers = createClient(SequencerService, replica).submit(createAsyncIterable([request]), this.options)
      const received: Receipt[] = []
      for await (const answer of answers) received.push(...answer.receipts)
      return received
    })
    for (const [i, { resolve, reject }] of group.entries()) {
      const receipt = receipts[i]
      if (!receipt || sendAgain.includes(receipt.status)) return false
      this.queue.shift()
      if (receipt.status === ReceiptStatus.EXECUTED || receipt.status === ReceiptStatus.DUPLICATE) {
        if (receipt.code === claimDiffers) this.closing ??= 'Holdfast disputes a claim'
        resolve(receipt)
      } else {
        this.closing ??= `a submission is ${ReceiptStatus[receipt.status]}`
        // What a rollback has removed may come back, if the cluster adopts its batch from L1.
        if (receipt.status === ReceiptStatus.FENCED) reject(new NotExecuted('the lease has ended'))
        else reject(new Error(`the outcome is unknown: ${ReceiptStatus[receipt.status]}`))
      }
    }
    return true
  }

  /** A replica that hangs must not use up the whole lease. */
  private get options() { return { signal: this.exit, timeoutMs: Math.max(this.durationMs / 2, 500) } }

  private call<T>(attempt: (replica: Transport) => Promise<T>) { return this.cluster.call(this.exit, attempt) }
}
