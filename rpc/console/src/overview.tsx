import type { ConsistencyResponse, LayersResponse, ListMembersResponse, StatusResponse } from '@holdfast-rollup/client'
import { LeaseState, VerdictKind } from '@holdfast-rollup/client'
import { Attention, grouping } from './alerts'
import { Events, useTrail } from './events'
import { Fit } from './fit'
import { counted, grouped } from './format'
import { History } from './history'
import type { Mood } from './parts'
import { Trouble } from './parts'
import { Pipeline } from './pipeline'
import type { Heard } from './poll'
import { answered, usePoll } from './poll'
import { api } from './replica'
import { Replicas } from './replicas'
import { Throughput } from './throughput'
import { agrees, short, Verdicts } from './verdicts'
import { Contract, isWatcher, watcherSummary } from './watcher'

/** What the page asks for in every view. */
export interface Cluster { status: Heard<StatusResponse>, members: Heard<ListMembersResponse> }

type Summary = [Mood, string]

/** What is wrong with the money on L1, which matters to a replica and a watcher alike. */
function moneySummary({ contract }: StatusResponse, consistency: ConsistencyResponse): Summary | undefined {
  if (short(consistency)) return ['broken', 'The contract cannot pay all that is owed.']
  if (!contract?.frozen) return undefined
  const batch = grouped(contract.frozenBatch)
  return ['broken', `The contract is frozen at batch ${batch}. Trading has ended, and users take their money from it.`]
}

/** The state of the cluster in one sentence. */
function clusterSummary(
  status: StatusResponse, members: Cluster['members'], layers: LayersResponse, consistency: ConsistencyResponse,
): Summary {
  if (members.error) return ['warned', 'The leader does not answer. Orders wait until a replica leads.']
  if (!members.value) return ['unknown', 'Asking the leader…']
  if (!members.value.leader) return ['broken', 'No replica leads. Nothing is accepted until one does.']
  if (status.halts.some(h => h.startsWith('intake'))) return ['broken', 'Trading is halted.']
  if (status.lease?.state === LeaseState.ENDED) return ['broken', 'Nobody trades until a sequencer takes the lease.']
  if (status.halts.length) {
    return [consistency.consistent ? 'warned' : 'broken', 'Trading runs, but nothing is sent to L1.']
  }
  if (!consistency.consistent) return ['broken', 'The layers state different things.']
  const waiting = consistency.verdicts.filter(v => !agrees(v))
  if (waiting.some(v => v.layers.endsWith('l1') && v.kind === VerdictKind.UNKNOWN)) {
    return ['warned', 'Trading runs, but L1 cannot be read. Batches wait for it.']
  }
  if (layers.cores?.required && waiting.some(v => v.layers === 'local_core')) {
    return ['warned', 'Trading runs, but the trading core does not attest. Batches and withdrawals wait for it.']
  }
  const { healthyVoters, voters } = members.value
  if (healthyVoters < voters) return ['warned', `Trading runs on ${healthyVoters} of ${voters} replicas.`]
  if (waiting.length) return ['warned', 'Trading runs, but a layer does not keep up.']
  const { finalized = 0n, sealed = 0n } = layers.heads ?? {}
  if (!finalized) return ['well', 'Trading runs. No batch is final yet.']
  const more = sealed > finalized ? counted(sealed - finalized, 'more is', 'more are') : 'nothing else is'
  return ['well', `Trading runs. Batch ${grouped(finalized)} is final, and ${more} on the way.`]
}

function summary(
  { status, members }: Cluster, alerts: number, layers?: LayersResponse, consistency?: ConsistencyResponse,
): Summary {
  if (status.error) return ['unknown', 'The present state is unknown.']
  if (!status.value || !layers || !consistency) return ['unknown', 'Asking the replica…']
  const [mood, text] = moneySummary(status.value, consistency) ?? (isWatcher(status.value)
    ? watcherSummary(status.value, layers, consistency)
    : clusterSummary(status.value, members, layers, consistency))
  return [mood === 'well' && alerts ? 'warned' : mood, text]
}

/** Whether the trading core has stated other checksums than Holdfast's, and nothing has ended that dispute. */
function disputed(consistency?: ConsistencyResponse): boolean {
  return consistency?.verdicts.some(v => v.layers === 'local_core' && v.kind === VerdictKind.DIVERGENT) ?? false
}

export function Overview({ status, members }: Cluster) {
  const watcher = isWatcher(status.value) ? status.value : undefined
  const layers = usePoll('layers', 1000, o => api.verify.layers({}, o))
  const consistency = usePoll('consistency', 2000, o => api.verify.consistency({}, o))
  const alerts = usePoll('alerts', 1000, async o => grouping((await api.alerts.listAlerts({}, o)).alerts))
  const journal = usePoll('journal', 2000, o => api.alerts.getJournal({}, o))
  const trail = useTrail()
  const firing = alerts.value?.length ?? 0
  const [mood, text] = summary({ status, members }, firing, layers.value, consistency.value)
  const button = firing > 0 && !status.error
  const showAlerts = () => document.querySelector('.attention')?.scrollIntoView()
  // The first answers say how much space each part needs. Anything drawn before them would have to move.
  const laidOut = layers.value && status.value
  const complete = laidOut && [watcher ? status : members, consistency, journal, trail].every(answered)
  return (
    <>
      <div class={`summary ${mood}`}>
        <p role="status"><Fit key={button} text={text} /></p>
        {button ? <button onClick={showAlerts}>{counted(firing, 'alert')}</button> : null}
      </div>
      {laidOut ? null : <Trouble error={layers.error} what="its batches" />}
      {laidOut ? <Pipeline layers={layers.value} status={status.value} disputed={disputed(consistency.value)} /> : null}
      {laidOut ? <Throughput polled={layers} watcher={!!watcher} /> : null}
      {laidOut ? <History samples={journal.value?.samples ?? []} /> : null}
      {complete ? (
        <div class="columns">
          <div>
            {watcher ? <Contract status={watcher} /> : <Replicas members={members} status={status} />}
            <Verdicts consistency={consistency} />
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
