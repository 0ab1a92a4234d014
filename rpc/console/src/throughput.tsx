import type { Heads, LayersResponse } from '@holdfast-rollup/client'
import { Head } from '@holdfast-rollup/client'
import { useEffect, useState } from 'preact/hooks'
import { duration, grouped } from './format'
import { within } from './latency'
import { usePoll } from './poll'
import { api } from './replica'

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

export function Throughput({ layers, watcher }: { layers?: LayersResponse, watcher: boolean }) {
  const looks = useLooks(layers?.heads)
  const heard = usePoll(watcher ? null : 'latency', 1000, o => api.admin.submitLatency({}, o))
  const latencies = useLooks(heard.value).slice(-span).map(look => look.value),
    now = heard.error ? undefined : heard.value
  const latency = (share: number) => within(share, latencies.find(l => l.leader === now?.leader), now)
  const newest = looks.length - 1
  const waits = Number(layers?.lags.find(l => l.head === Head.FINALIZED)?.ageMs ?? 0)
  const anchored = layers?.l1Configured ?? false
  const known = layers && newest > 0
  return (
    <dl class={watcher ? 'figures few' : 'figures'} aria-label="Throughput">
      <div>
        <dt>Transitions a second</dt>
        <dd data-rate>{known ? grouped(Math.round(rate(looks, newest, 'applied'))) : '–'}</dd>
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
        <dd>{layers && anchored ? grouped(layers.l1Latest?.number ?? 0) : '–'}</dd>
      </div>
    </dl>
  )
}
