import { bytesToHex } from '@noble/hashes/utils.js'

// Amounts are whole numbers of smallest units, often above 2^53: they stay bigints up to their text.

const separator = '\u202f' // thin, does not break

/** A whole number with its thousands apart. */
export function grouped(value: bigint | number): string {
  return String(value).replace(/\B(?=(\d{3})+(?!\d))/g, separator)
}

/** An amount of smallest units as whole units, with `shown` of its decimals (all if not given). */
export function amount(units: string, decimals: number, shown = decimals): string {
  const digits = units.padStart(decimals + 1, '0')
  const whole = grouped(BigInt(digits.slice(0, digits.length - decimals)))
  const fraction = digits.slice(digits.length - decimals).slice(0, shown)
  return fraction ? `${whole}.${fraction}` : whole
}

/** How many decimals a multiple of `step` can have. */
export function decimalsOf(step: string, decimals: number): number {
  const zeros = step.length - step.replace(/0+$/, '').length
  return Math.max(0, decimals - zeros)
}

/** An enum's value without its prefix, for people. */
export function word(value: string, prefix: string): string {
  return value.replace(prefix, '').replaceAll('_', ' ').toLowerCase()
}

/** A duration for people. */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1000)
  if (seconds < 100) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  if (minutes < 100) return `${minutes} min`
  return `${Math.round(minutes / 60)} h`
}

/** The time of day, or the day if it is another one. */
export function clock(ms: number): string {
  const at = new Date(ms)
  const two = (n: number) => String(n).padStart(2, '0')
  const time = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`
  return at.toDateString() === new Date().toDateString() ? time : `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${time}`
}

/** Reads bytes as protojson writes them. */
export function bytes(base64: string): Uint8Array {
  return Uint8Array.from(atob(base64), c => c.charCodeAt(0))
}

/** The same in hexadecimal. */
export function hex(base64: string): string {
  return bytesToHex(bytes(base64))
}
