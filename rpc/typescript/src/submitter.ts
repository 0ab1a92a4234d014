// Numbers the transitions of a session or a lease, and sends each until its outcome is known. A retry has the same
// number, so the cluster executes a transition once and answers every repetition with the first receipt.
import type { MessageInitShape } from '@bufbuild/protobuf'
import { create } from '@bufbuild/protobuf'
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import { createAsyncIterable } from '@connectrpc/connect/protocol'
import type { Attempt, CallOptions, Cluster } from './cluster.js'
import {
  messageOf, notExecuted, perhapsApplied, reasonOf, retryable, Reverted, SessionLost, UnknownOutcome,
} from './errors.js'
import type { Receipt, SubmitRequest } from './gen/index.js'
import { ReceiptStatus, SequencerService, SubmissionSchema, SubmitRequestSchema } from './gen/index.js'
import { encoded, frozen } from './transport.js'

export interface SubmitterOptions extends CallOptions {
  /** The session's name in requests. */
  reference: bigint
  maxInFlight: number
  /** The number of the first transition. */
  next: bigint
  /** The highest number that an earlier program has used. */
  used: bigint
  /** Only for a lease. When it is aborted, transitions no longer wait for the end of a halt. */
  leaseEnd?: AbortSignal
}

/** `submission` is encoded, and lacks its sequence. */
interface Pending { submission: Uint8Array, resolve: (receipt: Receipt) => void, reject: (error: Error) => void }

const maxGroup = 2048

/** After these statuses a submission's number is still free. No retry can fill a gap that follows neither of them. */
const sendAgain = [ReceiptStatus.HALTED, ReceiptStatus.WINDOW_FULL]

export class Submitter {
  /** Why no further transition is taken. */
  ended: Error | undefined
  /** The number of the first transition in the queue. */
  private next: bigint
  /** The first number that was answered with the loss of the session. */
  private lostAt: bigint | undefined
  /** The highest number that a try without an answer may have used. */
  private doubtful: bigint
  private readonly queue: Pending[] = []
  private running: Promise<void> | undefined

  constructor(private readonly cluster: Cluster, private readonly options: SubmitterOptions) {
    this.next = options.next
    this.doubtful = options.used
  }

  /** The first number without a receipt. Resuming at a later one would execute a repeated transition twice. */
  get resumeAt(): bigint { return this.lostAt ?? this.next }

  get full(): boolean { return this.queue.length >= this.options.maxInFlight }

  /** Whether the session is still this program's, and each of its numbers has a known outcome. */
  get settled(): boolean { return this.doubtful < this.next && !(this.ended instanceof SessionLost) }

  submit(submission: MessageInitShape<typeof SubmissionSchema> & { sequence?: never }): Promise<Receipt> {
    return new Promise((resolve, reject) => {
      try {
        if (this.ended) throw this.ended
        if (this.full) throw new RangeError(`${this.queue.length} transitions wait for their receipts already`)
        // A browser decodes the submission to send it. If that failed only then, the whole queue would fail with it.
        const checked = this.cluster.duplex ? submission : frozen(SubmissionSchema, submission)
        this.queue.push({ submission: encoded(SubmissionSchema, checked), resolve, reject })
      } catch (cause) {
        throw notExecuted(cause)
      }
      this.running ??= this.run()
    })
  }

  /** Waits for the outcome of each transition in the queue. */
  async drained() { await this.running }

  /** Refuses further transitions, and waits for the outcome of those in the queue. */
  async end(cause: Error) {
    this.ended ??= cause
    await this.running
  }

  /**
   * Sends one group at a time. What is submitted meanwhile makes the next group. A second group in flight would be
   * unsafe: a refusal renumbers the later submissions, and a late group with their old numbers could run an order
   * twice.
   */
  private async run() {
    await Promise.resolve() // so that transitions of the same tick make one group
    const most = this.cluster.duplex ? maxGroup : 1
    for (let limit = most; this.queue.length;) {
      const count = Math.min(limit, this.queue.length)
      try {
        await this.cluster.call(this.sender(count), this.options, true)
        limit = Math.min(2 * limit, most)
      } catch (error) {
        // A replica refuses a whole group for one bad transition, and uses no number. Halving the group finds that one.
        if (!this.refusedWhole(error)) this.abandon(error)
        else if (count > 1) limit = Math.ceil(count / 2)
        else this.queue.shift()?.reject(notExecuted(error))
      }
    }
    this.running = undefined
  }

