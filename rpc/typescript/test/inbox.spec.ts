// A primary and an exit request, with orders that arrive at each step of the pause, and with a core that differs.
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

const exit = { kind: { case: 'inboxExit' as const, value: { inbox: 0n } } }

/** A primary at a replica that holds back its first answer. `drift` is added to the core's checksum at an exit. */
async function primary(drift = 0n, mode = CoreMode.CHECKED) {
  const events = new EventEmitter(), stop = new AbortController(), seen: string[] = []
  const items = on(events, 'item') as AsyncIterable<[Item]>, send = (item: Item) => events.emit('item', item)
  const state = (sequence: bigint) => ({ mark: { sequence }, checksums: { orders: sequence } })
  const transport = createRouterTransport(router => {
    router.service(StreamService, {
      async* follow({ after }) {
        if (after) yield { mark: { sequence: 3n }, item: { case: 'sealed', value: { checksums: { orders: 3n } } } }
        else for await (const [item] of items) yield { mark: {}, item }
      },
    })
    router.service(CoreService, {
      lead: () => ({ ...state(0n), maxInFlight: 8, lease: { epoch: 1n, protocol: 2, durationMs: 600_000n } }),
      resign: () => ({}),
      attest({ checksums, differsAt }) {
        if (differsAt) {
          seen.push(`differs ${checksums?.orders}`)
          return {}
        }
        seen.push(`attest ${checksums?.orders}`)
        stop.abort()
        return {}
      },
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
    follow({ kind }, sequence) {
      seen.push(`follow ${sequence}`)
      orders = sequence + (kind.case === 'inboxExit' ? drift : 0n)
    },
    match(_, sequence) { seen.push(`match ${orders = sequence}`); return 1 },
  }
  const client = new Client(new Cluster([{ endpoint: 'replica', transport }], true, {}))
  const options = { name: 'a', mode, newCore: () => core, log: () => undefined }
  const sequencer = new Sequencer(client, options), served = sequencer.serve(stop.signal)
  send({ case: 'records', value: { first: true } })
  send({ case: 'caughtUp', value: { checksums: {}, lease: { state: LeaseState.FREE } } })
  await expect.poll(() => sequencer.status?.role).toBe('primary')
  const answer = async () => {
    await expect.poll(() => events.listenerCount('answer')).toBe(1)
    events.emit('answer')
  }
  const end = () => {
    stop.abort()
    send({ case: 'policy', value: {} })
    return served
  }
  return { sequencer, seen, send, answer, end }
}

const accepted = [cancel(1n), cancel(9n), exit].map((transition, i) => ({ transition, sequence: BigInt(i + 1) }))

test('the core follows an exit between two orders, under the same lease', async () => {
  const { sequencer, seen, send, answer, end } = await primary()
  const receipts = [sequencer.submit(cancel(1n))]
  send({ case: 'creditable', value: { forcedInbox: 0n } })
  await answer()
  await expect.poll(() => seen).toContain('credit')
  receipts.push(sequencer.submit(cancel(2n)), sequencer.submit(cancel(3n)))
  send({ case: 'transitions', value: { accepted } })
  await Promise.all(receipts)
  expect(seen).toEqual(['match 1', 'receipts', 'credit', 'follow 2', 'follow 3', 'match 4', 'match 5', 'receipts'])
  await end()
})

test('a difference after an exit is attested at the next seal', async () => {
  const { sequencer, seen, send, answer, end } = await primary(100n)
  const receipt = sequencer.submit(cancel(1n))
  send({ case: 'creditable', value: { forcedInbox: 0n } })
  await Promise.all([answer(), receipt])
  await expect.poll(() => seen).toContain('credit')
  send({ case: 'transitions', value: { accepted } })
  await expect.poll(() => seen).toContain('attest 103')
  await end()
})

test('a deposit goes before the orders that find the window full', async () => {
  const { sequencer, seen, send, answer, end } = await primary()
  const receipts = Array.from({ length: 8 }, () => sequencer.submit(cancel(1n)))
  send({ case: 'creditable', value: { deposits: [{ inbox: 0n, asset: 1, amount: 5n }] } })
  await Promise.all([answer(), ...receipts])
  await expect.poll(() => seen).toContain('match 9')
  await end()
})

test('a difference within a batch is reported before any seal', async () => {
  const { seen, send, end } = await primary(0n, CoreMode.ATTESTED)
  send({ case: 'transitions', value: { accepted: accepted.slice(0, 1) } })
  send({ case: 'caughtUp', value: { checksums: { orders: 7n }, lease: { epoch: 1n, state: LeaseState.HELD } } })
  await expect.poll(() => seen).toEqual(['follow 1', 'differs 1'])
  await end()
})
