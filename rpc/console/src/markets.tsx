import { call } from './api'
import { Book } from './book'
import { Candles } from './candles'
import { amount, decimalsOf, word } from './format'
import type { Asset, Market } from './messages'
import { Command, Panel, Trouble } from './parts'
import { local, usePoll } from './poll'
import type { Scale } from './trades'
import { Trades } from './trades'

const most = 32 // links; any other market can be opened by its number

async function list(signal: AbortSignal): Promise<number[]> {
  const { markets } = await call<{ markets: Market[] }>('StateService/ListMarkets', { limit: most, ...local }, signal)
  return markets.map(m => m.id)
}

function Rules({ market, scale }: { market: Market, scale: Scale }) {
  const percent = (fee: number) => `${(fee / 10_000).toFixed(4).replace(/0{1,2}$/, '')} %`
  return (
    <Panel title="Rules" name="rules">
      <dl>
        <dt>Status</dt><dd>{word(market.status, 'MARKET_STATUS_')}</dd>
        <dt>Traded</dt><dd>asset {market.base}</dd>
        <dt>Paid with</dt><dd>asset {market.quote}</dd>
        <dt>Price step</dt><dd>{amount(market.tick, scale.price, scale.priceShown)}</dd>
        <dt>Size step</dt><dd>{amount(market.lot, scale.size, scale.sizeShown)}</dd>
        <dt>Fee of the resting order</dt><dd>{percent(market.makerFee)}</dd>
        <dt>Fee of the incoming order</dt><dd>{percent(market.takerFee)}</dd>
      </dl>
      <details>
        <summary>Halt this market</summary>
        <Command text={`holdfast market update ${market.id} --status halted`} />
      </details>
    </Panel>
  )
}

async function describe(id: number, signal: AbortSignal): Promise<{ market: Market, scale: Scale }> {
  const { market } = await call<{ market: Market }>('StateService/GetMarket', { market: id, ...local }, signal)
  const assets = await Promise.all([market.base, market.quote].map(asset => call<{ asset: Asset }>('StateService/GetAsset', { asset, ...local }, signal)))
  const [size = 0, price = 0] = assets.map(a => a.asset.decimals)
  return { market, scale: { price, priceShown: decimalsOf(market.tick, price), size, sizeShown: decimalsOf(market.lot, size) } }
}

export function Markets({ id }: { id: number }) {
  const { value: markets } = usePoll('markets', 30_000, list)
  const { value: open, error } = usePoll(`market ${id}`, 5000, signal => describe(id, signal))
  const other = (event: Event) => {
    event.preventDefault()
    const text = new FormData(event.currentTarget as HTMLFormElement).get('market')
    if (typeof text === 'string' && text) location.hash = `#/markets/${text}`
  }
  return (
    <>
      <nav class="choice" aria-label="Markets">
        <div class="links">
          {(markets ?? []).map(m => <a key={m} href={`#/markets/${m}`} aria-current={m === id ? 'page' : undefined}>Market {m}</a>)}
        </div>
        <form onSubmit={other}>
          <label>Market number <input name="market" type="number" min="1" max="4294967295" required /></label>
          <button>Open</button>
        </form>
      </nav>
      {error && !open ? <Trouble error={error} what={`market ${id}`} /> : null}
      {open ? (
        <div class="panels market">
          <Candles market={id} scale={open.scale} />
          <Book market={id} scale={open.scale} />
          <Trades market={id} scale={open.scale} />
          <Rules market={open.market} scale={open.scale} />
        </div>
      ) : null}
    </>
  )
}
