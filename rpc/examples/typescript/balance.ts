import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import type { Prover } from '@holdfast-rollup/client'
import { verifyBalance } from '@holdfast-rollup/client'
import type { L1 } from '@holdfast-rollup/client'
import { Head } from '@holdfast-rollup/client'
import { VerifyService } from '@holdfast-rollup/client'
import { retry } from './retry'

/** Reads account 1's balance of asset 1 without trusting the replica. */
export async function balance(transport: Transport, l1: L1, say: (line: string) => void) {
  const prove: Prover = async keys => {
    const request = { head: Head.FINALIZED, keys: keys.map(value => ({ record: { case: 'raw' as const, value } })) }
    const { header, proof } = await retry(() => createClient(VerifyService, transport).prove(request))
    return { header, proof: proof?.encoding ?? new Uint8Array() }
  }
  const { available, locked, anchor } = await verifyBalance(prove, l1, 1n, 1)
  say(`L1 confirms ${available} available and ${locked} locked after batch ${anchor.batch}; its newest final batch is ${anchor.newest}`)
}
