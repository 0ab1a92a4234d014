// An account's orders, trades and withdrawals, a page at a time.
import type { Fill, FillMark, Withdrawal } from '@holdfast-rollup/client'
import { Head, Side } from '@holdfast-rollup/client'
import { useRef, useState } from 'preact/hooks'
import { Fit } from './fit'
import { clock, grouped } from './format'
import { Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'
import { assetOf, marketName, money, pairOf } from './units'

const limit = 5 // rows of a page

interface Row { tone: string, title: string, detail: string, href?: string }

/** `next` is where the next page begins, if there is one. */
interface Page<Cursor> { rows: Row[], next?: Cursor }

interface ListProps<Cursor> {
  title: string
  name: string
  empty: string
  everyMs: number
  load: (from: Cursor | undefined, options: { signal: AbortSignal }) => Promise<Page<Cursor>>
}

function List<Cursor>({ title, name, empty, everyMs, load }: ListProps<Cursor>) {
  const [cursors, setCursors] = useState<Cursor[]>([])
  const { value, error } = usePoll(`page ${cursors.length}`, everyMs, o => load(cursors.at(-1), o))
  const next = value?.next
  return (
    <Panel title={title} name={`activity ${name}`}>
      <div class="pager">
        <button aria-label={`Previous page of ${name}`} disabled={!cursors.length}
          onClick={() => { setCursors(cursors.slice(0, -1)) }}>‹</button>
        <button aria-label={`Next page of ${name}`} disabled={next === undefined}
          onClick={() => { if (next !== undefined) setCursors([...cursors, next]) }}>›</button>
      </div>
      <ul>
        {value?.rows.map(({ tone, title, detail, href }, row) => (
          <li key={row} class={tone}>
            <span class="dot" aria-hidden="true" />
            <Fit text={title} />
            <a class="detail" href={href}><Fit text={detail} /></a>
          </li>
        ))}
      </ul>
      {value?.rows.length === 0 ? <p class="quiet">{cursors.length ? 'There are no more.' : empty}</p> : null}
      <Trouble error={error} what={`the ${name}`} />
    </Panel>
  )
}

export function Orders({ account }: { account: bigint }) {
  const load: ListProps<bigint>['load'] = async (after, o) => {
    const { orders, more } = await api.state.listOrders({ account, after, limit, read }, o)
    const rows = orders.map(async ({ id, market, side, remaining, price, postOnly }) => {
      const pair = await pairOf(market), buys = side === Side.BID
      return {
        tone: buys ? 'bid' : 'ask', title: `${buys ? 'Buy' : 'Sell'} ${pair.terms(remaining, price)}`,
        detail: `${marketName(pair.market)} · order ${id}${postOnly ? ' · post-only' : ''}`,
      }
    })
    return { rows: await Promise.all(rows), next: more ? orders.at(-1)?.id : undefined }
  }
  return <List title="Open orders" name="orders" empty="This account has no open order." everyMs={2000} load={load} />
}

/** A trade from the point of view of one of its two accounts. */
async function tradeRow(account: bigint, fill: Fill, timeMs: bigint): Promise<Row> {
  const pair = await pairOf(fill.market), took = fill.takerAccount === account
  const bought = took === (fill.takerSide === Side.BID), fee = took ? fill.takerFee : fill.makerFee
  return {
    tone: bought ? 'bid' : 'ask', title: `${bought ? 'Bought' : 'Sold'} ${pair.terms(fill.size, fill.price)}`,
    detail: `${clock(timeMs)} · ${took ? 'taker' : 'maker'} · fee ${money(fee, pair.quote)}`,
  }
}

export function AccountTrades({ account }: { account: bigint }) {
  const load: ListProps<FillMark>['load'] = async (before, o) => {
    const { trades, more } = await api.market.listTrades({ account, before, limit, read }, o)
    const rows = trades.flatMap(({ fill, timeMs }) => fill ? [tradeRow(account, fill, timeMs)] : [])
    return { rows: await Promise.all(rows), next: more ? trades.at(-1)?.mark : undefined }
  }
  return <List title="Recent trades" name="trades" empty="This account has no recent trade." everyMs={2000}
    load={load} />
}

function withdrawalState({ head, paid }: Withdrawal, frozen: boolean): [string, string] {
  if (paid) return ['well', 'paid on L1']
  if (head === Head.PROVEN || head === Head.FINALIZED) {
    return paid === false ? ['ready', 'ready to claim'] : ['unknown', 'verified, perhaps paid']
  }
  if (frozen) return ['broken', 'void since the freeze']
  return ['warned', head === Head.COMMITTED ? 'waits for verification' : 'waits for L1']
}

async function withdrawalRow(w: Withdrawal, frozen: boolean): Promise<Row> {
  const [tone, state] = withdrawalState(w, frozen)
  return {
    tone, title: `${money(w.amount, await assetOf(w.asset))}, ${state}`,
    detail: `Withdrawal ${w.index}${w.batch ? ` in batch ${grouped(w.batch)}` : ''}`,
    href: w.batch ? `#/batch/${w.batch}` : undefined,
  }
}

const maxListed = 1000 // withdrawals in one answer

/** The withdrawals to an address. Those with an index below `final` are all there, and will not change. */
interface Known { all: Withdrawal[], final: bigint }

/** Moves an index below which all withdrawals of the exchange are final about halfway to their end, or further. */
async function advance(final: bigint, o: { signal: AbortSignal }): Promise<bigint> {
  for (let step = 256n; ; step *= 2n) {
    const { withdrawals: [w] } = await api.verify.listWithdrawals({ first: final + step, limit: 1 }, o)
    if (w?.head !== Head.FINALIZED) return final
    final = w.index
  }
}

/** The replica finds an address's withdrawals by reading everybody's, so the page does not ask for final ones again. */
async function update(known: Known, address: Uint8Array, o: { signal: AbortSignal }): Promise<Known> {
  const final = await advance(known.final, o), all = known.all.filter(w => w.index < known.final)
  for (let first = known.final; ; first = (all.at(-1)?.index ?? 0n) + 1n) {
    const { withdrawals } = await api.verify.listWithdrawals({ address, first, limit: maxListed }, o)
    all.push(...withdrawals)
    if (withdrawals.length < maxListed) return { all, final }
  }
}

export function Withdrawals({ address, frozen }: { address: Uint8Array, frozen: boolean }) {
  const known = useRef<Known>({ all: [], final: 0n })
  const load: ListProps<number>['load'] = async (end, o) => {
    const { all } = known.current = await update(known.current, address, o)
    const begin = Math.max(0, (end ?? all.length) - limit), page = all.slice(begin, end)
    if (!page[0]) return { rows: [] }
    const request = { address, first: page[0].index, limit: page.length, askL1: true }
    const { withdrawals } = await api.verify.listWithdrawals(request, o)
    const rows = await Promise.all(withdrawals.reverse().map(w => withdrawalRow(w, frozen)))
    return { rows, next: begin || undefined }
  }
  const empty = "Nothing was withdrawn to this account's address."
  return <List key={frozen} title="Withdrawals" name="withdrawals" empty={empty} everyMs={4000} load={load} />
}
