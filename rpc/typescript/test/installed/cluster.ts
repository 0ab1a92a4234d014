// The installed package on a real cluster. The tests run in this order, and only they submit.
import { fromJsonString } from '@bufbuild/protobuf'
import type { Client, Core, Matcher, Order, Receipt, TransitionInit, Watch } from '@holdfast-rollup/client'
import {
  AdminService, BookUpdate, Code, ConnectError, CoreMode, CoreService, HaltScope, Head, NotExecuted, OrderType,
  reasonOf, ReceiptStatus, Refuted, Sequencer, SessionLost, Side, StateService, TimeInForce, TransitionSchema,
  UnknownOutcome, verifyBalance, VerifyService, weight, wrap,
} from '@holdfast-rollup/client'
import * as node from '@holdfast-rollup/client/node'
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { cause, connect, devnet, startRelay, until } from './devnet.js'

/** The gate tests the entry for Node, and leaves what takes long to the other one. */
const gate = devnet.credentials !== ''

const tick = 10_000n, lot = 10_000n

/** Account 1 rests bids of two lots, and account 2 takes one lot from them. */
function order(side: Side, ticks = 1): TransitionInit {
  const rest = side === Side.BID
    ? { account: 1n, size: 2n * lot, timeInForce: TimeInForce.GTC }
    : { account: 2n, size: lot, timeInForce: TimeInForce.IOC }
  const value = { market: 1, side, type: OrderType.LIMIT, price: BigInt(ticks) * tick, ...rest }
  return { kind: { case: 'place', value } }
}

const bid = (ticks = 1) => order(Side.BID, ticks)

/** The number of transitions that the cluster has accepted. */
const accepted = async (client: Client) => (await client.service(CoreService).getLease({})).mark?.sequence ?? 0n

/** Waits for a watch's first message, and then collects what `pick` makes of each, until the client is closed. */
async function collect<M, T>(watch: Watch<M>, pick: (message: M) => T[]): Promise<T[]> {
  const first = await watch.next(), got = first.done ? [] : pick(first.value)
  void (async () => { for await (const message of watch) got.push(...pick(message)) })().catch((error: unknown) => {
    assert.equal(ConnectError.from(error).rawMessage, 'the client is closed')
  })
  return got
}

const lost = (status: ReceiptStatus) => (error: unknown) =>
  error instanceof NotExecuted && error.cause instanceof SessionLost && error.cause.status === status

await test('a session sets the exchange up', async t => {
  const session = await connect(t).openSession('setup')
  const receipts = await Promise.all(devnet.setup.map(json => session.submit(fromJsonString(TransitionSchema, json))))
  assert.deepEqual(new Set(receipts.map(r => r.codeName)), new Set(['accepted']))
  await session.close()
  await assert.rejects(session.submit(bid()), NotExecuted)
})

