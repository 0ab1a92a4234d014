import type { LayersResponse } from '@holdfast-rollup/client'
import { Head } from '@holdfast-rollup/client'
import { useEffect, useState } from 'preact/hooks'
import { Fit } from './fit'
import { duration, grouped } from './format'
import { within } from './latency'
import type { Heard } from './poll'
import { usePoll } from './poll'
import { api } from './replica'

interface Look<T> { at: number, value: T }

const kept = 120 // looks, one a second
const span = 10 // looks that a rate is taken over

/** The last values that a poll gave, each with its time. */
function useLooks<T>({ value, atMs = 0 }: Heard<T>): Look<T>[] {
  const [looks, setLooks] = useState<Look<T>[]>([])
  useEffect(() => {
    if (value) setLooks(all => [...all, { at: atMs, value }].slice(-kept))
  }, [value])
  return looks
}

/** A rollback may have taken counters back, which is no rate. */
function rate(looks: Look<LayersResponse>[], to: number, of: 'applied' | 'sealed', over = span): number {
  const a = looks[Math.max(0, to - over)], b = looks[to]
  if (!a?.value.heads || !b?.value.heads || b.at <= a.at) return 0
  return Math.max(0, Number(b.value.heads[of] - a.value.heads[of])) * 1000 / (b.at - a.at)
}

export function Throughput({ polled, watcher }: { polled: Heard<LayersResponse>, watcher: boolean }) {
  const looks = useLooks(polled), layers = polled.error ? undefined : polled.value
  const heard = usePoll(watcher ? null : 'latency', 1000, o => api.admin.submitLatency({}, o))
  const latencies = useLooks(heard).slice(-span).map(look => look.value),
    now = heard.error ? undefined : heard.value
  const latency = (share: number) => within(share, latencies.find(l => l.leader === now?.leader), now)
  const newest = looks.length - 1
  const waits = Number(layers?.lags.find(l => l.head === Head.FINALIZED)?.ageMs ?? 0)
  const anchored = layers?.l1Configured ?? false
  const known = layers && newest > 1 // two looks are too close together for a rate
  return (
    <dl class={watcher ? 'figures few' : 'figures'} aria-label="Throughput">
      <div>
        <dt>Transitions a second</dt>
        <dd data-rate><Fit text={known ? grouped(Math.round(rate(looks, newest, 'applied'))) : '–'} /></dd>
      </div>
      {watcher ? null : (
        <>
          <div>
            <dt>Latency, median</dt>
            <dd data-latency><Fit text={latency(0.5)} /></dd>
          </div>
          <div>
            <dt>Latency, p99</dt>
            <dd><Fit text={latency(0.99)} /></dd>
          </div>
        </>
      )}
      <div>
        <dt>Batches a minute</dt>
        <dd><Fit text={known ? grouped(Math.round(rate(looks, newest, 'sealed', kept) * 60)) : '–'} /></dd>
      </div>
      <div>
        <dt>Oldest not final</dt>
        <dd><Fit text={anchored ? duration(waits) : '–'} /></dd>
      </div>
      <div>
        <dt>L1 block</dt>
        <dd><Fit text={layers && anchored ? grouped(layers.l1Latest?.number ?? 0) : '–'} /></dd>
      </div>
    </dl>
  )
}
