import { useState } from 'preact/hooks'
import { amount, clock } from './format'
import type { Candle } from './messages'
import { Panel, Trouble } from './parts'
import { local, useCall } from './poll'
import type { Scale } from './trades'

const intervals = [[1000, '1 s'], [5000, '5 s'], [60_000, '1 min'], [900_000, '15 min']] as const
const slots = 60 // intervals in the chart; the last one has the newest trade

const highest = (values: string[]) => values.map(BigInt).reduce((a, b) => a > b ? a : b)
const lowest = (values: string[]) => values.map(BigInt).reduce((a, b) => a < b ? a : b)

/** A part of a whole, from 0 to 1. Both may be above 2^53. */
const share = (part: bigint, whole: bigint) => whole ? Number(part * 10_000n / whole) / 10_000 : 0.5

// The chart is 100 high: prices from 4 to 76, and volumes in the lowest 18.
function Chart({ all, newest, interval, scale }: { all: Candle[], newest: Candle, interval: number, scale: Scale }) {
  const first = Number(newest.startMs) - (slots - 1) * interval
  const candles = all.filter(c => Number(c.startMs) >= first)
  const high = highest(candles.map(c => c.high)), low = lowest(candles.map(c => c.low)), most = highest(candles.map(c => c.volume))
  const y = (price: string) => 4 + 72 * share(high - BigInt(price), high - low)
  const price = (units: string | bigint) => amount(String(units), scale.price, scale.priceShown)
  const told = (c: Candle) => `${clock(Number(c.startMs))}: open ${price(c.open)}, high ${price(c.high)}, low ${price(c.low)}, close ${price(c.close)}, ` +
    `volume ${amount(c.volume, scale.size, scale.sizeShown)}${c.partial ? ' (its first trades may be missing)' : ''}`
  return (
    <div class="chart">
      <svg viewBox={`0 0 ${slots} 100`} preserveAspectRatio="none" role="img" aria-label={`Newest candle, ${told(newest)}`}>
        <path class="grid" d={[4, 40, 76, 100].map(at => `M0 ${at}H${slots}`).join('')} />
        {candles.map(c => {
          const x = (Number(c.startMs) - first) / interval + 0.5
          return (
            <g key={c.startMs} class={BigInt(c.close) < BigInt(c.open) ? 'fell' : 'rose'}>
              <title>{told(c)}</title>
              <path d={`M${x} ${y(c.high)}V${y(c.low)}M${x - 0.3} ${y(c.open)}h0.6V${y(c.close)}h-0.6z`} />
              <path class="volume" d={`M${x - 0.3} 100h0.6v${-18 * share(BigInt(c.volume), most)}h-0.6z`} />
            </g>
          )
        })}
      </svg>
      <p class="prices"><span>{price(high)}</span><span>{price((high + low) / 2n)}</span><span>{price(low)}</span></p>
      <p class="times"><time>{clock(first)}</time><time>{clock(Number(newest.startMs))}</time></p>
    </div>
  )
}

export function Candles({ market, scale }: { market: number, scale: Scale }) {
  const [interval, choose] = useState(1000)
  const { value, error } = useCall<{ candles: Candle[] }>('MarketService/ListCandles', { market, intervalMs: interval, limit: slots, ...local })
  const newest = value?.candles[0]
  return (
    <Panel title="Price" name="candles">
      <div class="intervals" role="group" aria-label="Length of a candle">
        {intervals.map(([ms, name]) => <button key={ms} type="button" aria-pressed={ms === interval} onClick={() => { choose(ms) }}>{name}</button>)}
      </div>
      <p class="last">{newest ? amount(newest.close, scale.price, scale.priceShown) : '–'}</p>
      {error ? <Trouble error={error} what="candles" />
        : newest ? <Chart all={value.candles} newest={newest} interval={interval} scale={scale} />
          : value ? <p class="quiet">This market has no recent trades.</p> : null}
    </Panel>
  )
}
