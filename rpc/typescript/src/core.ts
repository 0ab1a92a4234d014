// What the protocol's loop needs from a trading core. deploy/manual/integrate/sequencer.md has the rules that a core
// must implement.
import type { Deposit, Receipt, Records, Transition } from './gen/index.js'

/** A core without a ledger leaves out `funds`. */
export interface Sums { orders: bigint, funds?: bigint }

/** A core that follows and attests, or leads in attested mode. */
export interface Core {
  /** Adds a page of a snapshot. */
  load(page: Records): void
  /** Executes a transition that Holdfast has accepted under this sequence. See the option `withReceipts`. */
  follow(transition: Transition, sequence: bigint, receipt?: Receipt): void
  /** Also called before each renewal: if it throws or hangs, the lease ends. */
  checksums(): Sums
  /** In attested mode: throws a Rejection if the core could not follow a new transition, should Holdfast accept it. */
  admit?(transition: Transition): void
}

/** A core for checked mode. While it leads, `follow` still gets what an exit request or a returned deposit causes. */
export interface Matcher extends Core {
  /** Executes a new transition under this sequence, and returns how many sequences it took; or throws a Rejection. */
  match(transition: Transition, sequence: bigint): number
  /** The account that gets a deposit: the one that has its address, or an unused id. */
  accountFor(deposit: Deposit): bigint
}

/** The core refuses a transition, and has changed nothing. The code is the name of Holdfast's, or `unsupported`. */
export class Rejection extends Error {
  override name = 'Rejection'

  constructor(readonly code: string, detail = code) { super(detail) }
}

/** Checksums are sums modulo 2^64. */
export const wrap = (n: bigint) => BigInt.asUintN(64, n)

/** The weight of a record in a checksum. `h` is 1 for an order and 2 for a balance. */
export function weight(h: bigint, ...fields: bigint[]): bigint {
  for (const field of fields) {
    h = wrap((h ^ field) * 0x9e3779b97f4a7c15n)
    h ^= h >> 32n
  }
  return h | 1n
}
