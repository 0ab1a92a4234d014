// The verifier, on the published vectors.
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { expect, test } from '@playwright/test'
import { readFileSync } from 'node:fs'
import { Refuted, verifyKeys } from '../src/verify'

interface Vector {
  name: string, root: string, holds: boolean, records: { key: string, present: boolean, value: string }[]
  file: { version?: number, kind: string, keys?: string[], encoding?: string }
}

/** Bytes are in hexadecimal. `values` has the value of each key, or null for an absent one. */
interface Case { name: string, root: string, keys: string[], proof: string, values: (string | null)[] | 'refuted' }

const hex = (base64 = '') => Buffer.from(base64, 'base64').toString('hex')

// The verifier reads no files, and no proofs of ranges.
const published = (JSON.parse(readFileSync('../fsm/vectors.json', 'utf8')) as { proofs: Vector[] }).proofs
  .filter(({ file }) => file.kind !== 'PROOF_KIND_RANGE' && (file.version ?? 1) === 1)
  .map(({ name, root, file, holds, records }): Case => {
    const keys = (file.keys ?? []).map(hex)
    const values = keys.map(key => records.find(r => r.key === key && r.present)?.value ?? null)
    return { name, root, keys, proof: hex(file.encoding), values: holds ? values : 'refuted' }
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
      return verifyKeys(hexToBytes(c.root), c.keys.map(key => hexToBytes(key)), hexToBytes(c.proof))
        .map(({ value }) => value ? bytesToHex(value) : null)
    } catch (error) {
      if (error instanceof Refuted) return 'refuted'
      throw error
    }
  }))
})
