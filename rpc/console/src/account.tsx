import { call } from './api'
import { Check } from './check'
import { amount, hex } from './format'
import type { Asset, Balance } from './messages'
import { Panel, Trouble } from './parts'
import { local, usePoll } from './poll'

interface Holding extends Balance { decimals: number }

interface Account { id: string, address: string, holdings: Holding[] }

async function read(name: string, signal: AbortSignal): Promise<Account> {
  const by = name.startsWith('0x') ? { address: name } : { account: name }
  const { account } = await call<{ account: { id: string, address: string } }>('StateService/GetAccount', { ...by, ...local }, signal)
  const { balances } = await call<{ balances: Balance[] }>('StateService/ListBalances', { account: account.id, ...local }, signal)
  const holdings = await Promise.all(balances.map(async b => {
    const { asset } = await call<{ asset: Asset }>('StateService/GetAsset', { asset: b.asset, ...local }, signal)
    return { ...b, decimals: asset.decimals }
  }))
  return { ...account, holdings }
}

function Balances({ name }: { name: string }) {
  const { value: account, error } = usePoll(`account ${name}`, 2000, signal => read(name, signal))
  if (!account) return error ? <Trouble error={error} what={`account ${name}`} /> : null
  return (
    <div class="panels account">
      <Panel title={`Account ${account.id}`} name="balances" wide>
        <p class="quiet">L1 address <code>0x{hex(account.address)}</code></p>
        <table>
          <thead><tr><th scope="col">Asset</th><th scope="col">Free</th><th scope="col">In orders</th><th scope="col">Total</th></tr></thead>
          <tbody>
            {account.holdings.map(h => (
              <tr key={h.asset}>
                <td>{h.asset}</td>
                <td>{amount(h.available, h.decimals)}</td>
                <td>{amount(h.locked, h.decimals)}</td>
                <td>{amount(String(BigInt(h.available) + BigInt(h.locked)), h.decimals)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {account.holdings.length ? null : <p class="quiet">This account owns nothing.</p>}
        {error ? <Trouble error={error} what="current balances" /> : null}
      </Panel>
      <Check account={account.id} />
    </div>
  )
}

export function AccountView({ name }: { name: string }) {
  const open = (event: Event) => {
    event.preventDefault()
    const text = new FormData(event.currentTarget as HTMLFormElement).get('account')
    if (typeof text === 'string' && text) location.hash = `#/account/${text}`
  }
  return (
    <>
      <form class="choice" onSubmit={open}>
        <label>Number or address <input key={name} name="account" pattern="[0-9]{1,20}|0x[0-9a-fA-F]{40}" title="A whole number, or 0x and 40 hexadecimal digits" required defaultValue={name} /></label>
        <button>Show</button>
      </form>
      {name ? <Balances name={name} /> : <p class="quiet">Deposits from L1 number accounts from 4294967296; a devnet's traders are 1 and up.</p>}
    </>
  )
}
