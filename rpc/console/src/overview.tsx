import type { ConsistencyResponse } from '@holdfast-rollup/client'
import { VerdictKind } from '@holdfast-rollup/client'
import { Attention } from './alerts'
import type { Cluster } from './cluster'
import { Events, useTrail } from './events'
import { History } from './history'
import { Trouble } from './parts'
import { Pipeline } from './pipeline'
import { answered, usePoll } from './poll'
import { api } from './replica'
import { Replicas } from './replicas'
import { Throughput } from './throughput'
import { Verdicts } from './verdicts'
import { Contract, isWatcher, Tokens } from './watcher'

/** Whether the trading core has stated other checksums than Holdfast's, and nothing has ended that dispute. */
function disputed(consistency?: ConsistencyResponse): boolean {
  return consistency?.verdicts.some(v => v.layers === 'local_core' && v.kind === VerdictKind.DIVERGENT) ?? false
}

export function Overview({ status, members, layers, consistency, alerts }: Cluster) {
  const watcher = isWatcher(status.value) ? status.value : undefined
  const journal = usePoll('journal', 2000, o => api.alerts.getJournal({}, o))
  const trail = useTrail(), solvency = consistency.value?.solvency
  // The first answers say how much space each part needs. Anything drawn before them would have to move.
  const laidOut = layers.value && status.value
  const complete = laidOut && [watcher ? status : members, consistency, journal, trail].every(answered)
  return (
    <>
      {laidOut ? null : <Trouble error={layers.error} what="its batches" />}
      {laidOut ? <Pipeline layers={layers.value} status={status.value} disputed={disputed(consistency.value)} /> : null}
      {laidOut ? <Throughput polled={layers} watcher={!!watcher} /> : null}
      {laidOut ? <History samples={journal.value?.samples ?? []} /> : null}
      {complete ? (
        <div class="columns">
          <div>
            {watcher
              ? <Contract status={watcher} solvency={solvency} />
              : <Replicas members={members} status={status} />}
            <Verdicts consistency={consistency} />
            {watcher && solvency ? <Tokens solvency={solvency} /> : null}
          </div>
          <div>
            <Attention heard={alerts} />
            <Events journal={journal} trail={trail} self={status.value?.id ?? 'this replica'} />
          </div>
        </div>
      ) : null}
    </>
  )
}