await test('the death of the leader loses and repeats no order, and leaves no gap in a watch', async t => {
  const { leader } = await connect(t).service(AdminService).status({}), at = Number(leader.slice(-1)) - 1
  const failed = new Set<string>(), endpoints = [...devnet.endpoints.slice(at), ...devnet.endpoints.slice(0, at)]
  const client = connect(t, endpoints, { onRetry: (_, endpoint) => failed.add(endpoint) })
  const before = await accepted(client), session = await client.openSession('trader'), receipts: Receipt[] = []
  const fills = await collect(client.watchFills(), ({ fill }) => fill ? [fill.takerOrderId] : [])
  const books = await collect(client.watchBook({ market: 1 }), book =>
    [{ update: book.update, index: book.position?.index, bids: book.bids() }])
  const heads = await collect(client.watchHeads(), message => [message])
  const history = await collect(client.follow({ fromSequence: before }), ({ item }) =>
    item.case === 'transitions' ? item.value.accepted.map(a => a.sequence) : [])
  let wanted = Infinity
  const traders = Promise.all(Array.from({ length: 8 }, async (_, trader) => {
    for (let i = 0; receipts.length < wanted; i++) {
      receipts.push(...await Promise.all([bid(1 + (i + trader) % 30), order(Side.ASK)].map(o => session.submit(o))))
    }
  }))
  await until(() => receipts.length >= 50)
  await cause(`kill/${leader}`)
  wanted = receipts.length + 50
  await traders
  assert([...failed].some(endpoint => endpoint.endsWith(endpoints[0] ?? '?')))
  receipts.sort((a, b) => Number(a.sequence - b.sequence))
  assert.deepEqual(receipts.map(r => r.acceptedSequence), receipts.map((_, i) => before + BigInt(i + 1)))
  assert.equal(await accepted(client), before + BigInt(receipts.length))

  const last = receipts.at(-1), indexes = [...new Set(receipts.map(r => r.index))]
  await until(() => history.at(-1) === last?.acceptedSequence && fills.at(-1) === last?.orderId)
  await until(() => books.at(-1)?.index === last?.index && (heads.at(-1)?.heads?.sealed ?? 0n) >= (last?.batch ?? 0n))
  assert.deepEqual(history, [before, ...receipts.map(r => r.acceptedSequence)])
  assert.deepEqual(fills, receipts.flatMap(r => r.fills.map(fill => fill.takerOrderId)))
  assert.deepEqual(books.slice(1).map(b => [b.update, b.index]), indexes.map(index => [BookUpdate.CHANGE, index]))
  assert.deepEqual(books.at(-1)?.bids, (await client.service(StateService).getDepth({ market: 1, levels: 100 })).bids)
  assert(heads.every(({ gap, mark }, i) => !gap && (mark?.index ?? 0n) > (heads[i - 1]?.mark?.index ?? -1n)))
  await cause(`start/${leader}`)
  await until(() => connect(t, endpoints.slice(0, 1)).service(StateService).getMarket({ market: 1 }))
})

await test('an order leaves a frozen leader as soon as another one leads', async t => {
  for (let round = 0; round < Number(process.env.HOLDFAST_FAILOVER_ROUNDS ?? 1); round++) {
    const { leader } = await connect(t).service(AdminService).status({}), at = Number(leader.slice(-1)) - 1
    const endpoints = [...devnet.endpoints.slice(at), ...devnet.endpoints.slice(0, at)]
    const session = await connect(t, endpoints, { tryTimeoutMs: 600_000, timeoutMs: 120_000 }).openSession('trader')
    const witness = connect(t, endpoints.slice(1)).service(AdminService), before = await accepted(connect(t))
    await witness.status({})
    await cause(`freeze/${leader}`)
    const began = performance.now(), receipt = session.submit(bid()).then(r => ({ r, ms: performance.now() - began }))
    while (['', leader].includes((await witness.status({})).leader)) await new Promise(next => setTimeout(next, 5))
    const electedMs = performance.now() - began, { r, ms } = await receipt
    t.diagnostic(`elected after ${electedMs.toFixed()} ms, and the receipt came ${(ms - electedMs).toFixed()} ms later`)
    assert.equal(r.acceptedSequence, before + 1n)
    await cause(`thaw/${leader}`)
    await until(async () => !['', leader].includes((await connect(t, endpoints).service(AdminService).status({})).leader))
  }
})

await test('a context names the cluster, and learned members stand in for a proxy', { skip: !gate }, async t => {
  const relay = await startRelay(t), { credentials } = devnet
  writeFileSync('context.yaml', JSON.stringify({ endpoints: [relay.endpoint], credentials }))
  const client = node.connect({ context: '.', learnMembers: true, tryTimeoutMs: 2000, timeoutMs: 180_000 })
  t.after(() => { client.close() })
  await until(() => client.members.length === devnet.endpoints.length)
  const atProxy = async () => {
    const before = relay.requests
    await client.service(StateService).getMarket({ market: 1 })
    return relay.requests > before
  }
  assert(await atProxy())
  relay.mute = true
  assert.equal((await (await client.openSession('trader')).submit(bid())).code, 0)
  await until(async () => !await atProxy())
  relay.cut()
  relay.mute = false
  await until(async () => await atProxy() && await atProxy() && atProxy())
})

