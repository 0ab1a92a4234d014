// Checks proofs, by the sections "Tree" and "Proofs" of deploy/manual/reference/formats.md. It shares no code with the
// replicas.
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js'

/** The replica's evidence is wrong. Every other error means that the check could not be made. */
export class Refuted extends Error {}

/** A branch on the way from a leaf to the root. Commitments are in hexadecimal. */
export interface Step { bit: number, side: 'left' | 'right', sibling: string, commitment: string }

/** The result for one key. An absent key has no value, and its path begins at the leaf that stands in its place. */
export interface Shown { key: Uint8Array, value?: Uint8Array, leaf?: string, path: Step[] }

export interface StateRecord { key: Uint8Array, value: Uint8Array }

const leafLabel = 0xffff
const keyBits = 248
const mostBytes = 16 << 20

/** A pruned node has no key, and a branch has that of one revealed leaf below it. Only a leaf has a value. */
interface Subtree { commitment: Uint8Array, key?: Uint8Array, value?: Uint8Array, fork?: Fork }

interface Fork { label: number, left: Subtree, right: Subtree }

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

function node(input: Reader, turns: Turns): Subtree {
  const tag = input.byte()
  if (tag === 1 || tag === 2) return (tag === 1 ? leaf : branch)(input, turns)
  const label = tag << 8 | input.byte()
  if (label !== leafLabel) checkLabel(label, turns)
  return { commitment: Uint8Array.of(tag, label, ...input.take(30)) }
}

function leaf(input: Reader, turns: Turns): Subtree {
  const key = input.take(input.byte()), value = input.take(input.byte())
  must(key.length >= 1 && key.length <= 31 && value.length <= 30, 'has a record of a length that none can have')
  must(turns.every(({ label, side }) => label < 8 * key.length && bit(key, label) === side),
    'has a record in the wrong place')
  const padded = new Uint8Array(64)
  padded.set([key.length, ...key])
  padded.set([1, value.length, ...value], 32)
  return { commitment: commit(leafLabel, padded), key, value }
}

function branch(input: Reader, turns: Turns): Subtree {
  const label = input.byte()
  checkLabel(label, turns) // labels rise, which bounds the recursion
  const left = node(input, [...turns, { label, side: 0 }]), right = node(input, [...turns, { label, side: 1 }])
  const key = left.key ?? right.key
  must(key !== undefined, 'reveals a branch without a leaf')
  for (let i = 0; left.key && right.key && i < label; i++) {
    must(bit(left.key, i) === bit(right.key, i), 'splits keys that differ earlier')
  }
  const commitment = commit(label, concatBytes(left.commitment, right.commitment))
  return { commitment, key, fork: { label, left, right } }
}

/** Returns the revealed part of the tree under a root; undefined for the empty tree. */
function parse(root: Uint8Array, proof: Uint8Array): Subtree | undefined {
  must(proof.length <= mostBytes, 'is longer than 16 MiB')
  const input = new Reader(proof), tree = proof.length ? node(input, []) : undefined
  const computed = bytesToHex(tree?.commitment ?? new Uint8Array(32))
  must(input.rest.length === 0, 'has bytes left over')
  must(computed === bytesToHex(root), `leads to the root ${computed}, not to ${bytesToHex(root)}`)
  return tree
}

function showKeys({ commitment, key, value, fork }: Subtree, asked: Shown[]) {
  must(!key === !asked.length, key ? 'reveals a node that no key needs' : 'hides a node on the path of a key')
  if (fork) {
    const { label, left, right } = fork
    showKeys(left, asked.filter(shown => bit(shown.key, label) === 0))
    showKeys(right, asked.filter(shown => bit(shown.key, label) === 1))
    for (const shown of asked) {
      const [side, other] = bit(shown.key, label) ? ['left', left] as const : ['right', right] as const
      shown.path.push({ bit: label, side, sibling: bytesToHex(other.commitment), commitment: bytesToHex(commitment) })
    }
  } else if (key && value) {
    for (const shown of asked) {
      shown.leaf = bytesToHex(commitment)
      if (bytesToHex(shown.key) === bytesToHex(key)) shown.value = value
    }
  }
}

/** Returns the result for each key, or throws Refuted. The root must come from L1, and the keys from the caller. */
export function verifyKeys(root: Uint8Array, keys: Uint8Array[], proof: Uint8Array): Shown[] {
  must(keys.length > 0, 'is for no key')
  const asked: Shown[] = keys.map(key => ({ key, path: [] })), tree = parse(root, proof)
  if (tree) showKeys(tree, asked)
  return asked
}

/** A key as a number, padded with zeros to 31 bytes. */
const rank = (key: Uint8Array) => BigInt(`0x${bytesToHex(key).padEnd(keyBits / 4, '0')}`)

/**
 * Returns all records with `from` <= key < `to`, in order, or throws Refuted. With an empty `to` the range has no end.
 * The root must come from L1, and the range from the caller.
 */
export function verifyRange(root: Uint8Array, from: Uint8Array, to: Uint8Array, proof: Uint8Array): StateRecord[] {
  must(from.length <= 31 && to.length <= 31, 'is for a key of a length that none can have')
  const start = rank(from), end = to.length ? rank(to) : 1n << BigInt(keyBits), records: StateRecord[] = []
  const show = ({ key, value, fork }: Subtree) => {
    must(key !== undefined, 'hides a part of the range')
    if (value && start <= rank(key) && rank(key) < end) records.push({ key, value })
    if (!fork) return
    const width = 1n << BigInt(keyBits - 1 - fork.label) // of the interval of keys below each child
    const lowest = rank(key) - rank(key) % (2n * width)
    const needed = [lowest, lowest + width].map(low => start < end && low < end && start < low + width)
    if (!needed.includes(true)) needed[bit(from, fork.label)] = true
    for (const [side, child] of [fork.left, fork.right].entries()) {
      if (needed[side]) show(child)
      else must(!child.key, 'reveals a node that the range does not need')
    }
  }
  const tree = parse(root, proof)
  if (tree) show(tree)
  return records
}
