// What became of the transitions that a rollback removed. deploy/manual/integrate/api.md explains the stages.
import { createClient } from '@connectrpc/connect'
import type { CallOptions, Cluster } from './cluster.js'
import type { ReturnedRun, Rollback } from './gen/index.js'
import { RollbackStage, SequencerService } from './gen/index.js'

/** The removed transitions of one rollback, each named by the accepted sequence in its receipt. */
export class Fates {
  /** @internal */
  constructor(readonly rollback: Rollback, readonly stage: RollbackStage, readonly runs: readonly ReturnedRun[]) {}

  /** The new sequence of a transition that has come back. It is also the new id of an order. */
  returned(sequence: bigint): bigint | undefined {
    for (let low = 0, high = this.runs.length; low < high;) {
      const middle = (low + high) >>> 1, run = this.runs[middle]
      if (!run || sequence < run.firstSequence) high = middle
      else if (sequence >= run.firstSequence + run.count) low = middle + 1
      else return run.newSequence + sequence - run.firstSequence
    }
    return undefined
  }

  /** Whether a transition is gone for good, so that submitting it again cannot make it run twice. */
  gone(sequence: bigint): boolean {
    const removed = this.rollback.toSequence < sequence && sequence <= this.rollback.fromSequence
    return removed && this.stage === RollbackStage.FINAL && this.returned(sequence) === undefined
  }
}

export async function readFates(cluster: Cluster, number: bigint, options: CallOptions): Promise<Fates> {
  const read = (rollback: bigint, firstSequence: bigint) => cluster.call(
    (replica, attempt) => createClient(SequencerService, replica).getRollback({ rollback, firstSequence }, attempt), options)
  // The first page's stage counts, because a later one may call final what the first pages do not show.
  const { rollback, stage, returned, nextSequence } = await read(number, 0n)
  if (!rollback) throw new Error('the answer to GetRollback names no rollback')
  const pages = [returned]
  for (let next = nextSequence; next;) {
    const page = await read(rollback.number, next)
    pages.push(page.returned)
    next = page.nextSequence
  }
  return new Fates(rollback, stage, pages.flat())
}
