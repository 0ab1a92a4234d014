import { clock, grouped, hex, word } from './format'
import type { Batch, Layers } from './messages'
import { Command, Panel, Trouble } from './parts'
import { local, useCall } from './poll'

export function BatchView({ number }: { number: number }) {
  const { value, error } = useCall<{ batch: Batch }>('StateService/GetBatch', { number: String(number), ...local })
  const batch = value?.batch
  const final = number > 0 && number <= Number(useCall<Layers>('VerifyService/Layers').value?.heads.finalized)
  const sent = (tx: string, block: string, done = false) => tx ? <><code>0x{hex(tx)}</code>{Number(block) ? `, in block ${block}` : ', in no block yet'}</> : final ? 'in a finalized block' : done ? 'in a block' : 'not sent yet'
  return (
    <>
      <nav class="choice" aria-label="Batches">
        {number > 1 ? <a href={`#/batch/${number - 1}`} rel="prev">Batch {number - 1}</a> : null}
        <a href={`#/batch/${number}`} aria-current="page">Batch {number}</a>
        <a href={`#/batch/${number + 1}`} rel="next">Batch {number + 1}</a>
      </nav>
      {!error || batch ? null : final && error.code === 'out_of_range' ? (
        <p>Batch {number} is final, and this replica no longer keeps its record. L1 and the stored data have it: <Command text={`holdfast batch show ${number} --config FILE`} /></p>
      ) : <Trouble error={error} what={`batch ${number}`} />}
      {batch ? (
        <div class="panels">
          <Panel title={`Batch ${batch.number}`} name="batch" wide>
            <dl>
              <dt>Has reached</dt><dd>{final ? 'finalized' : word(batch.head, 'HEAD_')}</dd>
              <dt>Transitions</dt><dd>{grouped(batch.transitions)}</dd>
              <dt>Sealed</dt><dd>{clock(Number(batch.sealTimeMs))}</dd>
              <dt>Root after it</dt><dd><code>{hex(batch.postRoot)}</code></dd>
              {batch.reportedBy.length || !batch.commitTx ? <><dt>Stated by</dt><dd>{batch.reportedBy.join(', ') || 'no replica yet'}</dd></> : null}
              <dt>Commit on L1</dt><dd class="sent">{sent(batch.commitTx, batch.commitBlock)}</dd>
              <dt>Verification on L1</dt><dd class="sent">{sent(batch.verifyTx, batch.verifyBlock, batch.head === 'HEAD_PROVEN')}</dd>
            </dl>
            <details>
              <summary>Check it against L1 and the stored data</summary>
              <Command text={`holdfast batch show ${batch.number} --config FILE`} />
            </details>
          </Panel>
        </div>
      ) : null}
    </>
  )
}
