import type { Book as Copy, Level } from '@holdfast-rollup/client'
import { Cell, Fit } from './fit'
import { Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { client } from './replica'
import type { Pair } from './units'
import { assetName } from './units'

const levels = 10
const paintMs = 250 // between two pictures, however many updates there are

interface Best { bids: Level[], asks: Level[] }

/** Shows the best levels until the signal ends the watch. The client resumes a stream that breaks off. */
async function follow(market: number, signal: AbortSignal, show: (best: Best) => void): Promise<never> {
  let changed: Copy | undefined
  const painter = setInterval(() => {
    if (changed) show({ bids: changed.bids(levels), asks: changed.asks(levels) })
    changed = undefined
  }, paintMs)
  try {
    for await (const book of client.watchBook({ market }, { signal })) changed = book
    throw new Error('the watch ended')
  } finally {
    clearInterval(painter)
  }
}

function Side({ name, side, pair, most }: { name: 'bid' | 'ask', side: Level[], pair: Pair, most: bigint }) {
  const rows = Array.from({ length: levels }, (_, i) => side[i])
  if (name === 'ask') rows.reverse() // the best price is next to the middle
  return (
    <tbody class={name}>
      {rows.map((level, i) => (
        <tr key={i} style={{ '--share': level ? Number(level.size * 1000n / most) / 1000 : 0 }}>
          <Cell text={level ? pair.price(level.price) : ''} />
          <Cell text={level ? pair.size(level.size) : ''} />
          <Cell text={level ? String(level.orders) : ''} />
        </tr>
      ))}
    </tbody>
  )
}

/** The heads of a price and a size column. */
export function Units({ pair: { base, quote } }: { pair: Pair }) {
  return <><th scope="col">Price, {assetName(quote)}</th><th scope="col">Size, {assetName(base)}</th></>
}

export function Book({ pair }: { pair: Pair }) {
  const { id } = pair.market
  const { value, error } = usePoll<Best>(`book ${id}`, 1000, ({ signal }, show) => follow(id, signal, show))
  const { bids = [], asks = [] } = value ?? {}
  const most = [...bids, ...asks].reduce((m, l) => l.size > m ? l.size : m, 1n)
  const [bid, ask] = [bids[0], asks[0]]
  const spread = bid && ask ? `Spread ${pair.price(ask.price - bid.price)}` : 'One side is empty.'
  return (
    <Panel title="Order book" name="book">
      <table>
        <thead><tr><Units pair={pair} /><th scope="col">Orders</th></tr></thead>
        <Side name="ask" side={asks} pair={pair} most={most} />
        <tbody class="spread"><tr><td colSpan={3}><Fit text={value ? spread : ''} /></td></tr></tbody>
        <Side name="bid" side={bids} pair={pair} most={most} />
      </table>
      <Trouble error={error} what="the order book" />
    </Panel>
  )
}
