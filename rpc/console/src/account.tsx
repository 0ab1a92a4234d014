import type { Asset } from '@holdfast-rollup/client'
import { bytesToHex } from '@noble/hashes/utils.js'
import { AccountTrades, Orders, Withdrawals } from './activity'
import { Check } from './check'
import { Cell } from './fit'
import { amount } from './format'
import { Panel, Trouble } from './parts'
import { usePoll } from './poll'
import { api, read } from './replica'
import { assetName, assetOf } from './units'

const accountPattern = '[0-9]{1,20}|0x[0-9a-fA-F]{40}'

async function load(name: string, o: { signal: AbortSignal }) {
  const by = name.startsWith('0x') ? { address: name } : { account: BigInt(name) }
  const { account } = await api.state.getAccount({ ...by, read }, o)
  if (!account) throw new Error(`the answer lacks account ${name}`)
  const { balances } = await api.state.listBalances({ account: account.id, read }, o)
  return { account, holdings: await Promise.all(balances.map(async b => ({ ...b, asset: await assetOf(b.asset) }))) }
}

function Holding({ asset, available, locked }: { asset: Asset, available: bigint, locked: bigint }) {
  const cell = (units: bigint) => <Cell text={amount(units, asset.decimals, asset.decimals)} />
  return <tr><Cell text={assetName(asset)} />{cell(available)}{cell(locked)}{cell(available + locked)}</tr>
}

function Account({ name, frozen }: { name: string, frozen: boolean }) {
  const { value, error } = usePoll(`account ${name}`, 2000, o => load(name, o))
  if (!value) return <Trouble error={error} what={`account ${name}`} />
  const { account, holdings } = value
  return (
    <div class="panels account" key={account.id}>
      <Panel title={`Account ${account.id}`} name="balances">
        <p class="quiet">L1 address <code>0x{bytesToHex(account.address)}</code></p>
        <table>
          <thead><tr>{['Asset', 'Free', 'In orders', 'Total'].map(h => <th key={h} scope="col">{h}</th>)}</tr></thead>
          <tbody>{holdings.map(h => <Holding key={h.asset.id} {...h} />)}</tbody>
        </table>
        {holdings.length ? null : <p class="quiet">This account owns nothing.</p>}
        <Trouble error={error} what="the current balances" />
      </Panel>
      <Orders account={account.id} />
      <AccountTrades account={account.id} />
      <Withdrawals address={account.address} frozen={frozen} />
      <Check account={account.id} />
    </div>
  )
}

export function AccountView({ name, frozen }: { name: string, frozen: boolean }) {
  const open = (event: Event) => {
    event.preventDefault()
    const text = new FormData(event.currentTarget as HTMLFormElement).get('account')
    if (typeof text === 'string' && text) location.hash = `#/account/${text}`
  }
  return (
    <>
      <form class="choice" onSubmit={open}>
        <label>
          Number or address
          <input key={name} name="account" pattern={accountPattern} required defaultValue={name}
            title="A whole number, or 0x and 40 hexadecimal digits" />
        </label>
        <button>Show</button>
      </form>
      {new RegExp(`^(${accountPattern})$`).test(name)
        ? <Account name={name} frozen={frozen} />
        : <p class="quiet">Give an account's number, or its address on L1. A devnet's accounts are 1 and up.</p>}
    </>
  )
}
