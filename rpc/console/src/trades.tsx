import { Side } from '@holdfast-rollup/client'
import { Units } from './book'
import { Cell } from './fit'
import { clock } from './format'
import { Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'
import type { Pair } from './units'

const limit = 21

export function Trades({ pair }: { pair: Pair }) {
  const market = pair.market.id
  const { value, error } = usePoll(`trades ${market}`, 1000, o => api.market.listTrades({ market, limit, read }, o))
  return (
    <Panel title="Trades" name="trades">
      <table>
        <thead><tr><Units pair={pair} /><th scope="col">Time</th></tr></thead>
        <tbody>
          {value?.trades.map(({ fill, timeMs }, row) => fill && (
            <tr key={row} class={fill.takerSide === Side.BID ? 'bid' : 'ask'}>
              <Cell text={pair.price(fill.price)} />
              <Cell text={pair.size(fill.size)} />
              <Cell text={clock(timeMs)} />
            </tr>
          ))}
        </tbody>
      </table>
      {value?.trades.length === 0 ? <p class="quiet">This market has no recent trades.</p> : null}
      <Trouble error={error} what="the trades" />
    </Panel>
  )
}
