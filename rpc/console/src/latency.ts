import type { SubmitLatencyResponse as Latency } from '@holdfast-rollup/client'

/**
 * The bound that a share of the submissions between two looks at one leader stayed within, for people. The leader counts
 * in buckets, so a bound is all that is known.
 */
export function within(share: number, before?: Latency, now?: Latency): string {
  if (!before || now?.leader !== before.leader) return '–'
  const count = Number(now.count) - Number(before.count)
  if (count <= 0) return '–'
  const bucket = now.buckets.find((b, i) => Number(b.count) - Number(before.buckets[i]?.count) >= share * count)
  const us = (bucket ?? now.buckets.at(-1))?.withinUs ?? 0
  return `${bucket ? '≤' : '>'} ${us < 1e6 ? `${us / 1000} ms` : `${us / 1e6} s`}`
}
