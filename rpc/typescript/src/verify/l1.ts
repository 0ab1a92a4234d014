// Gets a batch's root from L1 by plain JSON-RPC, by the sections "Header" and "L1" of
// deploy/manual/reference/formats.md.
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { StateRecord } from './proof.js'
import { Refuted } from './proof.js'

/** The two things that the user trusts: a JSON-RPC endpoint, and the contract's address. */
export interface L1 { url: string, contract: string }

/** A batch that is verified in a finalized block. `newest` is the last such batch: a replica may offer an older one. */
export interface VerifiedAnchor {
  chainId: bigint, batch: bigint, newest: bigint, headerHash: string, root: Uint8Array
}

/** All records of a range, in order, under the root that L1 holds for a batch. */
export interface VerifiedRange { records: StateRecord[], anchor: VerifiedAnchor }

const inspect = '0xd1089980'
const headerBytes = 274
const requestTimeout = 30_000 // ms

/** A big-endian number. */
export const number = (bytes: Uint8Array) => BigInt(`0x0${bytesToHex(bytes)}`)

async function ask(url: string, method: string, params: unknown[]): Promise<string> {
  const response = await fetch(url, {
    method: 'POST', headers: { 'Content-Type': 'application/json' }, signal: AbortSignal.timeout(requestTimeout),
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
  }).catch((cause: unknown) => {
    throw new Error('the L1 endpoint does not answer, or does not allow calls from this page (CORS)', { cause })
  })
  const answer = await response.json().catch(() => null) as { result?: unknown, error?: { message?: string } } | null
  if (typeof answer?.result === 'string' && /^0x[0-9a-f]*$/i.test(answer.result)) return answer.result.toLowerCase()
  const problem = answer?.error?.message ?? `HTTP status ${response.status}`
  throw new Error(`the L1 endpoint has no result for ${method}: ${problem}`)
}

/** Checks a header, from any source, against the hash that the contract holds. */
export async function anchorOf(l1: L1, header: Uint8Array): Promise<VerifiedAnchor> {
  if (header.length !== headerBytes) throw new Error(`the header has ${header.length} bytes; must have ${headerBytes}`)
  const digits = header.subarray(17, 25), batch = number(digits)
  const [chainId, answer] = await Promise.all([
    ask(l1.url, 'eth_chainId', []),
    ask(l1.url, 'eth_call', [{ to: l1.contract, data: inspect + bytesToHex(digits).padStart(64, '0') }, 'finalized']),
  ])
  if (answer.length !== 2 + 14 * 64) {
    throw new Error(`chain ${BigInt(chainId)} has no Holdfast contract at ${l1.contract}`)
  }
  const word = (i: number) => answer.slice(2 + 64 * i, 66 + 64 * i)
  const newest = BigInt(`0x${word(3)}`), headerHash = word(13)
  if (batch > newest) {
    throw new Error(`batch ${batch} is not final at this L1 endpoint, whose newest final batch is ${newest}`)
  }
  if (bytesToHex(sha256(header)) !== headerHash) {
    throw new Refuted(`L1 holds another header for batch ${batch} than the replica`)
  }
  return { chainId: BigInt(chainId), batch, newest, headerHash, root: header.subarray(89, 121) }
}
