// Checks proofs for keys, by the sections "Tree" and "Proofs" of deploy/manual/reference/formats.md. It shares no code
// with the replicas.
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js'

/** The replica's evidence is wrong. Every other error means that the check could not be made. */
export class Refuted extends Error {}

/** A branch on the way from a leaf to the root. Commitments are in hexadecimal. */
export interface Step { bit: number, side: 'left' | 'right', sibling: string, commitment: string }

/** The result for one key. An absent key has no value, and its path begins at the leaf that stands in its place. */
export interface Shown { key: Uint8Array, value?: Uint8Array, leaf?: string, path: Step[] }

const leafLabel = 0xffff
const keyBits = 248
const mostBytes = 16 << 20

/** A node's commitment, and one revealed key below it. */
interface Subtree { commitment: Uint8Array, key?: Uint8Array }

/** The branches above a node, each with the side that leads to the node. */
type Turns = { label: number, side: number }[]

function must(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new Refuted(`the proof ${otherwise}`)
}

class Reader {
  constructor(public rest: Uint8Array) {}

  take(count: number): Uint8Array {
    must(count <= this.rest.length, 'ends too early')
    const taken = this.rest.subarray(0, count)
    this.rest = this.rest.subarray(count)
    return taken
  }

  byte(): number {
    return this.take(1)[0] ?? 0
  }
}

const bit = (key: Uint8Array, i: number) => (key[i >> 3] ?? 0) >> (7 - i % 8) & 1

const commit = (label: number, input: Uint8Array) => Uint8Array.of(label >> 8, label, ...sha256(input).subarray(0, 30))

function checkLabel(label: number, turns: Turns) {
  must(label < keyBits && label > (turns.at(-1)?.label ?? -1), `has the label ${label} where it cannot be`)
}

function node(input: Reader, asked: Shown[], turns: Turns): Subtree {
  const tag = input.byte()
  if (tag === 1 || tag === 2) {
    must(asked.length > 0, 'reveals a node that no key needs')
    return (tag === 1 ? leaf : branch)(input, asked, turns)
  }
  must(asked.length === 0, 'hides a node on the path of a key')
  const label = tag << 8 | input.byte()
  if (label !== leafLabel) checkLabel(label, turns)
  return { commitment: Uint8Array.of(tag, label, ...input.take(30)) }
}

function leaf(input: Reader, asked: Shown[], turns: Turns): Subtree {
  const key = input.take(input.byte()), value = input.take(input.byte())
  must(key.length >= 1 && key.length <= 31 && value.length <= 30, 'has a record of a length that none can have')
  must(turns.every(({ label, side }) => label < 8 * key.length && bit(key, label) === side),
    'has a record in the wrong place')
  const padded = new Uint8Array(64)
  padded.set([key.length, ...key])
  padded.set([1, value.length, ...value], 32)
  const commitment = commit(leafLabel, padded)
  for (const shown of asked) {
    shown.leaf = bytesToHex(commitment)
    if (bytesToHex(shown.key) === bytesToHex(key)) shown.value = value
  }
  return { commitment, key }
}

function branch(input: Reader, asked: Shown[], turns: Turns): Subtree {
  const label = input.byte()
  checkLabel(label, turns) // labels rise, which bounds the recursion
  const child = (side: number) =>
    node(input, asked.filter(({ key }) => bit(key, label) === side), [...turns, { label, side }])
  const left = child(0), right = child(1)
  for (let i = 0; left.key && right.key && i < label; i++) {
    must(bit(left.key, i) === bit(right.key, i), 'splits keys that differ earlier')
  }
  const commitment = commit(label, concatBytes(left.commitment, right.commitment))
  for (const { key, path } of asked) {
    const [side, sibling] = bit(key, label) ? ['left', left] as const : ['right', right] as const
    path.push({ bit: label, side, sibling: bytesToHex(sibling.commitment), commitment: bytesToHex(commitment) })
  }
  return { commitment, key: left.key ?? right.key }
}

/** Returns the result for each key, or throws Refuted. The root must come from L1, and the keys from the caller. */
export function verifyKeys(root: Uint8Array, keys: Uint8Array[], proof: Uint8Array): Shown[] {
  must(keys.length > 0, 'is for no key')
  must(proof.length <= mostBytes, 'is longer than 16 MiB')
  const asked: Shown[] = keys.map(key => ({ key, path: [] })), input = new Reader(proof)
  const computed = bytesToHex(proof.length ? node(input, asked, []).commitment : new Uint8Array(32))
  must(input.rest.length === 0, 'has bytes left over')
  must(computed === bytesToHex(root), `leads to the root ${computed}, not to ${bytesToHex(root)}`)
  return asked
}
