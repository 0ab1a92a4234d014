import { duration } from './format'
import type { Consistency, Layers, Members, Status } from './messages'

// The alerts of `holdfast top`, by the same names, which are those of the Prometheus rules and of their runbooks in
// deploy/runbooks. One look tells them; rules that need the past are Prometheus's.

export interface Alert {
  name: string
  text: string
  /** What an operator may run; nothing if the text or the runbook says it. */
  command?: string
}

const minute = 60_000
const limits: Record<string, number> = { // ms that the oldest batch may be behind
  HEAD_ATTESTED: minute / 2, HEAD_EXECUTED: minute / 2, HEAD_PUBLISHED: minute / 2,
  HEAD_COMMITTED: 3 * minute, HEAD_PROVEN: 3 * minute, HEAD_FINALIZED: 60 * minute,
}
const coreLimit = minute // for the attested head, if the core is required
const behind = 5000 // entries
const failing = 5 // failures of a duty in a row
const heard = 2000 // ms since a replica was last heard of

const findings: Record<string, string> = {
  VERDICT_KIND_DIVERGENT: 'HoldfastDivergence', VERDICT_KIND_FOREIGN: 'HoldfastDivergence', VERDICT_KIND_REVERTED: 'HoldfastDivergence',
  VERDICT_KIND_MISSING: 'HoldfastDataMissing', VERDICT_KIND_UNKNOWN: 'HoldfastLayerUnreadable',
}

/** An enum's value without its prefix, for people. */
export function word(value: string, prefix: string): string {
  return value.replace(prefix, '').replaceAll('_', ' ').toLowerCase()
}

export function alerts(status?: Status, members?: Members, layers?: Layers, consistency?: Consistency): Alert[] {
  return [...statusAlerts(status), ...memberAlerts(members), ...verdictAlerts(consistency), ...lagAlerts(layers, consistency)]
}

function statusAlerts(status?: Status): Alert[] {
  if (!status) return []
  const out: Alert[] = status.halts.map(text => ({ name: text.startsWith('intake') ? 'HoldfastIntakeHalted' : 'HoldfastAnchoringHalted', text }))
  if (status.lease?.state === 'LEASE_STATE_ENDED') {
    out.push({ name: 'HoldfastLeaseEnded', text: `Nobody trades: the lease of ${status.lease.holder} has ended: ${status.lease.endDetail}` })
  }
  if (status.disk.refuses) out.push({ name: 'HoldfastDiskFull', text: `${status.id}: ${status.disk.refuses}` })
  for (const duty of status.failing.filter(d => Number(d.failures) >= failing)) {
    out.push({ name: 'HoldfastDutyFailing', text: `The leader's duty ${duty.name} failed ${duty.failures} times in a row: ${duty.error}` })
  }
  return out
}

function memberAlerts(members?: Members): Alert[] {
  if (!members) return []
  const out: Alert[] = []
  if (!members.leader) out.push({ name: 'HoldfastNoLeader', text: 'No replica leads: nothing is accepted until a majority agrees on a leader.' })
  if (members.leader && members.voters > 1 && members.healthyVoters === Math.floor(members.voters / 2) + 1) {
    out.push({ name: 'HoldfastQuorumAtRisk', text: `${members.healthyVoters} of ${members.voters} voters are healthy: the next loss stops writes.` })
  }
  const newest = Math.max(...members.members.map(m => Number(m.appliedIndex)))
  for (const m of members.members) {
    const silent = Number(m.lastContactMs)
    if (silent < 0 || silent > heard) {
      out.push({
        name: 'HoldfastReplicaDown', text: `${m.id} ${m.problem || 'is silent'}. If its disk is lost, start it with an empty one and run:`,
        command: `holdfast members replace ${m.id}`,
      })
    }
    const lag = silent > heard ? newest - Number(m.appliedIndex) : Number(m.lag) // m.lag is of when it was last heard of
    if (lag > behind) out.push({ name: 'HoldfastReplicaBehind', text: `${m.id} has yet to apply ${lag} entries.` })
  }
  return out
}

function verdictAlerts(consistency?: Consistency): Alert[] {
  return (consistency?.verdicts ?? []).flatMap(v => {
    const name = v.layers === 'audit' && v.kind === 'VERDICT_KIND_DIVERGENT' ? 'HoldfastAuditDisagreement' : findings[v.kind]
    const core = v.layers === 'local_core'
    if (!name || core && name !== 'HoldfastDivergence') return [] // HoldfastCoreMissing, once a batch waits
    const text = `${v.layers}: ${word(v.kind, 'VERDICT_KIND_')} at batch ${v.batch}. ${v.detail}`
    return [name === 'HoldfastDivergence' && !core ? { name, text, command: 'holdfast reconcile --dry-run' } : { name, text }]
  })
}

/** Whether the trading core has stated other checksums than Holdfast's, and nothing has ended that dispute. */
export function disputed(consistency?: Consistency): boolean {
  return consistency?.verdicts.some(v => v.layers === 'local_core' && v.kind === 'VERDICT_KIND_DIVERGENT') ?? false
}

function coreMissing(age: number): Alert {
  return {
    name: 'HoldfastCoreMissing', command: 'holdfast config set core.required false',
    text: `A batch has waited ${duration(age)} for the trading core. Withdrawals and exit requests wait too. To anchor without the core:`,
  }
}

function lagAlerts(layers?: Layers, consistency?: Consistency): Alert[] {
  if (!layers) return []
  const anchored = layers.l1Configured
  return layers.lags.flatMap(lag => {
    if (lag.head === 'HEAD_PROVEN' && layers.proofPolicy !== 'execution') return [] // a proof may take an hour: HoldfastProofsWaiting
    const local = ['HEAD_ATTESTED', 'HEAD_EXECUTED', 'HEAD_PUBLISHED'].includes(lag.head)
    const age = Number(lag.ageMs)
    if (lag.head === 'HEAD_ATTESTED' && layers.cores?.required) return age > coreLimit && !disputed(consistency) ? [coreMissing(age)] : []
    if (!(local || anchored) || age <= (limits[lag.head] ?? Infinity)) return []
    return [{ name: 'HoldfastHeadLagging', text: `The ${word(lag.head, 'HEAD_')} head is ${lag.batches} batches behind, the oldest for ${duration(age)}.` }]
  })
}
