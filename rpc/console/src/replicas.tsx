import type { ListMembersResponse, Member } from '@holdfast-rollup/client'
import type { Cluster } from './cluster'
import { Fit } from './fit'
import { duration, grouped } from './format'
import type { Mood } from './parts'
import { Command, Panel, Trouble } from './parts'

function role(m: Member): string {
  if (m.leader) return 'leads'
  if (!m.voter) return 'has no vote'
  return m.healthy ? 'follows' : 'does not follow'
}

function health(m: Member): [Mood, string] {
  if (m.installing) return ['warned', 'receives a copy of the state']
  if (m.healthy) return ['well', m.lag > 100 ? `healthy, ${grouped(m.lag)} entries behind` : 'healthy']
  if (m.lastContactMs < 0) return ['broken', 'has not answered yet']
  if (m.problem.startsWith('was not heard of')) return ['broken', `silent for ${duration(m.lastContactMs)}`]
  return ['broken', m.problem.replace(/[:;].*/s, '')] // its alert has the rest
}

/** How many more voters may fail, in a sentence. */
function tolerance(members: ListMembersResponse): string {
  if (members.healthyVoters <= members.voters / 2) return 'No healthy majority: writes stop.'
  switch (members.failureTolerance) {
    case 0: return members.voters > 1 ? 'If one more fails, writes stop.' : 'If this one fails, writes stop.'
    case 1: return 'One may fail, and trading continues.'
    default: return `${members.failureTolerance} may fail, and trading continues.`
  }
}

export function Replicas({ members: { value: members, error }, status }: Pick<Cluster, 'members' | 'status'>) {
  const outdated = error ?? status.error
  const next = members?.members.find(m => m.voter && m.healthy && !m.leader)
  const row = (m: Member) => {
    const own = m.id === status.value?.id
    const unknown: [Mood, string] = own && status.error ? ['broken', 'does not answer'] : ['unknown', 'state unknown']
    const [mood, text] = outdated ? unknown : health(m)
    return (
      <li key={m.id} class={`${mood}${m.leader && !outdated ? ' leader' : ''}`} data-member={m.id}>
        <span class="dot" aria-hidden="true" />
        <b>{m.id}</b>
        <span class="role">
          <Fit text={[!outdated && role(m), own && 'serves this page'].filter(Boolean).join(' · ')} />
        </span>
        <span class="health" title={m.problem}><Fit text={text} /></span>
      </li>
    )
  }
  return (
    <Panel title="Replicas" name="replicas">
      <p class="lead"><Fit text={members && !outdated ? tolerance(members) : 'Unknown.'} /></p>
      {members ? null : <Trouble error={error} what="the members" />}
      <ul class="members">{members?.members.map(row)}</ul>
      <details class={next && !outdated ? undefined : 'unavailable'}>
        <summary>Have another replica lead</summary>
        <Command text={`holdfast cluster leader transfer --member ${next?.id ?? 'ID'}`} />
      </details>
    </Panel>
  )
}
