// Forces what a busy cluster does by chance: answers that are late or fail, numbers that grow, lists that change their
// length, and each fault. The answers are the devnet's, changed on their way. Nothing may move or be obscured.
import type { DescMethodUnary, DescMessage, MessageShape } from '@bufbuild/protobuf'
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import * as pb from '@holdfast-rollup/client'
import type { Page, Route } from '@playwright/test'
import { expect } from '@playwright/test'
import { checkLink, devnet, settled, site, test } from './devnet'
import { covered, cutOff, displaced, screens, watchLayout } from './layout'

test.beforeAll(settled)

const { status, submitLatency } = pb.AdminService.method, { listAlerts, getJournal } = pb.AlertService.method
const { layers, consistency, listWithdrawals } = pb.VerifyService.method, { listMembers } = pb.MembersService.method
const { listTrades, listCandles } = pb.MarketService.method, { audit } = pb.AuditService.method
const { getBatch, listBalances, listMarkets, listOrders } = pb.StateService.method

/** What happens to the calls of a method. `real` gets the devnet's first answer. */
type Change = [method: string, answer: 'late' | ((route: Route, real: () => Promise<Uint8Array>) => Promise<void>)]

/** The answers of one moment, and the texts by which a page shows that it has them. Other calls go to the devnet. */
interface Scene { changes: Change[], shows: (string | RegExp)[] }

function edit<O extends DescMessage>(
  { name, output }: DescMethodUnary<DescMessage, O>, change: (answer: MessageShape<O>) => void,
): Change {
  return [name, async (route, real) => {
    const answer = fromBinary(output, await real())
    change(answer)
    await route.fulfill({ contentType: 'application/proto', body: Buffer.from(toBinary(output, answer)) })
  }]
}

const fail = (...methods: { name: string }[]) => methods.map(({ name }): Change =>
  [name, route => route.fulfill({ status: 400, json: { code: 'failed_precondition', message: 'a drill' } })])

/** Holds the calls until a later scene answers them. */
const late = (...methods: { name: string }[]) => methods.map(({ name }): Change => [name, 'late'])

