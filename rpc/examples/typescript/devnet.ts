// The examples place orders that no trader asked for. So before they write, they check that no real money is at stake.
import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import { AdminService } from '@holdfast-rollup/client'
import { StateService } from '@holdfast-rollup/client'

/** The address that a devnet's order flow derives for account 1. Nobody has its key. */
const generated = /^ac000000.{16}0{15}1$/

export async function checkChain(transport: Transport) {
  const { chainId } = await createClient(AdminService, transport).status({})
  if (chainId !== 1337n && chainId !== 31337n) throw new Error(`chain ${chainId} is not a development chain`)
}

/** Throws unless account 1 is a devnet's. */
export async function checkDevnet(transport: Transport) {
  await checkChain(transport)
  const { account } = await createClient(StateService, transport).getAccount({ account: 1n })
  const address = Array.from(account?.address ?? [], byte => byte.toString(16).padStart(2, '0')).join('')
  if (!generated.test(address)) throw new Error(`account 1 belongs to 0x${address}, not to a devnet`)
}
