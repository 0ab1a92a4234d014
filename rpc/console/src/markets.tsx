import { MarketStatus } from '@holdfast-rollup/client'
import { Book } from './book'
import { Candles } from './candles'
import { Command, Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'
import { Trades } from './trades'
import type { Pair } from './units'
import { assetName, marketName, money, pairOf } from './units'

const limit = 32 // links; any other market can be opened by its number

function Rules({ pair: { market, base, quote } }: { pair: Pair }) {
  const percent = (fee: number) => `${(fee / 10_000).toFixed(4).replace(/0{1,2}$/, '')} %`
  return (
    <Panel title="Rules" name="rules">
      <dl>
        <dt>Number</dt><dd>{market.id}</dd>
        <dt>Status</dt><dd>{MarketStatus[market.status].toLowerCase().replace('_', ' ')}</dd>
        <dt>Traded</dt><dd>{assetName(base)}</dd>
        <dt>Paid with</dt><dd>{assetName(quote)}</dd>
        <dt>Tick</dt><dd>{money(market.tick, quote)}</dd>
        <dt>Lot</dt><dd>{money(market.lot, base)}</dd>
        <dt>Maker fee</dt><dd>{percent(market.makerFee)}</dd>
        <dt>Taker fee</dt><dd>{percent(market.takerFee)}</dd>
      </dl>
      <details>
        <summary>Halt this market</summary>
        <Command text={`holdfast market update ${market.id} --status halted`} />
      </details>
    </Panel>
  )
}

export function Markets({ id }: { id: number }) {
  const list = usePoll('markets', 5000, o => api.state.listMarkets({ limit, read }, o))
  const { value: pair, error } = usePoll(`market ${id}`, 5000, () => pairOf(id))
  const other = (event: Event) => {
    event.preventDefault()
    const text = new FormData(event.currentTarget as HTMLFormElement).get('market')
    if (typeof text === 'string' && text) location.hash = `#/markets/${text}`
  }
  if (!list.value) return <Trouble error={list.error} what="its markets" /> // the links may need several lines
  return (
    <>
      <nav class="choice" aria-label="Markets">
        {list.value.markets.map(m => (
          <a key={m.id} href={`#/markets/${m.id}`} aria-current={m.id === id ? 'page' : undefined}>{marketName(m)}</a>
        ))}
        <form onSubmit={other}>
          <label>Market number <input name="market" type="number" min="1" max="4294967295" required /></label>
          <button>Open</button>
        </form>
      </nav>
      {pair ? (
        <div class="panels market">
          <Candles pair={pair} />
          <Book pair={pair} />
          <Trades pair={pair} />
          <Rules pair={pair} />
        </div>
      ) : <Trouble error={error} what={`market ${id}`} />}
    </>
  )
}
