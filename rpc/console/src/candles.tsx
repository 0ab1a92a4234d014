import type { Candle } from '@holdfast-rollup/client'
import { useState } from 'preact/hooks'
import { Fit } from './fit'
import { clock } from './format'
import { Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'
import type { Pair } from './units'
import { assetName } from './units'

const intervals = [[1000, '1 s'], [5000, '5 s'], [60_000, '1 min'], [900_000, '15 min']] as const
const slots = 60 // intervals in the chart; the last one has the newest trade

const highest = (values: bigint[]) => values.reduce((a, b) => a > b ? a : b)
const lowest = (values: bigint[]) => values.reduce((a, b) => a < b ? a : b)

/** A part of a whole, from 0 to 1. Both may be above 2^53. */
const share = (part: bigint, whole: bigint) => whole ? Number(part * 10_000n / whole) / 10_000 : 0.5

// The chart is 100 high: prices from 4 to 76, and volumes in the lowest 18.
function Chart({ all, newest, interval, pair }: { all: Candle[], newest: Candle, interval: number, pair: Pair }) {
  const first = Number(newest.startMs) - (slots - 1) * interval
  const candles = all.filter(c => Number(c.startMs) >= first)
  const high = highest(candles.map(c => c.high)), low = lowest(candles.map(c => c.low)),
    most = highest(candles.map(c => c.volume))
  const y = (price: bigint) => 4 + 72 * share(high - price, high - low)
  const { price, size } = pair
  const told = (c: Candle) => `${clock(Number(c.startMs))}: open ${price(c.open)}, high ${price(c.high)}, low ${price(c.low)}, close ${price(c.close)}, ` +
    `volume ${size(c.volume)}${c.partial ? ' (its first trades may be missing)' : ''}`
  return (
    <div class="chart">
      <svg viewBox={`0 0 ${slots} 100`} preserveAspectRatio="none" role="img" aria-label={`Newest candle, ${told(newest)}`}>
        <path class="grid" d={[4, 40, 76, 100].map(at => `M0 ${at}H${slots}`).join('')} />
        {candles.map(c => {
          const x = (Number(c.startMs) - first) / interval + 0.5
          return (
            <g key={c.startMs} class={c.close < c.open ? 'fell' : 'rose'}>
              <title>{told(c)}</title>
              <path d={`M${x} ${y(c.high)}V${y(c.low)}M${x - 0.3} ${y(c.open)}h0.6V${y(c.close)}h-0.6z`} />
              <path class="volume" d={`M${x - 0.3} 100h0.6v${-18 * share(c.volume, most)}h-0.6z`} />
            </g>
          )
        })}
      </svg>
      <p class="prices">{[high, (high + low) / 2n, low].map((at, i) => <Fit key={i} text={price(at)} />)}</p>
      <p class="times"><Fit text={clock(first)} /><Fit text={clock(newest.startMs)} /></p>
    </div>
  )
}

export function Candles({ pair }: { pair: Pair }) {
  const [interval, choose] = useState(1000)
  const request = { market: pair.market.id, intervalMs: BigInt(interval), limit: slots, read }
  const key = `candles ${request.market} ${interval}`
  const { value, error } = usePoll(key, 1000, o => api.market.listCandles(request, o))
  const newest = value?.candles[0]
  return (
    <Panel title="Price" name="candles">
      <div class="intervals" role="group" aria-label="Length of a candle">
        {intervals.map(([ms, name]) => (
          <button key={ms} type="button" aria-pressed={ms === interval} onClick={() => { choose(ms) }}>{name}</button>
        ))}
      </div>
      <p class="last"><Fit text={newest ? `${pair.price(newest.close)} ${assetName(pair.quote)}` : '–'} /></p>
      {newest ? <Chart all={value.candles} newest={newest} interval={interval} pair={pair} />
        : value ? <p class="quiet">This market has no recent trades.</p> : null}
      <Trouble error={error} what="the candles" />
    </Panel>
  )
}
