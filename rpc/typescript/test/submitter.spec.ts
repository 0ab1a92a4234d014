// What a session sends. It encodes each transition once, and assembles its requests from those bytes.
import { create, toBinary } from '@bufbuild/protobuf'
import type { Transport } from '@connectrpc/connect'
import { Code, ConnectError, createRouterTransport } from '@connectrpc/connect'
import { createAsyncIterable } from '@connectrpc/connect/protocol'
import { expect, test } from '@playwright/test'
import { Cluster } from '../src/cluster'
import { NotExecuted } from '../src/errors'
import type { Submission, SubmitRequest } from '../src/gen'
import { ReceiptStatus, SequencerService, SubmissionSchema, SubmitRequestSchema } from '../src/gen'
import type { TransitionInit } from '../src/session'
import { Submitter } from '../src/submitter'

/** The sequences cross the point at which their encoding grows to two bytes. */
const options = { reference: 7n, maxInFlight: 8, next: 127n, used: 126n }

const submitterOf = (transport: Transport, duplex: boolean): Submitter =>
  new Submitter(new Cluster([{ endpoint: 'replica', transport }], duplex, {}), options)

const cancel = (orderId: bigint) => ({ transition: { kind: { case: 'cancel' as const, value: { orderId } } } })

const executed = (submission?: Submission) => ({ sequence: submission?.sequence ?? 0n, status: ReceiptStatus.EXECUTED })

test('each try sends the transitions as they were at the call, in the usual encoding', async () => {
  const tries: Uint8Array[] = []
  const replica = createRouterTransport(router => {
    router.service(SequencerService, {
      async* submit(requests) {
        for await (const { submissions } of requests) {
          if (tries.length === 1) throw new ConnectError('the answer is lost', Code.Unavailable)
          yield { receipts: submissions.map(executed) }
        }
      },
    })
  })
  const submitter = submitterOf({
    ...replica,
    async stream(method, signal, timeoutMs, header, input) {
      const requests: never[] = []
      for await (const request of input) requests.push(request as never)
      tries.push(toBinary(SubmitRequestSchema, requests[0] as unknown as SubmitRequest))
      return replica.stream(method, signal, timeoutMs, header, createAsyncIterable(requests))
    },
  }, true)
  const changed = cancel(1n), claimed = { ...cancel(2n), claim: { accepted: true } }
  const long = { transition: { kind: { case: 'withdraw' as const, value: { address: new Uint8Array(200) } } } }
  const receipts = Promise.all([changed, claimed, long].map(submission => submitter.submit(submission)))
  changed.transition.kind.value.orderId = 9n
  await receipts
  const submissions = [cancel(1n), claimed, long].map((each, i) => ({ ...each, sequence: 127n + BigInt(i) }))
  const want = create(SubmitRequestSchema, { session: 7n, submissions, acknowledged: 126n })
  expect(tries).toEqual([want, want].map(request => toBinary(SubmitRequestSchema, request)))
})

test('in a browser, a transition with mistyped bytes fails alone', async () => {
  const received: unknown[] = []
  const submitter = submitterOf(createRouterTransport(router => {
    router.service(SequencerService, {
      submitOne({ submission }) {
        received.push(submission)
        return { receipt: executed(submission) }
      },
    })
  }), false)
  const mistyped = { kind: { case: 'withdraw', value: { address: new Uint16Array(20) as unknown } } } as TransitionInit
  const refused = submitter.submit({ transition: mistyped }), next = submitter.submit(cancel(1n))
  await expect(refused).rejects.toThrow(NotExecuted)
  await next
  expect(received).toEqual([create(SubmissionSchema, { ...cancel(1n), sequence: 127n })])
})
