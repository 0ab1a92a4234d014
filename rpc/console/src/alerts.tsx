// The replica decides which alerts fire. This file only words them.
import type { Alert } from '@holdfast-rollup/client'
import type { ComponentChildren } from 'preact'
import { capitalized, listed } from './format'
import { Command, Details, Panel, Prose, Trouble } from './parts'
import type { Heard } from './poll'
import { haltCause } from './trail'
import { pairName } from './verdicts'

type Words = string | ((subjects: string[]) => ComponentChildren)

interface Wording {
  title: Words
  /** Takes the place of texts that quote errors or internal names. Those are then under "Details". */
  says?: Words
  /** Whether trading, or users' money, is affected now. */
  urgent?: true
}

const each = (verb: string) => (pairs: string[]) => pairs.map(p => `${capitalized(pairName(p))} ${verb}.`).join(' ')
const replicas = (one: string, many: string) => (ids: string[]) => `${listed(ids)} ${ids.length > 1 ? many : one}`

/** A halt's subject is "SCOPE halted: REASON; exit: COMMANDS". The reason is a user's text, so it gets no markup. */
const halts = (subjects: string[]) => subjects.map(text => {
  const [, reason = text, exit = 'see the runbook'] = /^\w+ halted: (.*); exit: (.*)$/s.exec(text) ?? []
  const ways = exit.split('; or ').map((way, i) => <>{i ? <><br />Or</> : 'To end the halt:'} <Prose text={way} />. </>)
  return <>{haltCause(reason)} {ways}</>
})

/** Has a row for each rule of rpc/internal/alert; a test there checks that. */
const wordings: Record<string, Wording> = {
  HoldfastContractFrozen: { title: 'The contract is frozen', urgent: true },
  HoldfastNoLeader: { title: 'This replica has no leader', urgent: true },
  HoldfastNothingCommitted: { title: 'The leader commits nothing', urgent: true },
  HoldfastExitRequestLate: { title: 'An exit request is late', urgent: true },
  HoldfastIntakeHalted: { title: 'Trading is halted', says: halts, urgent: true },
  HoldfastAnchoringHalted: { title: 'Anchoring is halted', says: halts, urgent: true },
  HoldfastDivergence: { title: 'Two layers disagree', says: each('state different things'), urgent: true },
  HoldfastShortfall: { title: 'The contract cannot pay all that is owed', urgent: true },
  HoldfastContractChanged: { title: "The contract's roles or programs have changed", urgent: true },
  HoldfastContractPaused: { title: "The contract is paused", urgent: true },
  HoldfastAssetMismatch: { title: 'An asset is not the same in the rollup and in the contract', urgent: true },
  HoldfastAssetUnlisted: { title: 'The contract does not list an asset that has balances' },
  HoldfastAuditDisagreement: {
    title: 'Replicas see different things on L1', says: "A follower's L1 endpoint contradicts the leader's.",
  },
  HoldfastDataMissing: {
    title: "A batch's data is missing", says: each('cannot be compared'), urgent: true,
  },
  HoldfastWithdrawalsHigh: { title: 'Withdrawals are near their daily limit' },
  HoldfastLeaseEnded: {
    title: "The sequencer's lease has ended", says: 'Nobody trades until a sequencer takes it.', urgent: true,
  },
  HoldfastCoreDiffers: { title: 'A trading core has differed' },
  HoldfastCoreMissing: { title: 'The trading core does not attest', urgent: true },
  HoldfastDiskFull: { title: ids => `The disk of ${listed(ids)} is full`, urgent: true },
  HoldfastBacklogFull: { title: 'Too many batches are not final, so orders are refused', urgent: true },
  HoldfastQuorumAtRisk: { title: 'One more failure would stop trading' },
  HoldfastVoterMissing: { title: 'The cluster lacks a voter' },
  HoldfastReplicaDown: {
    title: replicas('does not answer', 'do not answer'),
    says: 'Start a stopped replica again with its data directory, and it catches up by itself.',
  },
  HoldfastReplicaBehind: { title: replicas('is far behind', 'are far behind') },
  HoldfastDutyFailing: {
    title: "The leader's work keeps failing",
    says: s => `It keeps retrying the ${s.length > 1 ? 'duties' : 'duty'} ${listed(s.map(duty => `“${duty}”`))}.`,
  },
  HoldfastBacklogFilling: { title: 'Batches that are not final are piling up' },
  HoldfastLayerUnreadable: {
    title: s => s.includes('local_l1') ? 'L1 cannot be read' : 'A layer cannot be read',
    says: each('cannot be compared until it answers'),
  },
  HoldfastSolvencyUnknown: {
    title: 'The contract cannot be checked', says: "This replica cannot read the contract's money or roles from L1.",
  },
  HoldfastHeadLagging: {
    title: 'Batches are late',
    says: s => `Batches have waited too long to be ${listed(s.map(head => head === 'proven' ? 'verified' : head))}.`,
  },
}

/** The alerts of one rule, which have one cause more often than not. */
interface Group { name: string, alerts: Alert[] }

export function grouping(all: Alert[]): Group[] {
  return [...new Set(all.map(a => a.name))].map(name => ({ name, alerts: all.filter(a => a.name === name) }))
}

function Firing({ name, alerts }: Group) {
  const { title, says, urgent } = wordings[name] ?? { title: name }
  const worded = (text: Words) => typeof text === 'string' ? text : text(alerts.map(a => a.subject))
  const own = alerts.map(({ subject, text, command }) => {
    const sentence = /^\w*[\d_-]/.test(text) ? text : capitalized(text) // names keep their case
    return (
      <p key={subject}>
        <Prose text={/[.:]$/.test(sentence) ? sentence : `${sentence}.`} />
        {command ? <Command text={command} /> : null}
      </p>
    )
  })
  return (
    <li class={urgent ? 'broken' : 'warned'} data-alert={name}>
      <h3>{worded(title)}</h3>
      <a href={`manual/runbooks/${name}`} target="_blank" title={name}>Runbook</a>
      {says ? <><p>{worded(says)}</p><Details>{own}</Details></> : own}
    </li>
  )
}

/** While the replica does not answer, the last alerts stay, and the panel never claims that there are none. */
export function Attention({ heard: { value, error } }: { heard: Heard<Group[]> }) {
  return (
    <Panel title="Needs attention" name="attention">
      {value?.length ? null : <p class="lead">{error ? 'Unknown.' : value ? 'Nothing.' : ''}</p>}
      <ul>{value?.map(group => <Firing key={group.name} {...group} />)}</ul>
      <Trouble error={error} what="its alerts" />
    </Panel>
  )
}
