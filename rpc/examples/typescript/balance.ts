import type { Client, L1 } from '@holdfast-rollup/client'

/** Reads account 1's balance of asset 1 without trusting the replica. */
export async function balance(client: Client, l1: L1, say: (line: string) => void) {
  const { available, locked, anchor: { batch, newest } } = await client.verifyBalance(l1, 1n, 1)
  say(`L1 confirms ${available} available and ${locked} locked after batch ${batch}; its newest final batch is ${newest}`)
}
