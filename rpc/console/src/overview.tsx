import { Events } from './events'
import { grouped } from './format'
import type { Alerts, Consistency, Layers, Members, Status } from './messages'
import { Command, Panel, Prose, Trouble } from './parts'
import { Pipeline } from './pipeline'
import type { Heard } from './poll'
import { useCall } from './poll'
import { Replicas } from './replicas'
import { Throughput } from './throughput'
import { agrees, short, Verdicts } from './verdicts'
import type { Mood } from './watcher'
import { Contract, isWatcher, watcherSummary } from './watcher'

/** The state of the cluster in one sentence. */
function summary(status: Heard<Status>, members: Heard<Members>, layers: Heard<Layers>, consistency?: Consistency): [Mood, string] {
  if (status.error) return ['broken', status.value ? `${status.value.id} does not answer. This is its last known state.` : `No state: ${status.error.message}.`]
  if (short(consistency)) return ['broken', 'The contract cannot pay all that is owed. Below is what is missing.']
  if (status.value?.contract?.frozen) {
    return ['broken', `The contract is frozen at batch ${grouped(BigInt(status.value.contract.frozenBatch))}. Trading has ended, and users take their money from it.`]
  }
  if (members.error) return ['warned', 'The leader does not answer. Orders wait until a replica leads.']
  if (!status.value || !members.value || !layers.value) return ['unknown', 'Asking the replica…']
  if (!members.value.leader) return ['broken', 'No replica leads. Nothing is accepted until one does.']
  const { halts } = status.value
  if (halts.some(h => h.startsWith('intake'))) return ['broken', 'Trading is halted. Below is what ends the halt.']
  if (halts.length) return ['warned', 'Trading runs, but nothing is sent to L1. Below is what ends the halt.']
  if (consistency?.consistent === false) return ['broken', 'The layers state different things. Below is what to do.']
  const waiting = consistency?.verdicts.filter(v => !agrees(v)) ?? []
  if (waiting.some(v => v.layers.endsWith('l1') && v.kind === 'VERDICT_KIND_UNKNOWN')) return ['warned', 'Trading runs, but L1 cannot be read. Batches wait for it.']
  if (layers.value.cores?.required && waiting.some(v => v.layers === 'local_core')) {
    return ['warned', 'Trading runs, but the trading core does not attest. Batches and withdrawals wait for it.']
  }
  if (waiting.length) return ['warned', 'Trading runs, but a layer does not keep up. Below is which.']
  const { healthyVoters, voters } = members.value
  if (healthyVoters < voters) return ['warned', `Trading runs on ${healthyVoters} of ${voters} replicas.`]
  const final = Number(layers.value.heads.finalized), sealed = Number(layers.value.heads.sealed)
  const way = sealed > final ? `${grouped(sealed - final)} more ${sealed - final > 1 ? 'are' : 'is'} on the way` : 'nothing else is on the way'
  return ['well', final ? `Trading runs. Batch ${grouped(final)} is final, and ${way}.` : 'Trading runs. No batch is final yet.']
}

/** Whether the trading core has stated other checksums than Holdfast's, and nothing has ended that dispute. */
function disputed(consistency?: Consistency): boolean {
  return consistency?.verdicts.some(v => v.layers === 'local_core' && v.kind === 'VERDICT_KIND_DIVERGENT') ?? false
}

/** The replica's alerts. While it does not answer, the last ones stay, and the panel never claims that there are none. */
function Attention({ heard }: { heard: Heard<Alerts> }) {
  const list = heard.value?.alerts ?? []
  return (
    <Panel title="Needs attention" name="attention">
      {heard.error
        ? <Trouble error={heard.error} what="alerts" />
        : <p class="lead">{list.length ? 'Runbooks: deploy/runbooks' : heard.value ? 'Nothing.' : ' '}</p>}
      <ul>
        {list.map((a, row) => (
          <li key={row} data-alert={a.name}>
            <b>{a.name}</b>
            <p><Prose text={a.text} /></p>
            {a.command ? <Command text={a.command} /> : null}
          </li>
        ))}
      </ul>
    </Panel>
  )
}

export function Overview() {
  const status = useCall<Status>('AdminService/Status')
  const watcher = isWatcher(status.value) ? status.value : undefined
  const members = useCall<Members>(watcher ? null : 'MembersService/ListMembers')
  const layers = useCall<Layers>('VerifyService/Layers')
  const consistency = useCall<Consistency>('VerifyService/Consistency', {}, 2000)
  const alerts = useCall<Alerts>('AlertService/ListAlerts')
  const [mood, text] = watcher && !status.error && !watcher.contract?.frozen && !short(consistency.value)
    ? watcherSummary(watcher, layers.value, consistency.value, alerts.value)
    : summary(status, members, layers, consistency.value)
  // The first answer says how many stages the picture has. Anything drawn before it would have to move.
  const laidOut = (layers.value ?? layers.error) && (status.value ?? status.error)
  return (
    <>
      <p class={`summary ${mood}`} role="status"><span key={text}>{text}</span></p>
      {laidOut ? (
        <>
          <Pipeline layers={layers.value} status={status.value} disputed={disputed(consistency.value)} />
          <Throughput layers={layers.value} watcher={!!watcher} />
          <div class="panels">
            {watcher ? <Contract status={watcher} /> : <Replicas members={members} status={status.value} />}
            <Verdicts consistency={consistency} />
            <Attention heard={alerts} />
            <Events />
          </div>
        </>
      ) : null}
    </>
  )
}