await test("the README's program runs, and exits", { skip: !devnet.credentials }, () => {
  const env = { HOLDFAST_ENDPOINTS: devnet.endpoints.join(), HOLDFAST_CREDENTIALS: devnet.credentials }
  const output = execFileSync(process.execPath, ['readme.js'], { env, encoding: 'utf8', timeout: 180_000 })
  assert.match(output, /^accepted \d+n\nbest bid \d+n\n$/)
})

await test('a replica that executes an order and falls silent is left for another one', async t => {
  const relay = await startRelay(t), direct = connect(t), before = await accepted(direct)
  const client = connect(t, [relay.endpoint, ...devnet.endpoints], { tryTimeoutMs: 600_000, timeoutMs: 120_000 })
  const session = await client.openSession('trader')
  relay.mute = true
  const receipt = await session.submit(bid()) // no timeout ends that try
  assert.deepEqual([receipt.acceptedSequence, await accepted(direct)], [before + 1n, before + 1n])
})

await test('the history continues at another replica if its own falls silent', { skip: gate }, async t => {
  const relay = await startRelay(t), client = connect(t, [relay.endpoint, ...devnet.endpoints])
  const items = await collect(client.follow(), ({ item, mark }) => item.case === 'caughtUp' ? [mark?.sequence] : [])
  await until(() => items.length > 0)
  globalThis.gc?.() // see `abortable` in src/browser.ts
  relay.mute = true
  const { acceptedSequence } = await (await connect(t).openSession('trader')).submit(bid())
  await until(() => items.includes(acceptedSequence))
})

await test('an unknown outcome ends the session, and resuming it gives the first receipt', async t => {
  const relay = await startRelay(t), direct = connect(t), before = await accepted(direct)
  const client = connect(t, [relay.endpoint]), session = await client.openSession('trader')
  relay.mute = true
  const first = assert.rejects(session.submit(bid(2)), UnknownOutcome)
  await until(async () => await accepted(direct) > before)
  const unsent = assert.rejects(session.submit(bid(3)), NotExecuted)
  client.close()
  await Promise.all([first, unsent])
  await assert.rejects(session.submit(bid()), /resume the session/)
  const forgetful = await direct.resumeSession(session.state)
  await assert.rejects(forgetful.submit(bid(3)), lost(ReceiptStatus.CONFLICT))
  assert.deepEqual(forgetful.state, session.state)
  const resumed = await direct.resumeSession(session.state), receipt = await resumed.submit(bid(2))
  assert.deepEqual([receipt.status, receipt.acceptedSequence], [ReceiptStatus.DUPLICATE, before + 1n])
  const successor = await direct.resumeSession({ id: session.state.id })
  await assert.rejects(resumed.submit(bid()), lost(ReceiptStatus.FENCED))
  await resumed.close()
  assert.equal((await successor.submit(bid())).acceptedSequence, before + 2n)
})

await test('a malformed transition fails alone', async t => {
  const session = await connect(t).openSession('trader')
  const orders = [bid(), bid(0), bid(-1), bid(), {}, order(Side.ASK, 1e6), bid()]
  const outcomes = await Promise.all(orders.map(o => session.submit(o).then(
    r => `${r.sequence} ${r.codeName}`, (e: unknown) => e instanceof NotExecuted && ConnectError.from(e.cause).code)))
  const invalid = Code.InvalidArgument
  assert.deepEqual(outcomes, ['1 accepted', invalid, invalid, '2 accepted', invalid, '3 no_liquidity', '4 accepted'])
})

await test('an order waits for the end of a halt, and a command is not repeated', async t => {
  const relay = await startRelay(t), retries: string[] = [], halt = { scope: HaltScope.INTAKE, reason: 'test' }
  const client = connect(t, devnet.endpoints, { onRetry: error => retries.push(error.rawMessage) })
  const session = await client.openSession('trader'), admin = client.service(AdminService)
  const relayed = connect(t, [relay.endpoint, ...devnet.endpoints]).service(AdminService)
  await relayed.status({})
  relay.mute = true
  const halting = assert.rejects(relayed.halt(halt), UnknownOutcome)
  await until(async () => (await admin.status({})).halts.length > 0)
  relay.cut()
  await halting
  const receipt = session.submit(bid())
  await until(() => retries.includes('the cluster answers HALTED'))
  await admin.resume(halt)
  assert.deepEqual([(await receipt).sequence, (await receipt).code], [1n, 0])
})

