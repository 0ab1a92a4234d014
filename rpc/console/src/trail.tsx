// Sentences for the entries of the audit trail. The entries' texts are replicated, so their wording never changes, and
// patterns can take them apart. The calls of operators are left to the audit command.
import type { AuditEntry } from '@holdfast-rollup/client'
import type { ComponentChildren } from 'preact'
import { capitalized, counted, grouped } from './format'
import type { Mood } from './parts'
import { pairName } from './verdicts'

/** An event for people. `raw` is the replica's own text, where that has more to say. */
export interface Told { mood: Mood, title: string, says?: ComponentChildren, raw?: string }

const byOperator = 'operator: '
const byReconciliation = 'reconciliation: '

/** The reason of a halt, as a sentence. An operator's words are isolated, because they may read from right to left. */
export function haltCause(reason: string, operator = 'An operator'): ComponentChildren {
  if (reason.startsWith(byOperator)) {
    return <>{operator} gave the reason “<bdi>{reason.slice(byOperator.length)}</bdi>”.</>
  }
  const [cause = ''] = reason.replace(byReconciliation, '').split(': ')
  const [, pair] = /^(\w+) (?:divergent|foreign|reverted)$/.exec(cause) ?? []
  if (pair) return `${capitalized(pairName(pair))} disagree.`
  // Most reasons begin with a clause that says what is wrong. Others begin with a label, such as "batch 7".
  return cause.split(' ').length > 3 ? `${capitalized(cause)}.` : 'A safety check failed.'
}

/**
 * Names the operator whose call of a method led to an entry. A call is recorded before it runs, and its outcome after
 * that. If calls of several operators have no known outcome, the trail does not say which of them it was.
 */
function caller(method: string, earlier: AuditEntry[]): string | undefined {
  const outcomes = earlier.filter(e => e.kind === 'outcome' && !/^entry \d+, \S+ unknown: /.test(e.detail))
  const ended = new Set(outcomes.map(e => numbersIn(e.detail)[0]))
  const [call, ...others] = earlier.filter(e =>
    e.kind === 'operator' && e.detail.startsWith(`AdminService/${method} `) && !ended.has(e.number))
  if (!call || others.some(e => e.subject !== call.subject)) return undefined
  const [, host] = /^plaintext ?(.*)/.exec(call.subject) ?? []
  return host === undefined ? call.subject : `An operator${host && ` at ${host}`}`
}

const scope = ({ subject }: AuditEntry) => subject === 'intake' ? 'Trading' : 'Anchoring on L1'

function halt(entry: AuditEntry, earlier: AuditEntry[]): Told {
  const { detail } = entry, raw = detail.startsWith(byOperator) ? '' : detail
  return { mood: 'broken', title: `${scope(entry)} was halted.`, says: haltCause(detail, caller('Halt', earlier)), raw }
}

function resume(entry: AuditEntry, earlier: AuditEntry[]): Told {
  const { detail } = entry, title = `${scope(entry)} resumed.`, operator = caller('Resume', earlier)
  return detail.startsWith(byReconciliation)
    ? { mood: 'well', title, says: 'A reconciliation with L1 ended the halt.', raw: detail }
    : { mood: 'well', title, says: haltCause(byOperator + detail, operator) }
}

function batches(first: bigint, last: bigint): string {
  return first === last ? `batch ${grouped(first)}` : `batches ${grouped(first)} to ${grouped(last)}`
}

const numbersIn = (text: string) => (text.match(/\d+/g) ?? []).map(BigInt)

function reorg({ detail }: AuditEntry): Told {
  const [first = 0n, last = 0n, before = 0n, after = 0n, , , deposits = 0n] = numbersIn(detail)
  const lost = before > after
    ? `The leader commits ${batches(after + 1n, before)} again.` : 'No committed batch was lost.'
  return {
    mood: 'warned', title: `A reorganization of L1 replaced ${counted(last - first + 1n, 'block')}.`,
    says: deposits ? `${lost} ${counted(deposits, 'deposit was', 'deposits were')} dropped.` : lost,
  }
}

function lease({ subject, detail }: AuditEntry): Told {
  if (/^epoch \d+ taken by /.test(detail)) return { mood: 'well', title: `${subject} took the sequencer's lease.` }
  if (/^epoch \d+ is free/.test(detail)) {
    return { mood: 'well', title: 'The lease was released.', says: 'Every session may trade.' }
  }
  if (/^epoch \d+ ended/.test(detail)) return { mood: 'warned', title: `The lease of ${subject} ended.`, raw: detail }
  const phase = detail.endsWith('is done') ? 'has finished' : 'began'
  return { mood: 'broken', title: `Nobody succeeded ${subject}, and the dead man's switch ${phase}.`, raw: detail }
}

const sentences: Record<string, (entry: AuditEntry, earlier: AuditEntry[]) => Told> = {
  genesis: ({ batch, detail }) => ({
    mood: 'unknown', raw: detail,
    title: batch ? `The state was rebuilt up to batch ${grouped(batch)}.` : 'The history of this cluster began.',
  }),
  rollback: ({ batch, detail }) => ({
    mood: 'broken', title: `The state was rolled back to batch ${grouped(batch)}.`,
    says: 'The transitions after it are void.', raw: detail,
  }),
  reorg,
  taken_back: ({ batch, detail }) => ({
    mood: 'broken', title: `L1 reverted the batches after batch ${grouped(batch)}.`, raw: detail,
  }),
  halt,
  resume,
  quarantine: ({ subject, batch }) => ({
    mood: 'broken', title: `${subject} was quarantined.`,
    says: `Its state after batch ${grouped(batch)} differs from the majority's.`,
  }),
  reconciliation: ({ subject, batch, detail }) => ({
    mood: 'warned', raw: detail, says: subject && `Requested by ${subject}.`,
    title: `Reconciliation with L1 ${/^\S+ from batch /.test(detail) ? 'began' : 'ended'} at batch ${grouped(batch)}.`,
  }),
  adoption: ({ batch, detail }) => ({
    mood: 'warned', title: `The replicas adopted batch ${grouped(batch)} from L1.`, raw: detail,
  }),
  anchor_failed: ({ subject, batch, detail }) => ({
    mood: 'warned', title: `The L1 transaction to ${subject} batch ${grouped(batch)} failed.`, raw: detail,
  }),
  lease,
  activation: ({ batch, detail }) => {
    const [replicas, program] = numbersIn(detail)
    const runs = program ? `Program ${program} runs ${batch ? `from batch ${grouped(batch)} on` : 'the batches'}.` : ''
    const needs = replicas ? `Replicas need version ${replicas} or later.` : ''
    return { mood: 'unknown', title: 'New versions were activated.', says: `${needs} ${runs}`.trim() }
  },
}

export function tellEntry(entry: AuditEntry, earlier: AuditEntry[]): Told | undefined {
  return sentences[entry.kind]?.(entry, earlier)
}
