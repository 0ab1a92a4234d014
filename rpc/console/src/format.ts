// Amounts are whole numbers of smallest units, often above 2^53: they stay bigints up to their text.

const separator = '\u202f' // thin, does not break

/** A whole number with its thousands apart. */
export function grouped(value: bigint | number): string {
  return String(value).replace(/\B(?=(\d{3})+(?!\d))/g, separator)
}

/** A number with its noun: "1 batch", "2 batches". */
export function counted(value: bigint | number, one: string, many = `${one}s`): string {
  return `${grouped(value)} ${Number(value) === 1 ? one : many}`
}

/** "a, b and c" */
export const listed = (names: string[]) => new Intl.ListFormat('en-GB').format(names)

export const capitalized = (text: string) => text.charAt(0).toUpperCase() + text.slice(1)

/** How many decimals a multiple of `step` can have. */
export function decimalsOf(step: bigint, decimals: number): number {
  return step ? Math.max(0, decimals - (/0*$/.exec(String(step))?.[0].length ?? 0)) : 0
}

/** An amount of smallest units as whole units, with `shown` decimals; by default all that are not trailing zeros. */
export function amount(units: bigint, decimals: number, shown = decimalsOf(units, decimals)): string {
  const one = 10n ** BigInt(decimals)
  const fraction = String(one + units % one).slice(1, 1 + shown)
  return grouped(units / one) + (fraction && `.${fraction}`)
}

/** A duration for people. */
export function duration(ms: bigint | number): string {
  const seconds = Math.round(Number(ms) / 1000)
  if (seconds < 100) return `${seconds}\u00a0s`
  const minutes = Math.round(seconds / 60)
  if (minutes < 100) return `${minutes}\u00a0min`
  return `${Math.round(minutes / 60)}\u00a0h`
}

/** The time of day, after the date if that is not today's. */
export function clock(ms: bigint | number): string {
  const at = new Date(Number(ms))
  const two = (n: number) => String(n).padStart(2, '0')
  const time = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`
  if (at.toDateString() === new Date().toDateString()) return time
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${time}`
}
