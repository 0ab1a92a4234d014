import type { Batch } from '@holdfast-rollup/client'
import { Head } from '@holdfast-rollup/client'
import { bytesToHex } from '@noble/hashes/utils.js'
import { useRef } from 'preact/hooks'
import { Fit } from './fit'
import { clock, counted, grouped, listed } from './format'
import { Command, Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'

function progress(head: Head, policy?: string): string {
  const caveat = { execution: ' It was executed, not proven.', development: ' Its proof proves nothing.' }[policy ?? '']
  switch (head) {
    case Head.FINALIZED: return `It is final on L1.${caveat ?? ''}`
    case Head.PROVEN: return `L1 has verified it, in a block that is not final yet.${caveat ?? ''}`
    case Head.COMMITTED: return 'It is committed to L1, and waits for its verification.'
    default: return 'It is sealed, and waits for its commit to L1.'
  }
}

function Sent({ tx, block, done }: { tx: Uint8Array, block: bigint, done: boolean }) {
  if (!tx.length) return <>{done ? 'done; this replica no longer keeps the transaction' : 'not sent yet'}</>
  return <><code>0x{bytesToHex(tx)}</code>{block ? `, in block ${grouped(block)}` : ', in no block yet'}</>
}

function Facts({ batch, policy }: { batch: Batch, policy?: string }) {
  const verified = batch.head === Head.PROVEN || batch.head === Head.FINALIZED
  const hash = (name: string, value: Uint8Array) => <><dt>{name}</dt><dd><code>{bytesToHex(value)}</code></dd></>
  return (
    <Panel title={`Batch ${grouped(batch.number)}`} name="batch">
      <p class="lead"><Fit text={progress(batch.head, policy)} /></p>
      <dl>
        <dt>Holds</dt>
        <dd>{counted(batch.transitions, 'transition')}, from number {grouped(batch.firstSequence)} on</dd>
        <dt>Opened</dt><dd>{clock(batch.firstTimeMs)}</dd>
        <dt>Sealed</dt><dd>{clock(batch.sealTimeMs)}</dd>
        {hash('Root before it', batch.preRoot)}
        {hash('Root after it', batch.postRoot)}
        {hash('Hash of its header', batch.headerHash)}
        {hash('Hash of its data', batch.payloadHash)}
        <dt>Commit on L1</dt>
        <dd class="sent"><Sent tx={batch.commitTx} block={batch.commitBlock} done={verified} /></dd>
        <dt>Verification on L1</dt>
        <dd class="sent"><Sent tx={batch.verifyTx} block={batch.verifyBlock} done={verified} /></dd>
      </dl>
      <details>
        <summary>Check it against L1 and the stored data</summary>
        <Command text={`holdfast batch show ${batch.number} --config FILE`} />
      </details>
      {batch.reportedBy.length ? <p class="detail">{listed(batch.reportedBy)} stated this root.</p> : null}
    </Panel>
  )
}

export function BatchView({ number, policy }: { number: number, policy?: string }) {
  const last = useRef<Batch>(undefined)
  const { value: batch, error } = usePoll(`batch ${number}`, 1000, async ({ signal }) => {
    // A final batch never changes, and once it is released each call would cost a read of L1 and of the archive.
    if (last.current?.number === BigInt(number) && last.current.head === Head.FINALIZED) return last.current
    const request = { number: BigInt(number), read }
    return last.current = (await api.state.getBatch(request, { signal })).batch
  })
  const link = (n: number, rel?: string) => (
    <a href={`#/batch/${n}`} rel={rel} aria-current={rel ? undefined : 'page'}>Batch {grouped(n)}</a>
  )
  return (
    <>
      <nav class="choice" aria-label="Batches">
        {number > 1 ? link(number - 1, 'prev') : null}{link(number)}{link(number + 1, 'next')}
      </nav>
      {batch ? <div class="panels"><Facts batch={batch} policy={policy} /></div> : null}
      <Trouble error={error} what={`batch ${grouped(number)}`} />
    </>
  )
}