  /** Whether no try of the group has run or will. An invalid group is invalid in every try. */
  private refusedWhole(error: unknown): boolean {
    const reason = reasonOf(error)
    return reason === 'INVALID' || (reason !== '' && !retryable(ConnectError.from(error)) && this.doubtful < this.next)
  }

  /** Sends the first transitions of the queue. It succeeds if at least one of them is settled. */
  private sender(count: number): Attempt<void> {
    const session = this.options.reference, acknowledged = this.next - 1n, last = acknowledged + BigInt(count)
    const first = this.next, request = groupRequest(session, first, this.queue.slice(0, count))
    return async (replica, options) => {
      const service = createClient(SequencerService, replica), receipts: Receipt[] = []
      try {
        if (this.cluster.duplex) {
          const answers = service.submit(createAsyncIterable([request]), options)
          for await (const answer of answers) receipts.push(...answer.receipts)
        } else {
          const [submission] = frozen(SubmitRequestSchema, request).submissions
          const { receipt } = await service.submitOne({ session, submission, acknowledged }, options)
          if (receipt) receipts.push(receipt)
        }
        if (receipts.length !== count || receipts.some((r, i) => r.sequence !== first + BigInt(i))) {
          throw new ConnectError('the receipts are not those of the submissions', Code.Internal)
        }
      } catch (error) {
        if (perhapsApplied(ConnectError.from(error)) && last > this.doubtful) this.doubtful = last
        throw error
      }
      this.settle(receipts)
    }
  }

  private settle(receipts: Receipt[]) {
    const free = receipts.find(({ status }) => sendAgain.includes(status))
    if (free && free === receipts[0]) {
      const problem = `the cluster answers ${ReceiptStatus[free.status]}`
      throw this.options.leaseEnd?.aborted ? new Error(problem) : new ConnectError(problem, Code.Unavailable)
    }
    const settled = this.queue.splice(0, free ? receipts.indexOf(free) : receipts.length)
    let lost: SessionLost | undefined
    for (const [i, receipt] of receipts.slice(0, settled.length).entries()) {
      const { status, sequence } = receipt, pending = settled[i]
      if (status === ReceiptStatus.EXECUTED || status === ReceiptStatus.DUPLICATE) {
        pending?.resolve(receipt)
      } else if (status === ReceiptStatus.REVERTED) {
        pending?.reject(new Reverted(receipt))
      } else {
        // A lease's session answers retries with their first receipts, so what it fences has never run.
        if (status === ReceiptStatus.FENCED && this.options.leaseEnd) this.doubtful = 0n
        const cause = new SessionLost(status)
        pending?.reject(status === ReceiptStatus.CONFLICT ? notExecuted(cause) : this.failure(sequence, cause))
        lost ??= cause
        this.lostAt ??= sequence
      }
    }
    this.next += BigInt(settled.length)
    if (!lost) return
    this.ended = lost
    this.abandon(lost)
  }

  /** Gives up the whole queue. A number that may be used cannot go to another transition, so that ends the session. */
  private abandon(cause: unknown) {
    if (this.doubtful >= this.next) {
      this.ended ??= new Error(`the outcome of sequence ${this.next} is unknown; resume the session`, { cause })
    }
    for (const [i, { reject }] of this.queue.splice(0).entries()) reject(this.failure(this.next + BigInt(i), cause))
  }

  private failure(sequence: bigint, cause: unknown): Error {
    if (sequence > this.doubtful) return notExecuted(cause)
    return new UnknownOutcome(`the outcome of sequence ${sequence} is unknown: ${messageOf(cause)}`, { cause })
  }
}

/**
 * The request for a group that begins at a sequence. The library writes a message's unknown fields as they are, so the
 * encoded submissions are passed as such. That saves decoding each one, only to encode it again.
 */
function groupRequest(session: bigint, first: bigint, group: Pending[]): SubmitRequest {
  const { submissions, acknowledged } = SubmitRequestSchema.field, writer = new BinaryWriter()
  const $unknown = group.map(({ submission }, i) => {
    writer.fork().tag(SubmissionSchema.field.sequence.number, WireType.Varint).uint64(first + BigInt(i))
    const data = writer.raw(submission).join().finish()
    return { no: submissions.number, wireType: WireType.LengthDelimited, data }
  })
  // As a known field it would precede the submissions, and a replica's fast decoder takes fields only in their order.
  $unknown.push({ no: acknowledged.number, wireType: WireType.Varint, data: writer.uint64(first - 1n).finish() })
  return { ...create(SubmitRequestSchema, { session }), $unknown }
}
