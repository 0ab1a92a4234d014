import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import { checkDevnet } from './devnet'
import { SequencerService } from '@holdfast-rollup/client'
import type { Receipt } from '@holdfast-rollup/client'
import { OrderType, ReceiptStatus, Side, TimeInForce } from '@holdfast-rollup/client'
import { retry } from './retry'

/** A bid for one lot on a devnet's first market, too low to trade. */
export function bid(ticks: bigint) {
  const value = { market: 1, account: 1n, side: Side.BID, type: OrderType.LIMIT, timeInForce: TimeInForce.GTC, price: ticks * 10_000n, size: 10_000n }
  return { kind: { case: 'place' as const, value } }
}

/** A rejected order is no error: its receipt has a code. DUPLICATE repeats the receipt of an earlier attempt. */
export function outcome(receipt?: Receipt): string {
  if (receipt?.status !== ReceiptStatus.EXECUTED && receipt?.status !== ReceiptStatus.DUPLICATE) {
    throw new Error(`the order was not executed: ${ReceiptStatus[receipt?.status ?? 0]}`)
  }
  return receipt.code ? `rejected: ${receipt.codeName}` : `order ${receipt.orderId} accepted`
}

/** Places one order. Under one key it is placed once, however often it is sent. */
export async function submit(transport: Transport, say: (line: string) => void) {
  await retry(() => checkDevnet(transport))
  const request = { key: crypto.randomUUID(), transition: bid(1n) }
  const { receipt } = await retry(() => createClient(SequencerService, transport).submitOnce(request))
  say(outcome(receipt))
}
