// SubmitOnce with a wait. The wait may outlast the idempotency key, so it is a separate call, which is safe to repeat.
import { create } from '@bufbuild/protobuf'
import type { ContextValues, Transport } from '@connectrpc/connect'
import { messageOf, UnknownOutcome } from './errors.js'
import type { Finality, FinalityRequest, Receipt, SubmitOnceRequest } from './gen/index.js'
import {
  FinalityOutcome, FinalitySchema, FinalityService, Head, ReceiptStatus, SequencerService, SubmissionKeySchema,
} from './gen/index.js'

interface Options {
  signal: AbortSignal | undefined
  timeoutMs: number | undefined
  header: Parameters<Transport['unary']>[3]
  values: ContextValues | undefined
}

/** Answers as SubmitOnce does. A request without `waitMs` waits for `tryTimeoutMs`. */
export async function submitThenWait(
  transport: Transport, request: SubmitOnceRequest, tryTimeoutMs: number, options: Options,
) {
  const { signal, timeoutMs, header, values } = options
  const { waitFor } = request, began = performance.now()
  const submit = (input: SubmitOnceRequest) =>
    transport.unary(SequencerService.method.submitOnce, signal, timeoutMs, header, input, values)
  const valid = waitFor in Head && request.waitMs >= 0n // the replica refuses others
  if (waitFor === Head.UNSPECIFIED || !valid) return submit(request)

  const response = await submit({ ...request, waitFor: Head.APPLIED, waitMs: 1n })
  const { message, message: { receipt, position } } = response
  if (waitFor === Head.APPLIED || !receipt || !isAccepted(receipt)) return response

  const waitMs = Number(request.waitMs) || tryTimeoutMs
  const end = Math.min(began + (timeoutMs ?? Infinity), performance.now() + waitMs + tryTimeoutMs)
  const ask = async (subject: FinalityRequest['subject']) => {
    const input = { subject, waitFor, waitMs: request.waitMs || BigInt(Math.ceil(waitMs)), minIndex: receipt.index }
    const leftMs = end - performance.now()
    return (await transport.unary(FinalityService.method.finality, signal, leftMs, header, input, values)).message
  }
  try {
    const { session, sequence } = receipt
    let answer = await ask({ case: 'submission', value: create(SubmissionKeySchema, { session, sequence }) })
    // A cluster forgets a finalized submission, but never a reverted one. So within a lineage its number holds.
    const sameLineage = String(answer.position?.lineage) === String(position?.lineage)
    if (answer.finality?.outcome === FinalityOutcome.UNKNOWN && sameLineage) {
      answer = await ask({ case: 'acceptedSequence', value: receipt.acceptedSequence })
    }
    if (answer.finality) message.finality = answer.finality
  } catch (error) {
    if (signal?.aborted) throw new UnknownOutcome(`the wait was ended: ${messageOf(error)}`, { cause: error })
    message.finality = pending(message.finality) // the caller must get the receipt: the transition has run
  }
  return response
}

function isAccepted({ status, code }: Receipt): boolean {
  return (status === ReceiptStatus.EXECUTED || status === ReceiptStatus.DUPLICATE) && code === 0
}

function pending(applied: Finality | undefined): Finality {
  const finality = create(FinalitySchema, applied)
  if (finality.outcome === FinalityOutcome.REACHED) finality.outcome = FinalityOutcome.PENDING
  return finality
}