await test('errors name their cause', async t => {
  const client = connect(t), notFound = (error: unknown) => reasonOf(error) === 'NOT_FOUND'
  await assert.rejects(client.service(StateService).getMarket({ market: 99 }), notFound)
  await assert.rejects(client.watchBook({ market: 99 }).next(), notFound)
  const relay = await startRelay(t), unanswered = connect(t, [relay.endpoint], { timeoutMs: 200 })
  relay.mute = true
  await assert.rejects(unanswered.service(StateService).listMarkets({}), /no success within 200 ms.*127\.0\.0\.1/)
  await assert.rejects(unanswered.watchHeads().next(), /no success within 200 ms/)
  await assert.rejects(client.watchReverted({}, { signal: AbortSignal.timeout(100) }).next(), { name: 'TimeoutError' })
})

await test('TLS refuses another authority, another cluster, and a client as server', {
  skip: !devnet.credentials,
}, async t => {
  const read = (directory: string, name: string) => readFileSync(`${directory}/${name}`, 'utf8')
  const { endpoints, credentials: own, stranger } = devnet
  for (const [authority, holder] of [[stranger, own], [own, stranger]] as const) {
    const credentials = { ca: read(authority, 'ca.crt'), cert: read(holder, 'tls.crt'), key: read(holder, 'tls.key') }
    const client = node.connect({ endpoints, credentials })
    t.after(() => { client.close() })
    await assert.rejects(client.openSession('stranger'), { code: Code.Unauthenticated, message: /TLS with/ })
  }
  const strangerPem = { cert: read(stranger, 'tls.crt'), key: read(stranger, 'tls.key') }
  for (const [pem, message] of [[devnet.foreignReplica, /not of a replica/], [strangerPem, /purpose/]] as const) {
    const impostor = createSecureServer(pem, (_, response) => response.end())
    await once(impostor.listen(0, '127.0.0.1'), 'listening')
    const { port } = impostor.address() as AddressInfo
    const client = node.connect({ endpoints: [`127.0.0.1:${port}`], credentials: stranger })
    t.after(() => { client.close(); impostor.close() })
    await assert.rejects(client.openSession('stranger'), { code: Code.Unauthenticated, message })
  }
  assert.throws(() => node.connect({ endpoints, credentials: `${own}/missing` }), /read the credentials in .*ENOENT/)
})

await test('L1 confirms a balance, and refutes a changed proof', async t => {
  const client = connect(t), { balances } = await client.service(StateService).listBalances({ account: 1n })
  const want = balances.find(({ asset }) => asset === 1)
  assert(want?.locked)
  await until(async () => {
    const { available, locked } = await client.verifyBalance(devnet.l1, 1n, 1)
    return available === want.available && locked === want.locked
  })
  const prefix = (account: number) => Uint8Array.of(4, 0, 0, 0, 0, 0, 0, 0, account)
  const { records } = await client.proveRange(devnet.l1, prefix(1), prefix(2))
  assert.deepEqual(records.map(({ key }) => key.at(-1)), balances.map(({ asset }) => asset))
  await assert.rejects(verifyBalance(async keys => {
    const request = { head: Head.FINALIZED, keys: keys.map(value => ({ record: { case: 'raw' as const, value } })) }
    const { header, proof } = await client.service(VerifyService).prove(request)
    return { header, proof: (proof?.encoding ?? new Uint8Array()).map((byte, i) => i === 40 ? byte ^ 1 : byte) }
  }, devnet.l1, 1n, 1), Refuted)
})

