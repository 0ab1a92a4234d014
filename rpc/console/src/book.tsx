import { amount } from './format'
import type { BookEvent, Level } from './messages'
import { Panel, Trouble } from './parts'
import type { Copy } from './stream'
import { useStream } from './stream'
import type { Scale } from './trades'

const levels = 10

interface Best { bids: Level[], asks: Level[] }

/** Whether a whole number in decimal digits is the smaller one. */
const below = (a: string, b: string) => a.length === b.length ? a < b : a.length < b.length

/** The best levels of one side, found in one pass: a book may have many. */
function best(side: Map<string, Level>, better: (a: string, b: string) => boolean): Level[] {
  const out: Level[] = []
  for (const level of side.values()) {
    const last = out[levels - 1]
    if (last && !better(level.price, last.price)) continue
    const at = out.findIndex(l => better(level.price, l.price))
    out.splice(at < 0 ? out.length : at, 0, level)
    out.length = Math.min(out.length, levels)
  }
  return out
}

/** A copy of a book, kept as rpc/README.md says. */
function copyOfBook(): Copy<BookEvent, Best> {
  const bids = new Map<string, Level>(), asks = new Map<string, Level>()
  const set = (side: Map<string, Level>, changed: Level[]) => {
    for (const level of changed) {
      if (level.size === '0') side.delete(level.price)
      else side.set(level.price, level)
    }
  }
  return {
    take: update => {
      if (update[0]?.update !== 'BOOK_UPDATE_CHANGE') {
        bids.clear()
        asks.clear()
      }
      for (const message of update) {
        set(bids, message.bids)
        set(asks, message.asks)
      }
    },
    picture: () => ({ bids: best(bids, (a, b) => below(b, a)), asks: best(asks, below) }),
  }
}

function Side({ name, side, scale, most }: { name: 'bid' | 'ask', side: Level[], scale: Scale, most: bigint }) {
  const rows = Array.from({ length: levels }, (_, i) => side[i])
  if (name === 'ask') rows.reverse() // the best price is next to the middle
  return (
    <tbody class={name}>
      {rows.map((level, i) => (
        <tr key={i} style={{ '--share': level ? Number(BigInt(level.size) * 1000n / most) / 1000 : 0 }}>
          <td>{level ? amount(level.price, scale.price, scale.priceShown) : ' '}</td>
          <td>{level ? amount(level.size, scale.size, scale.sizeShown) : ''}</td>
          <td>{level ? level.orders : ''}</td>
        </tr>
      ))}
    </tbody>
  )
}

export function Book({ market, scale }: { market: number, scale: Scale }) {
  const { value: { bids, asks } = { bids: [], asks: [] }, error } = useStream('SequencerService/WatchBook', { market }, copyOfBook)
  const most = [...bids, ...asks].reduce((m, l) => BigInt(l.size) > m ? BigInt(l.size) : m, 1n)
  const [bid, ask] = [bids[0], asks[0]]
  return (
    <Panel title="Order book" name="book">
      <table>
        <thead><tr><th scope="col">Price</th><th scope="col">Size</th><th scope="col">Orders</th></tr></thead>
        <Side name="ask" side={asks} scale={scale} most={most} />
        <tbody class="spread">
          <tr key={Boolean(bid && ask)}><td colSpan={3}>{bid && ask ? `Spread ${amount(String(BigInt(ask.price) - BigInt(bid.price)), scale.price, scale.priceShown)}` : 'One side is empty.'}</td></tr>
        </tbody>
        <Side name="bid" side={bids} scale={scale} most={most} />
      </table>
      {error ? <Trouble error={error} what="order book" /> : null}
    </Panel>
  )
}
