import type { Heard } from './poll'
import type { Member, Members, Status } from './messages'
import { grouped } from './format'
import { Command, Panel, Trouble } from './parts'

function role(m: Member): string {
  if (m.leader) return 'leads'
  if (!m.voter) return 'has no vote'
  return m.healthy ? 'follows' : 'does not follow'
}

function health(m: Member): string {
  if (m.installing) return 'receives a copy of the state'
  if (!m.healthy) return m.problem
  const lag = Number(m.lag)
  return lag > 100 ? `healthy, ${grouped(lag)} entries behind` : 'healthy'
}

/** How many more voters may fail, in a sentence. */
export function tolerance(members: Members): string {
  if (members.healthyVoters <= members.voters / 2) return 'No healthy majority: writes stop.'
  switch (members.failureTolerance) {
    case 0: return members.voters > 1 ? 'If one more fails, writes stop.' : 'If this one fails, writes stop.'
    case 1: return 'One may fail, and trading continues.'
    default: return `${members.failureTolerance} may fail, and trading continues.`
  }
}

export function Replicas({ members: { value: members, error }, status }: { members: Heard<Members>, status?: Status }) {
  const next = members?.members.find(m => m.voter && m.healthy && !m.leader)
  return (
    <Panel title="Replicas" name="replicas">
      <p class="lead">{members ? tolerance(members) : ' '}</p>
      {error && !members ? <Trouble error={error} what="members" /> : null}
      <ul class="members">
        {members?.members.map(m => (
          <li key={m.id} class={`${m.healthy ? 'healthy' : 'ill'}${m.leader ? ' leader' : ''}`} data-member={m.id}>
            <span class="dot" aria-hidden="true" />
            <b>{m.id}</b>
            <span class="role">{role(m) + (m.id === status?.id ? ' · this page' : '')}</span>
            <span class="health" title={health(m)}>
              {health(m)}
            </span>
          </li>
        ))}
      </ul>
      {next ? (
        <details>
          <summary>Have another replica lead</summary>
          <Command text={`holdfast cluster leader transfer --member ${next.id}`} />
        </details>
      ) : null}
    </Panel>
  )
}
