// "What happened" merges two records: the replica's own journal, and the replicated audit trail.
import type { AuditEntry, GetJournalResponse, JournalEvent } from '@holdfast-rollup/client'
import { JournalEventKind } from '@holdfast-rollup/client'
import { useState } from 'preact/hooks'
import { clock, duration } from './format'
import { denied, Details, Panel, Trouble } from './parts'
import type { Heard } from './poll'
import { usePoll } from './poll'
import { api } from './replica'
import type { Told } from './trail'
import { tellEntry } from './trail'

const searched = 300n // newest entries of the trail
const pageRows = 10

export function useTrail(): Heard<AuditEntry[]> {
  return usePoll('trail', 3000, async o => {
    const { count } = await api.audit.audit({ limit: 1 }, o)
    return (await api.audit.audit({ after: count > searched ? count - searched : 0n }, o)).entries
  })
}

function elected({ subject, previous, outageMs }: JournalEvent, self: string): Told {
  const says = outageMs ? `${self} had no leader for ${duration(outageMs)}.` : ''
  const first = subject === self ? `${subject} became the leader.` : `${self} began to follow the leader, ${subject}.`
  if (!previous) return { mood: 'well', title: first, says }
  if (previous === subject) return { mood: 'well', title: `${subject} is the leader again.`, says }
  return { mood: 'well', title: `${subject} took over as leader from ${previous}.`, says }
}

function leaderless({ subject, previous }: JournalEvent): string {
  if (previous === subject) return `${subject} stopped leading.`
  return previous ? `${subject} lost its leader, ${previous}.` : `${subject} found no leader.`
}

function tellEvent(event: JournalEvent, self: string): Told | undefined {
  const { subject } = event, outage = duration(event.outageMs)
  const layer = subject === 'l1' ? 'L1' : 'The DA store'
  switch (event.kind) {
    case JournalEventKind.STARTED: return { mood: 'unknown', title: `${subject} started.` }
    case JournalEventKind.LEADER_ELECTED: return elected(event, self)
    case JournalEventKind.LEADER_LOST: return {
      mood: 'broken', title: leaderless(event), says: 'An election needs a majority of the replicas.',
    }
    case JournalEventKind.REPLICA_LOST: return { mood: 'broken', title: `${self} lost contact with ${subject}.` }
    case JournalEventKind.REPLICA_BACK: return { mood: 'well', title: `${subject} is back after ${outage}.` }
    case JournalEventKind.REPLICA_ADDED: return { mood: 'unknown', title: `${subject} was added to the cluster.` }
    case JournalEventKind.REPLICA_REMOVED: return { mood: 'unknown', title: `${subject} was removed from the cluster.` }
    case JournalEventKind.LAYER_LOST: return {
      mood: 'broken', title: `${layer} stopped answering.`, says: 'Batches wait for it.', raw: event.error,
    }
    case JournalEventKind.LAYER_BACK: return { mood: 'well', title: `${layer} answers again after ${outage}.` }
    default: return undefined
  }
}

interface Records { journal: Heard<GetJournalResponse>, trail: Heard<AuditEntry[]>, self: string }

/** All events, the newest first. */
function merged({ journal, trail, self }: Records) {
  const noticed = (journal.value?.events ?? []).map(e => {
    const kind = JournalEventKind[e.kind].toLowerCase()
    return { key: `${kind} ${e.subject} ${e.timeMs}`, kind, timeMs: e.timeMs, told: tellEvent(e, self) }
  })
  const recorded = (trail.value ?? []).map((e, i, all) =>
    ({ key: e.number, kind: e.kind, timeMs: e.timeMs, told: tellEntry(e, all.slice(0, i)) }))
  return [...recorded, ...noticed].flatMap(({ told, ...e }) => told ? [{ ...e, ...told }] : [])
    .reverse().sort((a, b) => Number(b.timeMs - a.timeMs))
}

export function Events(records: Records) {
  const [shown, setShown] = useState(pageRows)
  const all = merged(records), { journal, trail } = records
  const reader = trail.error && denied(trail.error)
  return (
    <Panel title="What happened" name="events">
      <ol>
        {all.slice(0, shown).map(({ key, kind, timeMs, mood, title, says, raw }) => (
          <li key={key} class={mood} data-event={kind}>
            <time>{timeMs ? clock(timeMs) : ''}</time>
            <span class="dot" aria-hidden="true" />
            <div>
              <b>{title}</b> {says}
              {raw ? <Details>{raw}</Details> : null}
            </div>
          </li>
        ))}
      </ol>
      {all.length > shown ? <button onClick={() => { setShown(shown + pageRows) }}>Show older events</button> : null}
      {reader ? <p class="detail">Halts, rollbacks and reorganizations show only to the role guardian.</p> : null}
      <Trouble error={journal.error ?? (reader ? undefined : trail.error)} what="all events" />
    </Panel>
  )
}
