import { useEffect, useState } from 'preact/hooks'
import { duration, grouped } from './format'
import { within } from './latency'
import type { Heads, Latency, Layers } from './messages'
import { useCall } from './poll'

interface Look<T> { at: number, value: T }

const kept = 120 // looks, one a second
const span = 10 // looks that a rate is taken over

/** The last values that a poll gave, each with its time. */
function useLooks<T>(value?: T): Look<T>[] {
  const [looks, setLooks] = useState<Look<T>[]>([])
  useEffect(() => {
    if (value) setLooks(all => [...all, { at: performance.now(), value }].slice(-kept))
  }, [value])
  return looks
}

/** A rollback may have taken counters back, which is no rate. */
function rate(looks: Look<Heads>[], to: number, of: 'applied' | 'sealed', over = span): number {
  const a = looks[Math.max(0, to - over)], b = looks[to]
  return a && b && b.at > a.at ? Math.max(0, Number(b.value[of]) - Number(a.value[of])) * 1000 / (b.at - a.at) : 0
}

export function Throughput({ layers, watcher }: { layers?: Layers, watcher: boolean }) {
  const looks = useLooks(layers?.heads)
  const latencies = useLooks(useCall<Latency>(watcher ? null : 'AdminService/SubmitLatency').value).slice(-span).map(look => look.value)
  const latency = (share: number) => within(share, latencies.find(l => l.leader === latencies.at(-1)?.leader), latencies.at(-1))
  const newest = looks.length - 1
  const rates = looks.slice(1).map((_, i) => rate(looks, i + 1, 'applied', 3))
  const most = Math.max(1, ...rates)
  const points = rates.map((r, i) => `${i},${(30 - 28 * r / most).toFixed(1)}`).join(' ')
  const waits = Number(layers?.lags.find(l => l.head === 'HEAD_FINALIZED')?.ageMs ?? 0)
  const anchored = layers?.l1Configured ?? false
  const known = newest > 0
  return (
    <dl class={watcher ? 'figures few' : 'figures'} aria-label="Throughput">
      <div>
        <dt>Transitions a second</dt>
        <dd data-rate>{known ? grouped(Math.round(rate(looks, newest, 'applied'))) : '–'}</dd>
        <svg viewBox={`0 0 ${Math.max(1, rates.length - 1)} 31`} preserveAspectRatio="none" aria-hidden="true"><polyline points={points} /></svg>
      </div>
      {watcher ? null : (
        <>
          <div>
            <dt>Latency, median</dt>
            <dd data-latency>{latency(0.5)}</dd>
          </div>
          <div>
            <dt>Latency, p99</dt>
            <dd>{latency(0.99)}</dd>
          </div>
        </>
      )}
      <div>
        <dt>Batches a minute</dt>
        <dd>{known ? grouped(Math.round(rate(looks, newest, 'sealed', kept) * 60)) : '–'}</dd>
      </div>
      <div>
        <dt>Oldest not final</dt>
        <dd>{anchored ? duration(waits) : '–'}</dd>
      </div>
      <div>
        <dt>L1 block</dt>
        <dd>{layers && anchored ? grouped(BigInt(layers.l1Latest.number)) : '–'}</dd>
      </div>
    </dl>
  )
}
