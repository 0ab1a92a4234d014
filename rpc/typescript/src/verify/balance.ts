// A balance that rests on L1 alone.
import { hexToBytes } from '@noble/hashes/utils.js'
import type { VerifiedAnchor, L1 } from './l1.js'
import { anchorOf, number } from './l1.js'
import type { Shown } from './proof.js'
import { verifyKeys } from './proof.js'

/** Calls VerifyService.Prove for raw keys at the finalized head. Nothing in its answer is trusted. */
export type Prover = (keys: Uint8Array[]) => Promise<{ header: Uint8Array, proof: Uint8Array }>

/** Amounts are in smallest units, of which 10^decimals are one. */
export interface VerifiedBalance {
  available: bigint, locked: bigint, decimals: number, anchor: VerifiedAnchor, record: Shown, proof: Uint8Array
}

function field(name: string, value: bigint, bytes: number): string {
  if (BigInt.asUintN(8 * bytes, value) !== value) {
    throw new RangeError(`the ${name} is ${value}; must be from 0 to 2^${8 * bytes} - 1`)
  }
  return value.toString(16).padStart(2 * bytes, '0')
}

/** Returns a balance after a final batch. It throws Refuted if the replica's evidence is wrong. */
export async function verifyBalance(prove: Prover, l1: L1, account: bigint, asset: number): Promise<VerifiedBalance> {
  const id = field('asset', BigInt(asset), 4)
  // The asset's record is proved too: with false decimals a true amount would read as another.
  const keys = [hexToBytes(`01${id}`), hexToBytes(`04${field('account', account, 8)}${id}`)]
  const { header, proof } = await prove(keys)
  const anchor = await anchorOf(l1, header)
  const [unit, record] = verifyKeys(anchor.root, keys, proof)
  const decimals = unit?.value?.[0]
  if (decimals === undefined || !record) {
    throw new Error(`asset ${asset} does not exist in the final batch ${anchor.batch}`)
  }
  const value = record.value ?? new Uint8Array() // a balance of zero has no record
  return { available: number(value.subarray(0, 8)), locked: number(value.subarray(8)), decimals, anchor, record, proof }
}
