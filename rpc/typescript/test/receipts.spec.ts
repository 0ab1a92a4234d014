// Sessions and leases, on receipts that a cluster gives only after a takeover, an expiry, a rollback or a recovery.
import { create } from '@bufbuild/protobuf'
import { createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { Cluster } from '../src/cluster'
import { CoreService, LeadResponseSchema, ReceiptStatus, SequencerService, TransitionSchema } from '../src/gen'
import { Session } from '../src/session'
import { Tenure } from '../src/tenure'

/** A replica that answers sequence n with the n-th status. Earlier programs have used the first three numbers. */
function answering(...statuses: ReceiptStatus[]): Cluster {
  const transport = createRouterTransport(router => {
    router.service(CoreService, { resign: () => ({}), renew: () => ({}) })
    router.service(SequencerService, {
      resumeSession: () => ({ reference: 7n, maxInFlight: 8, nextSequence: 4n }),
      async* submit(requests) {
        for await (const { submissions } of requests) {
          yield { receipts: submissions.map(({ sequence }) => ({ sequence, status: statuses[Number(sequence) - 1] })) }
        }
      },
    })
  })
  return new Cluster([{ endpoint: 'replica', transport }], true, {})
}

const outcome = (receipt: Promise<unknown>) => receipt.then(() => 'receipt', (error: unknown) => (error as Error).name)

for (const [status, second] of [
  [ReceiptStatus.FENCED, 'UnknownOutcome'], [ReceiptStatus.EXPIRED, 'UnknownOutcome'],
  [ReceiptStatus.UNKNOWN_SESSION, 'UnknownOutcome'], [ReceiptStatus.CONFLICT, 'NotExecuted'],
  [ReceiptStatus.GAP, 'UnknownOutcome'],
] as const) {
  test(`a session's state stays at the first number that is ${ReceiptStatus[status]}`, async () => {
    const cluster = answering(ReceiptStatus.DUPLICATE, status, status, ReceiptStatus.GAP)
    const session = await Session.resume(cluster, 7n, 1n, {})
    const outcomes = await Promise.all([1, 2, 3, 4].map(() => outcome(session.submit({}))))
    expect(outcomes).toEqual(['receipt', second, second, 'NotExecuted'])
    expect(session.state.next).toBe(2n)
  })
}

test('a reverted transition has its own error, and the session continues after it', async () => {
  const session = await Session.resume(answering(ReceiptStatus.REVERTED, ReceiptStatus.DUPLICATE), 7n, 1n, {})
  await expect(session.submit({})).rejects.toMatchObject({ name: 'Reverted', receipt: { sequence: 1n } })
  expect((await session.submit({})).sequence).toBe(2n)
})

test('a reverted transition ends a lease', async () => {
  const granted = create(LeadResponseSchema, { maxInFlight: 8, lease: { durationMs: 600_000n } })
  const tenure = new Tenure(answering(ReceiptStatus.REVERTED), granted, new AbortController().signal, () => 0)
  expect(await outcome(tenure.submit(create(TransitionSchema)))).toBe('Reverted')
  expect(await tenure.close('still open')).toContain('rollback')
})

test('a lease is renewed only while the core answers', async () => {
  const granted = create(LeadResponseSchema, { maxInFlight: 8, lease: { durationMs: 4n } })
  let answers = 3
  const probe = () => { if (answers-- === 0) throw new Error('the engine is gone') }
  expect(await new Tenure(answering(), granted, new AbortController().signal, probe).ended).toBe('the engine is gone')
})
