import { amount, clock } from './format'
import type { Trade } from './messages'
import { Panel, Trouble } from './parts'
import { local, useCall } from './poll'

const rows = 21

export interface Scale { price: number, priceShown: number, size: number, sizeShown: number }

export function Trades({ market, scale }: { market: number, scale: Scale }) {
  const { value, error } = useCall<{ trades: Trade[] }>('MarketService/ListTrades', { market, limit: rows, ...local })
  return (
    <Panel title="Trades" name="trades">
      <table>
        <thead><tr><th scope="col">Price</th><th scope="col">Size</th><th scope="col">Time</th></tr></thead>
        <tbody>
          {value?.trades.map(({ fill: t, timeMs }, row) => (
            <tr key={row} class={t.takerSide === 'SIDE_BID' ? 'bid' : 'ask'}>
              <td>{amount(t.price, scale.price, scale.priceShown)}</td>
              <td>{amount(t.size, scale.size, scale.sizeShown)}</td>
              <td>{clock(Number(timeMs))}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {error ? <Trouble error={error} what="trades" /> : value?.trades.length === 0 ? <p class="quiet">This market has no recent trades.</p> : null}
    </Panel>
  )
}
