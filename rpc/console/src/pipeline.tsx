import type { Heads, LayersResponse as Layers, StatusResponse as Status } from '@holdfast-rollup/client'
import { Head } from '@holdfast-rollup/client'
import { Fit } from './fit'
import { counted, grouped } from './format'
import { isWatcher } from './watcher'

// A batch stands in the last stage that it has completed, with all stages before that. Its square gets darker.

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
  const attested = Number(layers.heads?.attested ?? 0)
  const agrees = layers.cores?.required ? 'The trading core agreed. L1 waits for that.' : 'The trading core agreed.'
  return {
    name: 'Core', says: disputed ? 'The trading core states other checksums.' : agrees, shade: 'core', broken: disputed,
    head: Math.max(committed, Math.min(executed, attested)), own: attested,
  }
}

function stages(layers: Layers | undefined, disputed: boolean): Stage[] {
  const h = layers?.heads
  const n = (head: Exclude<keyof Heads, `$${string}`>) => Number(h?.[head] ?? 0)
  const published = n('published')
  const executed = Math.min(published, n('executed'))
  const committed = Math.min(executed, n('committed'))
  const proofs = layers && layers.proofPolicy !== 'execution'
  const core = layers?.lags.some(lag => lag.head === Head.ATTESTED) ? [coreStage(layers, disputed, executed, committed)] : []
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
function watcherStages(heads?: Heads): Stage[] {
  return [
    { name: 'L1', says: 'The chain holds it, and this watcher got the same root.',
      head: Number(heads?.sealed ?? 0), shade: 's2' },
    { name: 'Verified', says: 'The contract pays from its state.', head: Number(heads?.proven ?? 0), shade: 's3' },
    { name: 'Final', says: 'Nobody can revert it.', head: Number(heads?.finalized ?? 0), shade: 's4' },
  ]
}

const places = 8 // squares of one stage, in two rows

interface Square { batch: number, stage: number, place: number, shade: string, newest: boolean }

/** A batch's number, or its end if it is too long for a square. */
function label(batch: number): string {
  return batch < 100_000 ? String(batch) : `…${String(batch).slice(-3)}`
}

/**
 * The newest batches of each stage, in ascending order; older ones are counted in `more`. The open batch, if there is
 * one, comes last in the first stage.
 */
function squares(all: Stage[], open?: number): { squares: Square[], more: number[] } {
  const out: Square[] = []
  const more = all.map((stage, i) => {
    const here = stage.head - (all[i + 1]?.head ?? 0), withOpen = i === 0 && open
    const shown = Math.min(here, withOpen ? places - 1 : places)
    for (let place = 0; place < shown; place++) {
      const batch = stage.head - shown + 1 + place
      out.push({ batch, stage: i, place, shade: stage.shade, newest: batch === stage.head })
    }
    if (withOpen) out.push({ batch: open, stage: 0, place: shown, shade: 'filling', newest: false })
    return i === all.length - 1 ? 0 : here - shown
  })
  out.sort((a, b) => a.batch - b.batch) // a square keeps its element, so that it moves
  return { squares: out, more }
}

function Tile({ batch, stage, place, shade, newest }: Square) {
  const open = shade === 'filling', text = label(batch)
  const style = { '--digits': text.length, '--stage': stage, '--column': place % 4, '--row': Math.floor(place / 4) }
  return (
    <a class={`square ${shade}`} style={style} href={open ? undefined : `#/batch/${batch}`} tabIndex={newest ? 0 : -1}
      title={open ? `Batch ${batch} takes orders` : `Batch ${batch}`}>{text}</a>
  )
}

function legend({ openBatch, contract }: Status, open: number): string {
  const filled = `Batch ${grouped(open)} is open, with ${counted(openBatch?.transitions ?? 0, 'transition')} so far.`
  const data = contract?.rollup ? 'a rollup, with all data on L1' : 'data may stay off chain'
  return [contract && `Contract ${contract.version}: ${data}.`, openBatch && filled].filter(Boolean).join(' ')
}

/** All batches on their way from the replicas to a final block of L1. */
export function Pipeline({ layers, status, disputed }: { layers?: Layers, status?: Status, disputed: boolean }) {
  const watcher = isWatcher(status), openBatch = watcher ? undefined : status?.openBatch
  const all = watcher ? watcherStages(layers?.heads) : stages(layers, disputed)
  const open = Math.max(Number(layers?.heads?.sealed ?? 0) + 1, Number(openBatch?.number ?? 0))
  const { squares: drawn, more } = squares(all, openBatch?.transitions ? open : undefined)
  return (
    <section class="pipeline" aria-label="Batches on their way" style={{ '--stages': all.length }}>
      <ol class="stages">
        {all.map(({ name, says, broken, head, own = head }, i) => (
          <li key={name} class={broken ? 'stage disputed' : 'stage'}>
            <h2>{name}</h2>
            <p class="says">{says}</p>
            <p class="upto">{own ? <>up to batch <b data-head={name}>{grouped(own)}</b></> : 'no batch yet'}</p>
            {more[i] ? <p class="more">{`${grouped(more[i])} older`}</p> : null}
          </li>
        ))}
      </ol>
      <div class="squares">{drawn.map(square => <Tile key={square.batch} {...square} />)}</div>
      <p class="open">
        <Fit text={`Each square is a batch of orders. ${status ? legend({ ...status, openBatch }, open) : ''}`} />
      </p>
    </section>
  )
}
