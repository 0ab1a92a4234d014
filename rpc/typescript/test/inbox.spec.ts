// A primary in checked mode and an exit request, with orders that arrive at each step of the pause.
import type { MessageInitShape } from '@bufbuild/protobuf'
import { createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { EventEmitter, on, once } from 'node:events'
import { Client } from '../src/client'
import { Cluster } from '../src/cluster'
import type { Matcher } from '../src/core'
import type { FollowResponseSchema } from '../src/gen'
import {
  CoreMode, CoreService, HolderService, LeaseState, ReceiptStatus, SequencerService, StreamService,
} from '../src/gen'
import { Sequencer } from '../src/sequencer'

type Item = NonNullable<MessageInitShape<typeof FollowResponseSchema>['item']>

const cancel = (orderId: bigint) => ({ kind: { case: 'cancel' as const, value: { account: 1n, orderId } } })

test('the core follows an exit between two orders, under the same lease', async () => {
  const events = new EventEmitter(), stop = new AbortController(), seen: string[] = []
  const items = on(events, 'item') as AsyncIterable<[Item]>, send = (item: Item) => events.emit('item', item)
  const state = (sequence: bigint) => ({ mark: { sequence }, checksums: { orders: sequence } })
  const transport = createRouterTransport(router => {
    router.service(StreamService, { async* follow() { for await (const [item] of items) yield { mark: {}, item } } })
    router.service(CoreService, {
      lead: () => ({ ...state(0n), maxInFlight: 8, lease: { epoch: 1n, protocol: 2, durationMs: 600_000n } }),
      resign: () => ({}),
    })
    router.service(HolderService, {
      credit() {
        seen.push('credit')
        return { ...state(3n), afterSequence: 1n }
      },
    })
    router.service(SequencerService, {
      async* submit(requests) {
        for await (const { submissions } of requests) {
          if (submissions[0]?.sequence === 1n) await once(events, 'answer')
          seen.push('receipts')
          yield { receipts: submissions.map(({ sequence }) => ({ sequence, status: ReceiptStatus.EXECUTED })) }
        }
      },
    })
  })
  let orders = 0n
  const core: Matcher = {
    load: () => undefined, checksums: () => ({ orders }), accountFor: () => 0n,
    follow(_, sequence) { seen.push(`follow ${orders = sequence}`) },
    match(_, sequence) { seen.push(`match ${orders = sequence}`); return 1 },
  }
  const client = new Client(new Cluster([{ endpoint: 'replica', transport }], true, {}))
  const options = { name: 'a', mode: CoreMode.CHECKED, newCore: () => core, log: () => undefined }
  const sequencer = new Sequencer(client, options), served = sequencer.serve(stop.signal)
  send({ case: 'records', value: { first: true } })
  send({ case: 'caughtUp', value: { checksums: {}, lease: { state: LeaseState.FREE } } })
  await expect.poll(() => sequencer.status?.role).toBe('primary')

  const receipts = [sequencer.submit(cancel(1n))]
  send({ case: 'creditable', value: { forcedInbox: 0n } })
  await expect.poll(() => events.listenerCount('answer')).toBe(1)
  events.emit('answer')
  await expect.poll(() => seen).toContain('credit')
  receipts.push(sequencer.submit(cancel(2n)), sequencer.submit(cancel(3n)))
  const exit = { kind: { case: 'inboxExit' as const, value: { inbox: 0n } } }
  const accepted = [cancel(1n), cancel(9n), exit].map((transition, i) => ({ transition, sequence: BigInt(i + 1) }))
  send({ case: 'transitions', value: { accepted } })
  await Promise.all(receipts)
  expect(seen).toEqual(['match 1', 'receipts', 'credit', 'follow 2', 'follow 3', 'match 4', 'match 5', 'receipts'])
  stop.abort()
  send({ case: 'policy', value: {} })
  await served
})
