// Proofs, verified against L1. This entry needs no generated code, so it adds little to a page's bundle.
export type { Prover, VerifiedBalance } from './balance.js'
export { verifyBalance } from './balance.js'
export type { VerifiedAnchor, VerifiedRange, L1 } from './l1.js'
export { anchorOf } from './l1.js'
export type { Shown, Step, StateRecord } from './proof.js'
export { Refuted, verifyKeys, verifyRange } from './proof.js'
