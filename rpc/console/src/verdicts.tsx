import type { ConsistencyResponse, Solvency, Verdict } from '@holdfast-rollup/client'
import { SolvencyKind, VerdictKind } from '@holdfast-rollup/client'
import { Fit } from './fit'
import { grouped } from './format'
import type { Mood } from './parts'
import { Panel, Trouble } from './parts'
import type { Heard } from './poll'

/** Each pair of layers: as a label, and within a sentence. */
const pairs: Record<string, [string, string]> = {
  local_zkvm: ['Local and zkVM', 'the replicas and the zkVM'],
  local_da: ['Local and DA', 'the replicas and the stored data'],
  local_l1: ['Local and L1', 'the replicas and L1'],
  l1_da: ['L1 and DA', 'L1 and the stored data'],
  replicas: ['All replicas', "the replicas' states"],
  audit: ['L1 cross-check', "the replicas' views of L1"],
  local_core: ['Local and core', 'the replicas and the trading core'],
}

export const pairName = (layers: string) => pairs[layers]?.[1] ?? layers

/** Whether the layers agree, as far as the slower one has come. */
export const agrees = (v: Verdict) => v.kind === VerdictKind.CONSISTENT || v.kind === VerdictKind.LAGGING

/** Whether the contract cannot pay all that the rollup owes. */
export const short = (c: ConsistencyResponse) => c.solvency?.kind === SolvencyKind.SHORTFALL

function finding({ kind, batch }: Verdict): [Mood, string] {
  const at = batch ? ` at batch ${grouped(batch)}` : ''
  switch (kind) {
    case VerdictKind.CONSISTENT: return ['well', 'agree']
    case VerdictKind.LAGGING: return ['well', 'agree so far']
    case VerdictKind.STALLED: return ['warned', `stalled${at}`]
    case VerdictKind.MISSING: return ['broken', `data is missing${at}`]
    case VerdictKind.DIVERGENT: return ['broken', `differ${at}`]
    case VerdictKind.FOREIGN: return ['broken', `another sender's commit${at}`]
    case VerdictKind.REVERTED: return ['broken', `reverted${at}`]
    default: return ['warned', 'cannot be compared']
  }
}

function money({ kind, error }: Solvency): [Mood, string] {
  switch (kind) {
    case SolvencyKind.SOLVENT: return error ? ['warned', 'cannot be checked'] : ['well', 'covers all claims']
    case SolvencyKind.UNMATCHED: return ['warned', 'only one side lists an asset']
    case SolvencyKind.MISMATCH: return ['broken', "an asset's token or unit differs"]
    case SolvencyKind.SHORTFALL: return ['broken', 'is less than what is owed']
    default: return ['warned', 'cannot be checked']
  }
}

function lead(consistency: ConsistencyResponse): string {
  const { verdicts, consistent } = consistency
  if (short(consistency)) return 'No: money is missing.'
  if (!consistent) return 'No: they state different things.'
  if (!verdicts.length) return 'Nothing was compared yet.'
  return verdicts.every(agrees) ? 'Yes, as far as each has come.' : 'Not all can be compared now.'
}

export function Verdicts({ consistency: { value, error } }: { consistency: Heard<ConsistencyResponse> }) {
  const rows = (value?.verdicts ?? []).map(v => ({ name: pairs[v.layers]?.[0] ?? v.layers, found: finding(v) }))
  if (value?.solvency) rows.push({ name: 'Money on L1', found: money(value.solvency) })
  return (
    <Panel title="Do the layers agree?" name="verdicts">
      <p class="lead"><Fit text={value && !error ? lead(value) : 'Unknown.'} /></p>
      <Trouble error={error} what="its verdicts" />
      <ul class="members">
        {rows.map(({ name, found: [mood, text] }, i) => (
          <li key={i} class={error ? 'unknown' : mood}>
            <span class="dot" aria-hidden="true" />
            <b>{name}</b>
            <span class="health"><Fit text={error ? 'unknown' : text} /></span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
