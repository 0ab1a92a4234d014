// Proofs, verified against L1. This entry needs no generated code, so it adds little to a page's bundle.
export type { Prover, VerifiedBalance } from './balance.js'
export { verifyBalance } from './balance.js'
export type { VerifiedAnchor, L1 } from './l1.js'
export { anchorOf } from './l1.js'
export type { Shown, Step } from './proof.js'
export { Refuted, verifyKeys } from './proof.js'