/** Shows the scenes one after the other, and looks at each on a screen of each size. */
async function play(page: Page, url: string, scenes: Scene[]) {
  const held = new Set<Route>(), answers = new Map<string, Uint8Array>()
  let changes = new Map(scenes[0]?.changes)
  const serve = async (route: Route) => {
    const method = route.request().url().replace(/.*\//, ''), answer = changes.get(method)
    if (answer === 'late') return held.add(route)
    held.delete(route)
    const real = async () => {
      const known = answers.get(method)
      if (known) return known
      const response = await route.fetch(), body = await response.body()
      if (!response.ok()) throw new Error(body.toString())
      answers.set(method, body)
      return body
    }
    // If the devnet fails, or the page has given up, the page asks again.
    return (answer ? answer(route, real) : route.continue()).catch(() => route.abort().catch(() => undefined))
  }
  const methods = new Set(scenes.flatMap(scene => scene.changes.map(([name]) => name)))
  await page.route(new RegExp(`/(${[...methods].join('|')})$`), serve)
  await page.emulateMedia({ reducedMotion: 'reduce' })
  await watchLayout(page)
  await page.goto(url)
  for (const [i, scene] of scenes.entries()) {
    changes = new Map(scene.changes)
    for (const route of [...held]) void serve(route)
    for (const text of scene.shows) await expect(page.locator('body')).toContainText(text)
    for (const [size, width] of screens) {
      expect.soft(await displaced(page, width), `moved in scene ${i}, ${size}`).toEqual([])
      expect.soft(await covered(page), `covered in scene ${i}, ${size}`).toEqual([])
      expect.soft(await cutOff(page), `cut off in scene ${i}, ${size}`).toEqual([])
    }
  }
}

const most = 2n ** 64n - 1n, far = 98_765_432n, now = BigInt(Date.now()), yesterday = now - 86_400_000n
const times = <T>(n: number, make: (i: bigint) => T) => Array.from({ length: n }, (_, i) => make(BigInt(i)))

const pairs = ['local_zkvm', 'local_da', 'local_l1', 'l1_da', 'replicas', 'audit', 'local_core']

const verdicts = (n: number, kind: pb.VerdictKind, money?: pb.SolvencyKind) => edit(consistency, a => {
  a.verdicts = pairs.slice(0, n).map(pair => create(pb.VerdictSchema, { layers: pair, kind, batch: far }))
  a.consistent = kind === pb.VerdictKind.CONSISTENT
  a.solvency = money ? create(pb.SolvencySchema, { kind: money }) : undefined
})

/** A cluster that has run for years, and of which everything that can be wrong is. */
const troubled = [
  edit(status, a => { a.openBatch = create(pb.OpenBatchSchema, { number: far + 1n, transitions: 1_000_000 }) }),
  edit(layers, a => {
    const behind = far - 1_000_000n
    a.heads = create(pb.HeadsSchema, { sealed: far, published: far, executed: far, committed: behind, finalized: 9n })
    a.l1Latest = create(pb.BlockRefSchema, { number: most })
  }),
  edit(listMembers, a => {
    Object.assign(a, { leader: '', healthyVoters: 0 })
    const problem = 'keeps the committed entries 98765432 to 98765433, which node2 lacks: and a long remedy'
    for (const m of a.members) Object.assign(m, { leader: false, healthy: false, lastContactMs: 1n, problem })
  }),
  verdicts(pairs.length, pb.VerdictKind.FOREIGN, pb.SolvencyKind.MISMATCH),
  edit(listAlerts, a => {
    a.alerts = times(12, i => create(pb.AlertSchema, { name: `Alert${i}`, text: 'f'.repeat(64) }))
  }),
  edit(getJournal, a => {
    a.samples = times(3, i =>
      create(pb.JournalSampleSchema, { timeMs: yesterday + i, applied: i * far, notFinal: far }))
    a.events = times(12, i =>
      create(pb.JournalEventSchema, { kind: pb.JournalEventKind.STARTED, subject: 'node9', timeMs: yesterday + i }))
  }),
]

test('the overview stays in place', ({ page }) => play(page, site(), [
  { changes: [...fail(layers), ...late(listAlerts)], shows: ['cannot show its batches'] },
  { changes: [...fail(listMembers, consistency, getJournal), ...late(listAlerts)], shows: ['show its verdicts'] },
  { changes: [verdicts(1, pb.VerdictKind.CONSISTENT), ...late(listAlerts)], shows: ['may fail', 'Local and zkVM'] },
  {
    changes: troubled,
    shows: ['000 transitions', /551\s615/, 'No healthy majority', "another sender's", '12 alerts', /peak 98\s765/],
  },
  {
    changes: [
      edit(status, a => { a.contract = create(pb.ContractStatusSchema, { frozen: true, frozenBatch: far }) }),
      ...fail(listMembers, consistency, listAlerts, audit, submitLatency),
    ],
    shows: ['The contract is frozen', 'state unknown', 'cannot show its verdicts', 'cannot show its alerts'],
  },
  { changes: fail(status), shows: ['Continue on'] },
  { changes: [], shows: ['Trading runs', 'may fail'] },
]))

test('a watcher names its contract and tokens', ({ page }) => play(page, site(), [{
  changes: [
    edit(status, a => { a.state = 'watcher' }),
    edit(consistency, a => {
      const token = new Uint8Array(20).fill(0xab)
      if (a.solvency) a.solvency.assets = [create(pb.AssetSolvencySchema, { asset: 1, listed: true, token })]
    }),
  ],
  shows: [`--contract ${devnet.contract}`, `USDC, asset 10x${'ab'.repeat(20)}`],
}]))

test('a halt names its operator only if no other can have caused it', ({ page }) => {
  const call = (subject: string, method: string) => ({ kind: 'operator', subject, detail: `AdminService/${method} ` })
  const outcome = (n: number, was = 'done') => ({ kind: 'outcome', detail: `entry ${n}, AdminService/Halt: ${was}` })
  const halt = (reason: string) => ({ kind: 'halt', subject: 'intake', detail: `operator: ${reason}` })
  const entries = [
    call('ann', 'Halt'), call('bob', 'Halt'), halt('one'), outcome(1), outcome(2),
    call('eve', 'Halt'), call('bob', 'Resume'), halt('two'), outcome(6),
    call('ann', 'Halt'), outcome(10, 'unknown: too late'), halt('three'),
  ].map((entry, i) => create(pb.AuditEntrySchema, { ...entry, number: BigInt(i + 1) }))
  return play(page, site(), [{
    changes: [edit(audit, a => { a.entries = entries }), edit(getJournal, a => { a.events = [] })],
    shows: ['An operator gave the reason “one”', 'eve gave the reason “two”', 'ann gave the reason “three”'],
  }])
})

const leaderless = edit(listMembers, a => { a.leader = '' })

const trades = (n: number, size: bigint, timeMs: bigint) => edit(listTrades, a => {
  a.trades = times(n, () => create(pb.TradeSchema, { timeMs, fill: { market: 1, size, price: size, makerFee: size } }))
})

const candles = (price: bigint, startMs: bigint) => edit(listCandles, a => {
  a.candles = [create(pb.CandleSchema, { startMs, open: price, high: price, low: price, close: price })]
})

test('a market stays in place', ({ page }) => play(page, `${site()}/#/markets/1`, [
  { changes: late(listMarkets, listTrades, listCandles), shows: ['Markets'] },
  { changes: [...late(listTrades), ...fail(listCandles)], shows: ['cannot show the candles'] },
  { changes: [trades(21, 1n, now), candles(1_230_000n, 0n)], shows: ['1.23 USDC', /Time0\.00/] },
  { changes: [trades(21, most, yesterday), candles(most, yesterday)], shows: [/709\.55 USDC/, /Time18\s446/] },
  { changes: [...fail(listTrades), leaderless], shows: ['cannot show the trades', 'No replica leads'] },
]))

/** Full pages of an account's lists. */
const activity = (units: bigint, timeMs: bigint, head: pb.Head) => [
  trades(5, units, timeMs),
  edit(listBalances, a => { for (const b of a.balances) Object.assign(b, { available: units, locked: units }) }),
  edit(listOrders, a => {
    a.orders = times(5, () => create(pb.OrderSchema, { id: units, market: 1, remaining: units, price: units }))
  }),
  edit(listWithdrawals, a => {
    a.withdrawals = times(5, index => create(pb.WithdrawalSchema, { index, asset: 1, amount: units, batch: far, head }))
  }),
]

test('an account stays in place', ({ page }) => play(page, checkLink, [
  { changes: [...late(listOrders, listWithdrawals), ...fail(listTrades)], shows: ['cannot show the trades'] },
  { changes: activity(1n, now, pb.Head.SEALED), shows: ['Sell 0.0000', 'Bought 0.0000', 'waits for L1'] },
  {
    changes: activity(most, yesterday, pb.Head.COMMITTED),
    shows: [/USDC18\s446/, 'Sell 184', 'Bought 184', 'waits for verification'],
  },
  {
    changes: [...fail(listBalances, listOrders), leaderless],
    shows: ['cannot show the current balances', 'cannot show the orders', 'No replica leads'],
  },
]))

/** Batch 1 at a stage of its way. `sent` counts its transactions: the commit, and the verification. */
const batch = (head: pb.Head, sent: number, block: bigint): Change => [getBatch.name, route => {
  const [commitTx, verifyTx] = times(sent, () => new Uint8Array(32)), hash = new Uint8Array(32)
  const body = toBinary(getBatch.output, create(getBatch.output, { batch: {
    number: 1n, preRoot: hash, postRoot: hash, headerHash: hash, payloadHash: hash, reportedBy: times(sent, String),
    head, commitTx, verifyTx, commitBlock: block, verifyBlock: block,
  } }))
  return route.fulfill({ contentType: 'application/proto', body: Buffer.from(body) })
}]

test('a batch stays in place', ({ page }) => play(page, `${site()}/#/batch/1`, [
  { changes: [batch(pb.Head.SEALED, 0, 0n), ...late(status)], shows: ['It is sealed'] },
  { changes: [batch(pb.Head.COMMITTED, 2, 0n)], shows: ['in no block yet'] },
  { changes: [...fail(getBatch), leaderless], shows: ['cannot show batch 1', 'No replica leads'] },
  { changes: [batch(pb.Head.PROVEN, 2, far)], shows: ['not final yet. It was executed'] },
  { changes: [batch(pb.Head.FINALIZED, 0, 0n)], shows: ['no longer keeps'] },
]))

/** Adds two members, at the addresses of the other replicas. */
const five = edit(listMembers, a => { a.members.push(...a.members.slice(1).map(m => ({ ...m, id: `${m.id}b` }))) })

test('a replica of five that is gone leads to two others, even if it never stated its id', async ({ page }) => {
  const sealed = batch(pb.Head.SEALED, 0, 0n), gone = [sealed, five, ...fail(status)]
  await play(page, `${site()}/#/batch/1`, [
    { changes: gone, shows: ['It is sealed', 'The replica, which', 'answer.Continue on node2Continue on node3Batch'] },
    { changes: [sealed], shows: ['Trading runs'] },
    { changes: gone, shows: ['node1, which', 'Continue on node2Continue on node3Batch'] },
  ])
})
