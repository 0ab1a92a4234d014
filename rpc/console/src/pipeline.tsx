import { grouped } from './format'
import type { Heads, Layers, Status } from './messages'
import { isWatcher } from './watcher'

// A batch stands in the last stage that it has completed, with all stages before that. Its square gets darker on the way,
// and moves along a straight line: its place within a stage is the same in each.

interface Stage {
  name: string
  says: string
  head: number
  /** The class that shades its squares. */
  shade: string
  /** The layer's own head, where batches may pass the stage without it. */
  own?: number
  broken?: boolean
}

/** The stage of the trading core, between those of the zkVM and of L1. Batches wait for the core only if it is required. */
function coreStage(layers: Layers, disputed: boolean, executed: number, committed: number): Stage {
  const attested = Number(layers.heads.attested)
  const agrees = layers.cores?.required ? 'The trading core agreed. L1 waits for that.' : 'The trading core agreed.'
  return {
    name: 'Core', says: disputed ? 'The trading core states other checksums.' : agrees, shade: 'core', broken: disputed,
    head: Math.max(committed, Math.min(executed, attested)), own: attested,
  }
}

function stages(layers: Layers | undefined, disputed: boolean): Stage[] {
  const h = layers?.heads
  const n = (head: keyof Heads) => Number(h?.[head] ?? 0)
  const published = n('published')
  const executed = Math.min(published, n('executed'))
  const committed = Math.min(executed, n('committed'))
  const proofs = layers && layers.proofPolicy !== 'execution'
  const core = layers?.lags.some(lag => lag.head === 'HEAD_ATTESTED') ? [coreStage(layers, disputed, executed, committed)] : []
  const onL1 = (says: string) => layers && !layers.l1Configured ? 'This cluster has no L1.' : says
  return [
    { name: 'Local', says: 'Most replicas have the batch on disk.', head: n('sealed'), shade: 's0' },
    { name: 'DA', says: 'Its data is stored where it can be read again.', head: published, shade: 's1' },
    { name: 'zkVM', says: proofs ? 'A second run agreed; a proof follows.' : 'A second run agreed: executed, not proven.', head: executed, shade: 's2' },
    ...core,
    { name: 'L1', says: onL1('The chain holds its fingerprint.'), head: committed, shade: 's3' },
    { name: 'Final', says: onL1('Nobody can revert it.'), head: Math.min(committed, n('finalized')), shade: 's4' },
  ]
}

/** A watcher sees a batch only when L1 has it. */
function watcherStages({ heads }: Layers): Stage[] {
  return [
    { name: 'L1', says: 'The chain holds it, and this watcher got the same root.', head: Number(heads.sealed), shade: 's2' },
    { name: 'Verified', says: 'The contract pays from its state.', head: Number(heads.proven), shade: 's3' },
    { name: 'Final', says: 'Nobody can take it back.', head: Number(heads.finalized), shade: 's4' },
  ]
}

const places = 8 // squares of one stage, in two rows

interface Square { batch: number, stage: number, shade: string, newest: boolean }

/** A batch's number, or its end if it is too long for a square. */
function label(batch: number): string {
  return batch < 100_000 ? String(batch) : `…${String(batch).slice(-3)}`
}

function place(batch: number, stage: number) {
  return { '--digits': label(batch).length, '--stage': stage, '--column': batch % 4, '--row': Math.floor(batch % places / 4) }
}

/** The newest batches of each stage; older ones are counted in `more`. */
function squares(all: Stage[]): { squares: Square[], more: number[] } {
  const out: Square[] = []
  const more = all.map((stage, i) => {
    const next = all[i + 1]?.head ?? 0
    const here = stage.head - next
    const last = i === all.length - 1
    const shown = last || here <= places ? Math.min(here, places) : places - 1
    for (let k = 0; k < shown; k++) out.push({ batch: stage.head - k, stage: i, shade: stage.shade, newest: k === 0 })
    return last ? 0 : here - shown
  })
  out.sort((a, b) => a.batch - b.batch) // a square keeps its element, so that it moves
  return { squares: out, more }
}

/** All batches on their way from the replicas to a final block of L1. */
export function Pipeline({ layers, status, disputed }: { layers?: Layers, status?: Status, disputed: boolean }) {
  const watcher = isWatcher(status)
  const all = watcher && layers ? watcherStages(layers) : stages(layers, disputed)
  const { squares: drawn, more } = squares(all)
  const open = Number(layers?.heads.sealed) + 1
  const filling = Number(status?.openBatch.transitions) > 0 && drawn.filter(s => s.stage === 0).length < places && layers
  return (
    <section class="pipeline" aria-label="Batches on their way" style={{ '--stages': all.length }}>
      <ol class="stages">
        {all.map((stage, i) => (
          <li key={stage.name} class={stage.broken ? 'stage disputed' : 'stage'}>
            <h2>{stage.name}</h2>
            <p class="says">{stage.says}</p>
            <p class="upto">{stage.own ?? stage.head ? <>up to batch <b data-head={stage.name}>{grouped(stage.own ?? stage.head)}</b></> : 'no batch yet'}</p>
            {more[i] ? <p class="more">{`+${grouped(more[i])}`}</p> : null}
          </li>
        ))}
      </ol>
      <div class="squares">
        {drawn.map(({ batch, stage, shade, newest }) => (
          <a key={batch} class={`square ${shade}`} href={`#/batch/${batch}`} title={`Batch ${batch}`} tabIndex={newest ? 0 : -1}
            style={place(batch, stage)}>{label(batch)}</a>
        ))}
        {filling ? <span key={open} class="square filling" title={`Batch ${open} takes orders`} style={place(open, 0)}>{label(open)}</span> : null}
      </div>
      <p class="open">
        {watcher ? 'Each square is a batch of orders.' : status ? `Each square is a batch of orders. Batch ${grouped(BigInt(status.openBatch.number))} is open, with ${grouped(status.openBatch.transitions)} transitions so far.` : ' '}
        {status?.contract ? ` Contract ${status.contract.version}: ${status.contract.rollup ? 'a rollup, with all data on L1' : 'data may stay off chain'}.` : null}
      </p>
    </section>
  )
}
