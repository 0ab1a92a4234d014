// The state of the cluster in one sentence, above every view.
import type { ConsistencyResponse, StatusResponse } from '@holdfast-rollup/client'
import { HaltScope, LeaseState, VerdictKind } from '@holdfast-rollup/client'
import type { Cluster } from './cluster'
import { Fit } from './fit'
import { counted, grouped } from './format'
import type { Mood } from './parts'
import { agrees, short } from './verdicts'
import { isWatcher, watcherSummary } from './watcher'

type Summary = [Mood, string]

/** What is wrong with the money on L1, which matters to a replica and a watcher alike. */
function moneySummary({ contract }: StatusResponse, consistency?: ConsistencyResponse): Summary | undefined {
  if (consistency && short(consistency)) return ['broken', 'The contract cannot pay all that is owed.']
  if (!contract?.frozen) return undefined
  const batch = grouped(contract.frozenBatch)
  return ['broken', `The contract is frozen at batch ${batch}. Trading has ended, and users take their money from it.`]
}

/** A missing leader or a halt is named even if the replica cannot state its layers. */
function clusterSummary(status: StatusResponse, cluster: Cluster): Summary | undefined {
  const { members, layers: { value: layers }, consistency: { value: consistency } } = cluster
  if (members.error) return ['warned', 'The leader does not answer. Orders wait until a replica leads.']
  if (!members.value) return ['unknown', 'Asking the leader…']
  if (!members.value.leader) return ['broken', 'No replica leads. Nothing is accepted until one does.']
  if (status.activeHalts.some(h => h.scope === HaltScope.INTAKE)) return ['broken', 'Trading is halted.']
  if (status.lease?.state === LeaseState.ENDED) return ['broken', 'Nobody trades until a sequencer takes the lease.']
  if (!layers || !consistency) return undefined
  if (status.activeHalts.length) {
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

function summary(cluster: Cluster): Summary {
  const { status: { value: status }, layers, consistency } = cluster
  const found = status && (moneySummary(status, consistency.value) ?? (isWatcher(status)
    ? layers.value && consistency.value && watcherSummary(status, layers.value, consistency.value)
    : clusterSummary(status, cluster)))
  const failed = layers.error ?? consistency.error
  return found ?? ['unknown', failed ? 'The present state is unknown.' : 'Asking the replica…']
}

function showAlerts() {
  const panel = document.querySelector('.attention')
  if (panel) panel.scrollIntoView()
  else location.hash = '#/'
}

export function Headline(cluster: Cluster) {
  const [mood, text] = summary(cluster), firing = cluster.alerts.value?.length ?? 0
  return (
    <div class={`summary ${mood === 'well' && firing ? 'warned' : mood}`}>
      <p role="status"><Fit key={firing > 0} text={text} /></p>
      {firing ? <button onClick={showAlerts}>{counted(firing, 'alert')}</button> : null}
    </div>
  )
}
