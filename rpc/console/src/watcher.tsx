import { duration, grouped } from './format'
import type { Alerts, Consistency, Layers, Status } from './messages'
import { Command, Panel } from './parts'

// A watcher has no replicas, no open batch and no traders. Its overview says whether L1 is right, and how users get their money.

export type Mood = 'well' | 'warned' | 'broken' | 'unknown'

export const isWatcher = (status?: Status) => status?.state === 'watcher'

/** What the watcher has found, in one sentence. */
export function watcherSummary(status: Status, layers?: Layers, consistency?: Consistency, alerts?: Alerts): [Mood, string] {
  if (!layers || !consistency || !alerts) return ['unknown', 'Asking the watcher…']
  const finding = (kind: string) => consistency.verdicts.find(v => v.kind === `VERDICT_KIND_${kind}`)
  const wrong = finding('DIVERGENT'), missing = finding('MISSING')
  const newest = grouped(BigInt(layers.heads.sealed))
  if (wrong) return ['broken', `Batch ${grouped(BigInt(wrong.batch))} on L1 is wrong: its data does not lead to its header.`]
  if (missing) return ['broken', `The data of batch ${grouped(BigInt(missing.batch))} is missing. This watcher's state ends before it.`]
  if (finding('UNKNOWN')) return ['warned', `L1 or its data cannot be read. This is the state at batch ${newest}.`]
  if (!status.ready) return ['unknown', `This watcher is catching up with L1, and is at batch ${newest}.`]
  const checked = Number(layers.heads.sealed) ? `This watcher has executed L1's batches up to ${newest}, and their roots are right.` : 'L1 has no batch yet.'
  return alerts.alerts.length ? ['warned', `${checked} Something else needs attention.`] : ['well', checked]
}

/** The contract's terms, and the command with which a user begins. */
export function Contract({ status: { contract } }: { status: Status }) {
  const exits = (contract?.version ?? 0) > 1
  return (
    <Panel title="Getting your money out" name="contract">
      <p class="lead">{!contract ? ' ' : contract.frozen ? 'The contract is frozen, and pays everybody.' : exits ? 'You can force an exit on L1.' : 'Only the operator can make withdrawals.'}</p>
      {contract ? (
        <p>
          Contract version {contract.version}. {contract.rollup ? 'All its data is on L1.' : 'Its data may be off chain.'}
          {exits && !contract.frozen ? ` An exit request has ${duration(Number(contract.exitDelayMs))} at least; pending now: ${grouped(BigInt(contract.pendingExits))}.` : ''}
        </p>
      ) : null}
      <Command text="holdfast exit status ADDRESS --l1 URL --chain-id ID --contract CONTRACT" />
    </Panel>
  )
}
