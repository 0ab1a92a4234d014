import type { JournalSample } from '@holdfast-rollup/client'
import { Fit } from './fit'
import { clock, grouped } from './format'

interface Point { timeMs: bigint, value: number }

/** An area from zero up to each value, scaled to the highest. */
function Plot({ name, points }: { name: string, points: Point[] }) {
  const from = points[0]?.timeMs ?? 0n, span = Number((points.at(-1)?.timeMs ?? 0n) - from) || 1
  const most = Math.max(0, ...points.map(p => p.value))
  const line = points.map(p => `${100 * Number(p.timeMs - from) / span},${100 - 100 * p.value / (most || 1)}`).join(' ')
  return (
    <figure>
      <figcaption><Fit text={points.length ? `${name}, peak ${grouped(Math.round(most))}` : name} /></figcaption>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        {points.length > 1 ? <><polygon points={`0,100 ${line} 100,100`} /><polyline points={line} /></> : null}
      </svg>
      <p class="times">{span > 1 ? <><time>{clock(from)}</time><time>{clock(Number(from) + span)}</time></> : null}</p>
    </figure>
  )
}

/** The replica's own samples, so the page has a past as soon as it is opened. */
export function History({ samples }: { samples: JournalSample[] }) {
  const rates = samples.flatMap(({ timeMs }, i) => {
    const [a, b] = samples.slice(Math.max(0, i - 1)) // the first sample shares the rate of the second
    if (!a || !b) return []
    // A rollback takes the counter back, which is no rate.
    return [{ timeMs, value: Math.max(0, 1000 * Number(b.applied - a.applied) / Number(b.timeMs - a.timeMs)) }]
  })
  return (
    <section class="history" aria-label="The last hour">
      <Plot name="Transitions a second" points={rates} />
      <Plot name="Batches not final" points={samples.map(s => ({ timeMs: s.timeMs, value: Number(s.notFinal) }))} />
    </section>
  )
}
