import { grouped, word } from './format'
import type { Consistency, Verdict } from './messages'
import { Panel, Trouble } from './parts'
import type { Heard } from './poll'

const names: Record<string, string> = {
  local_zkvm: 'Local and zkVM', local_da: 'Local and DA', local_l1: 'Local and L1', l1_da: 'L1 and DA', replicas: 'All replicas', audit: 'Audit',
  local_core: 'Local and core',
}

/** Whether the layers agree, as far as the slower one has come. */
export const agrees = (v: Verdict) => v.kind === 'VERDICT_KIND_CONSISTENT' || v.kind === 'VERDICT_KIND_LAGGING'

/** Whether the contract cannot pay all that the rollup owes. */
export const short = (c?: Consistency) => c?.solvency?.kind === 'SOLVENCY_KIND_SHORTFALL'

function lead(consistency: Consistency): string {
  const { verdicts, consistent } = consistency
  if (short(consistency)) return 'No: money is missing.'
  if (!consistent) return 'No: they state different things.'
  if (!verdicts.length) return 'Nothing was compared yet.'
  return verdicts.every(agrees) ? 'Yes, as far as each has come.' : 'Not all can be compared now.'
}

export function Verdicts({ consistency: { value, error } }: { consistency: Heard<Consistency> }) {
  return (
    <Panel title="Do the layers agree?" name="verdicts">
      <p class="lead">{value ? lead(value) : ''}</p>
      {error && !value ? <Trouble error={error} what="verdicts" /> : null}
      <ul class="members">
        {value?.verdicts.map((v, i) => (
          <li key={i} class={agrees(v) ? 'healthy' : 'ill'} title={v.detail}>
            <span class="dot" aria-hidden="true" />
            <b>{names[v.layers] ?? v.layers}</b>
            <span class="health">{word(v.kind, 'VERDICT_KIND_') + (agrees(v) || v.batch === '0' ? '' : ` at batch ${grouped(BigInt(v.batch))}`)}</span>
          </li>
        ))}
        {value?.solvency
          ? (
            <li class={value.solvency.kind === 'SOLVENCY_KIND_SOLVENT' ? 'healthy' : 'ill'} title={value.solvency.detail}>
              <span class="dot" aria-hidden="true" />
              <b>Money on L1</b>
              <span class="health">{word(value.solvency.kind, 'SOLVENCY_KIND_')}</span>
            </li>
          )
          : null}
      </ul>
    </Panel>
  )
}
