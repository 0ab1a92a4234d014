import { call } from './api'
import { clock } from './format'
import type { Audit, AuditEntry } from './messages'
import { Panel, Prose, Trouble } from './parts'
import { usePoll } from './poll'

// The replicated audit trail says what happened to the layers. Verdicts and calls of operators are in `holdfast cluster audit`.

const titles: Record<string, string> = {
  genesis: 'This history began',
  epoch: 'A new leader took over anchoring',
  rollback: 'Batches were rolled back',
  reorg: 'L1 was reorganized',
  taken_back: 'L1 reverted batches',
  halt: 'Halt',
  resume: 'Halt ended',
  quarantine: 'Replica quarantined',
  reconciliation: 'Reconciliation with L1',
  adoption: 'Batch adopted from L1',
  anchor_failed: 'A transaction to L1 failed',
  lease: "The sequencer's lease",
  activation: 'New version in use',
}

const searched = 300 // newest entries of the trail
const shown = 20

async function newest(signal: AbortSignal): Promise<AuditEntry[]> {
  const { count } = await call<Audit>('AuditService/Audit', { limit: 1 }, signal)
  const after = String(Math.max(0, Number(count) - searched))
  const { entries } = await call<Audit>('AuditService/Audit', { after }, signal)
  return entries.filter(e => titles[e.kind]).reverse().slice(0, shown)
}

/** Hashes are there to be told apart, which their beginnings do. */
function shortened(text: string): string {
  return text.replace(/\b([0-9a-f]{12})[0-9a-f]{20,}\b/g, '$1…')
}

export function Events() {
  const { value: entries, error } = usePoll('events', 3000, newest)
  return (
    <Panel title="What happened" name="events">
      {error && !entries ? error.code === 'permission_denied'
        ? <p class="trouble">Your certificate lacks the role guardian, which the audit trail needs.</p>
        : <Trouble error={error} what="events" /> : null}
      <ol>
        {entries?.map((e, row) => (
          <li key={row} data-event={e.kind}>
            <time>{Number(e.timeMs) ? clock(Number(e.timeMs)) : ''}</time>
            <div>
              <b>{titles[e.kind]}</b>{Number(e.batch) ? ` at batch ${e.batch}` : ''}
              <p class="detail"><Prose text={shortened([e.subject, e.detail].filter(Boolean).join(': '))} /></p>
            </div>
          </li>
        ))}
      </ol>
    </Panel>
  )
}
