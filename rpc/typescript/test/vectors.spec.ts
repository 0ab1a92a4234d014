// The verifier, on the published vectors.
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { expect, test } from '@playwright/test'
import { readFileSync } from 'node:fs'
import { Refuted, verifyKeys, verifyRange } from '../src/verify'

interface Vector {
  name: string, root: string, holds: boolean, records: { key: string, present: boolean, value: string }[]
  file: { version?: number, kind: string, keys?: string[], encoding?: string }
}

/** Bytes are in hexadecimal. `values` has the value of each key, or null for an absent one; or a range's records. */
interface Case {
  name: string, root: string, range: boolean, keys: string[], proof: string, values: (string | null)[] | 'refuted'
}

const hex = (base64 = '') => Buffer.from(base64, 'base64').toString('hex')

// The verifier reads no files, so it sees neither their version nor a range with another number of ends.
const published = (JSON.parse(readFileSync('../fsm/vectors.json', 'utf8')) as { proofs: Vector[] }).proofs
  .filter(({ file }) => (file.version ?? 1) === 1 && (file.kind !== 'PROOF_KIND_RANGE' || file.keys?.length === 2))
  .map(({ name, root, file, holds, records }): Case => {
    const keys = (file.keys ?? []).map(hex), range = file.kind === 'PROOF_KIND_RANGE'
    const ofKey = (key: string) => records.find(r => r.key === key && r.present)?.value ?? null
    const values = range ? records.map(({ key, value }) => `${key}=${value}`) : keys.map(ofKey)
    return { name, root, range, keys, proof: hex(file.encoding), values: holds ? values : 'refuted' }
  })

/** Each proof that holds, once for each of its bytes with a bit of that byte changed. */
const damaged = published.filter(c => c.values !== 'refuted').flatMap(c =>
  Array.from(hexToBytes(c.proof), (byte, i): Case => {
    const proof = bytesToHex(hexToBytes(c.proof).with(i, byte ^ 1 << i % 8))
    return { ...c, name: `${c.name}, byte ${i}`, proof, values: 'refuted' }
  }))

function compare(cases: Case[], results: Case['values'][]) {
  expect(cases.length).toBeGreaterThan(100)
  expect(cases.map((c, i) => [c.name, results[i]])).toEqual(cases.map(c => [c.name, c.values]))
}

test('the TypeScript verifier agrees with the vectors', () => {
  const cases = [...published, ...damaged]
  compare(cases, cases.map(c => {
    try {
      const root = hexToBytes(c.root), keys = c.keys.map(key => hexToBytes(key)), proof = hexToBytes(c.proof)
      if (!c.range) return verifyKeys(root, keys, proof).map(({ value }) => value ? bytesToHex(value) : null)
      const [from, to] = keys as [Uint8Array, Uint8Array]
      return verifyRange(root, from, to, proof).map(({ key, value }) => `${bytesToHex(key)}=${bytesToHex(value)}`)
    } catch (error) {
      if (error instanceof Refuted) return 'refuted'
      throw error
    }
  }))
})
