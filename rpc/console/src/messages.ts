// The parts of the API's messages that the console shows; rpc/proto says what they mean. JSON has whole numbers of 64
// bits as strings.

export type Uint64 = string

export interface Heads {
  applied: Uint64, sealed: Uint64, executed: Uint64, published: Uint64, committed: Uint64, proven: Uint64, finalized: Uint64
  attested: Uint64
}

export interface Block { number: Uint64 }

export interface Lag { head: string, batches: Uint64, ageMs: Uint64 }

export interface Cores { required: boolean, counted: string, attestations: { core: string, batch: Uint64, equal: boolean }[] }

export interface Layers {
  heads: Heads, lags: Lag[], l1Latest: Block, l1Configured: boolean, proofPolicy: string
  cores?: Cores | null
}

export interface Status {
  id: string, state: string, leader: string, ready: boolean, halts: string[], version: string
  openBatch: { number: Uint64, transitions: number }
  contract?: { version: number, rollup: boolean, frozen: boolean, frozenBatch: Uint64, exitDelayMs: Uint64, pendingExits: Uint64 } | null
}

export interface Member {
  id: string, voter: boolean, leader: boolean, healthy: boolean, problem: string
  lastContactMs: Uint64, appliedIndex: Uint64, lag: Uint64, installing: boolean
}

export interface Members {
  members: Member[], leader: string, term: Uint64, voters: number, healthyVoters: number, failureTolerance: number
}

export interface Verdict { layers: string, batch: Uint64, kind: string, detail: string }

export interface Solvency { kind: string, detail: string }

export interface Consistency { verdicts: Verdict[], consistent: boolean, solvency?: Solvency | null }

export interface Alerts { alerts: { name: string, text: string, command: string }[] }

export interface AuditEntry { number: Uint64, timeMs: Uint64, kind: string, batch: Uint64, subject: string, detail: string }

export interface Audit { entries: AuditEntry[], count: Uint64 }

export interface Batch {
  number: Uint64, transitions: number, headerHash: string, postRoot: string, sealTimeMs: Uint64, head: string
  commitTx: string, commitBlock: Uint64, verifyTx: string, verifyBlock: Uint64, reportedBy: string[]
}

export interface Asset { id: number, decimals: number, token: string }

export interface Market {
  id: number, base: number, quote: number, tick: Uint64, lot: Uint64, makerFee: number, takerFee: number, status: string
}

export interface Level { price: Uint64, size: Uint64, orders: number }

export interface BookEvent { update: string, bids: Level[], asks: Level[], more: boolean, mark?: { index: Uint64 } }

export interface Trade { timeMs: Uint64, fill: { price: Uint64, size: Uint64, takerSide: string } }

export interface Candle { startMs: Uint64, open: Uint64, high: Uint64, low: Uint64, close: Uint64, volume: Uint64, partial: boolean }

export interface Latency { leader: string, count: Uint64, buckets: { withinUs: number, count: Uint64 }[] }

export interface Balance { asset: number, available: Uint64, locked: Uint64 }