/** A core for bids that rest. TestSequencerExample runs a real engine, in both modes and through faults. */
function newCore(): Core {
  let orders = 0n
  const rest = (o: Pick<Order, 'market' | 'price' | 'account' | 'clientOrderId'>, size: bigint) => {
    orders = wrap(orders + weight(1n, BigInt(o.market), 0n, o.price, o.account, o.clientOrderId) * size)
  }
  return {
    load(page) { for (const { order } of page.orders) if (order) rest(order, order.remaining) },
    follow({ kind }) { if (kind.case === 'place') rest(kind.value, kind.value.size) },
    checksums: () => ({ orders }),
  }
}

await test('a core leads, attests, and hands over', async t => {
  const client = connect(t), stop = new AbortController(), options = { name: 'a', newCore, leaseMs: 60_000 }
  await assert.rejects(new Sequencer(client, { ...options, mode: CoreMode.CHECKED }).serve(stop.signal), /match/)
  await assert.rejects(new Sequencer(client, { ...options, mode: CoreMode.ATTESTED, leaseMs: 1 }).serve(stop.signal),
    { code: Code.InvalidArgument })
  const start = (name: string, more: { standby?: true, takeOver?: true }) => {
    const end = new AbortController(), its = new Sequencer(client, { ...options, ...more, name, mode })
    const done = its.serve(end.signal)
    return { is: (role: string) => until(() => its.status?.role === role), stop: () => { end.abort(); return done } }
  }
  const mode = CoreMode.ATTESTED, standby = start('b', { standby: true })
  await standby.is('standby')
  const sequencer = new Sequencer(client, { ...options, mode })
  const served = sequencer.serve(stop.signal)
  await until(() => sequencer.status?.role === 'primary')
  await assert.rejects(sequencer.submit(bid(0)), NotExecuted)
  const { batch } = await sequencer.submit(bid())
  await until(async () => ((await client.service(VerifyService).layers({})).heads?.attested ?? 0n) >= batch)
  stop.abort()
  await served
  await standby.is('primary')
  const usurper = start('c', { takeOver: true })
  await usurper.is('primary')
  await standby.stop()
  await usurper.stop()
  const { lease } = await client.service(CoreService).getLease({})
  assert.deepEqual([lease?.epoch, lease?.holder, lease?.endCause], [3n, 'c', 'resigned'])
})

await test('in checked mode, neither a rejection by policy nor a malformed order ends the lease', async t => {
  const client = connect(t), stop = new AbortController()
  await client.service(AdminService).changeSetting({ name: 'risk.daily_withdrawals.1', value: '100' })
  const newMatcher = (): Matcher => {
    const core = newCore()
    return { ...core, match(transition, id) { core.follow(transition, id); return 1 }, accountFor: () => 9n }
  }
  const named = (clientOrderId: bigint) =>
    ({ kind: { case: 'place', value: { ...bid().kind?.value, clientOrderId } } }) as TransitionInit
  const value = { account: 1n, asset: 1, amount: 60n, address: new Uint8Array(20).fill(9) }
  const withdrawal: TransitionInit = { kind: { case: 'withdraw', value } }
  const options = { name: 'a', newCore: newMatcher, mode: CoreMode.CHECKED, leaseMs: 60_000, refuseUsedIdsMs: 600_000 }
  await client.service(CoreService).release({ reason: 'test' })
  await (await client.openSession('earlier', { refuseUsedIdsMs: 600_000 })).submit(named(1n))
  const sequencer = new Sequencer(client, options), served = sequencer.serve(stop.signal)
  await until(() => sequencer.status?.role === 'primary')
  const outcomes = await Promise.all([withdrawal, withdrawal, bid(0), named(1n), named(2n), named(2n), named(3n)].map(
    each => sequencer.submit(each).then(({ codeName }) => codeName, (e: unknown) => reasonOf((e as Error).cause))))
  const duplicate = 'duplicate_client_id'
  assert.deepEqual(outcomes, ['accepted', 'withdrawal_limit', 'INVALID', duplicate, 'accepted', duplicate, 'accepted'])
  stop.abort()
  await served
})
