import type { VerifiedBalance } from '@holdfast-rollup/client'
import { ConnectError, Refuted, StateService } from '@holdfast-rollup/client'
import { bytesToHex } from '@noble/hashes/utils.js'
import { useRef, useState } from 'preact/hooks'
import { counted, grouped } from './format'
import { Command, Panel } from './parts'
import { usePoll } from './poll'
import { api, patient, read } from './replica'
import { money } from './units'

// The browser asks L1 itself, and only when the user submits the form. A link may fill the form in, but starts nothing.

/** A field's first value: from the page's address, or from the last check in this tab. */
function suggested(name: string): string {
  return new URLSearchParams(location.hash.split('?')[1]).get(name) ?? sessionStorage.getItem(name) ?? ''
}

interface Outcome { mood: string, text: string, balance?: VerifiedBalance, command?: string }

async function check(account: bigint, form: FormData): Promise<Outcome> {
  const [url = '', contract = '', asset = ''] = ['l1', 'contract', 'asset'].map(name => form.get(name) as string)
  sessionStorage.setItem('l1', url)
  sessionStorage.setItem('contract', contract)
  try {
    const balance = await patient.verifyBalance({ url, contract }, account, Number(asset))
    // The decimals are proved. The symbol is the replica's word, so the sentence names the asset's number too.
    const { asset: named } = await patient.service(StateService).getAsset({ asset: Number(asset), read })
    const unit = { id: Number(asset), symbol: named?.symbol ?? '', decimals: balance.decimals }
    const had = `${money(balance.available, unit)} free, and ${money(balance.locked, unit)} in orders`
    const number = unit.symbol && ` (asset ${asset})`
    return {
      mood: 'well', balance,
      text: `L1 confirms it: after batch ${grouped(balance.anchor.batch)} the account had ${had}${number}.`,
      command: `holdfast verify record balance/${account}/${asset} --at finalized --level finalized --l1 '${url.replaceAll("'", '%27')}' --chain-id ${balance.anchor.chainId} --contract ${contract}`,
    }
  } catch (error) {
    if (error instanceof Refuted) return { mood: 'broken', text: `Do not trust this replica: ${error.message}.` }
    return { mood: 'warned', text: `Not checked: ${ConnectError.from(error).rawMessage}.` }
  }
}

function Proof({ balance: { record, anchor, proof } }: { balance: VerifiedBalance }) {
  return (
    <ol class="steps">
      <li>
        <b>{record.value ? 'The balance is a record.' : 'The balance is zero: another record stands in its place.'}</b>
        <dl>
          <dt>Key</dt><dd><code>{bytesToHex(record.key)}</code></dd>
          <dt>Value</dt><dd><code>{record.value ? bytesToHex(record.value) : 'none'}</code></dd>
          <dt>Leaf</dt><dd><code>{record.leaf}</code></dd>
        </dl>
      </li>
      <li>
        <b>This browser hashed it with {counted(record.path.length, 'neighbour')}, up to the root.</b>
        <details>
          <summary>Each hash</summary>
          <table>
            <thead>
              <tr>{['Branch', 'Neighbour', 'Hash of both'].map(h => <th key={h} scope="col">{h}</th>)}</tr>
            </thead>
            <tbody>
              {record.path.map(s => (
                <tr key={s.bit}><td>bit {s.bit}, {s.side}</td><td>{s.sibling}</td><td>{s.commitment}</td></tr>
              ))}
            </tbody>
          </table>
        </details>
        <details><summary>The proof's {grouped(proof.length)} bytes</summary><code>{bytesToHex(proof)}</code></details>
      </li>
      <li>
        <b>The header of batch {grouped(anchor.batch)} has that root.</b>
        <dl><dt>Root</dt><dd><code data-root>{bytesToHex(anchor.root)}</code></dd></dl>
      </li>
      <li>
        <b>The contract has that header's hash, in a finalized block of chain {String(anchor.chainId)}.</b>
        <dl><dt>Hash</dt><dd><code>{anchor.headerHash}</code></dd></dl>
        <p class="detail">The newest final batch there is {grouped(anchor.newest)}. Later batches may have changed the balance.</p>
      </li>
    </ol>
  )
}

export function Check({ account }: { account: bigint }) {
  const [outcome, setOutcome] = useState<Outcome>()
  const { value: known } = usePoll('assets', 60_000, o => api.state.listAssets({ limit: 1000, read }, o))
  const newest = useRef<FormData>(undefined)
  const submit = (event: Event) => {
    event.preventDefault()
    const form = newest.current = new FormData(event.currentTarget as HTMLFormElement)
    setOutcome({ mood: 'unknown', text: 'Asking the replica for a proof, and L1 for the root…' })
    void check(account, form).then(found => { if (newest.current === form) setOutcome(found) })
  }
  return (
    <>
      <Panel title="Check it against L1" name="check">
        <form onSubmit={submit}>
          <label>L1 endpoint that you trust <input name="l1" type="url" required placeholder="https://…" defaultValue={suggested('l1')} /></label>
          <label>Contract <input name="contract" required pattern="0x[0-9a-fA-F]{40}" title="0x and 40 hexadecimal digits" placeholder="0x…" defaultValue={suggested('contract')} /></label>
          <label>
            Asset number
            <input name="asset" list="assets" pattern="[1-9][0-9]{0,9}"
              title="A number above 0" required defaultValue="1" />
          </label>
          <datalist id="assets">
            {known?.assets.map(a => <option key={a.id} value={a.id}>{a.symbol}</option>)}
          </datalist>
          <button class="primary">Check in this browser</button>
        </form>
      </Panel>
      <Panel title="Proof" name="proof">
        <p class={`outcome ${outcome?.mood ?? ''}`} role="status">{outcome?.text ?? 'The balances above are this replica\'s word until you check one.'}</p>
        {outcome?.balance ? <Proof balance={outcome.balance} /> : null}
        {outcome?.command ? <><p class="detail">The replica also served this page. The same check without it:</p><Command text={outcome.command} /></> : null}
      </Panel>
    </>
  )
}
