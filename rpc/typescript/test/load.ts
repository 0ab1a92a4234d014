// The load of jepsen/peers: traders that each place and cancel an order in turn. It prints the transitions a second.
//   tsx load.ts ENDPOINT TRADERS WARMUP_MS MEASURED_MS
import { OrderType, Side, TimeInForce } from '@holdfast-rollup/client'
import { connect } from '@holdfast-rollup/client/node'
import { setTimeout } from 'node:timers/promises'

const [endpoint = '', ...numbers] = process.argv.slice(2), [traders = 0, warmupMs = 0, measuredMs = 0] = numbers.map(Number)
const client = connect({ endpoints: [endpoint] }), session = await client.openSession('load')
const bid = { market: 1, account: 1n, side: Side.BID, type: OrderType.LIMIT, timeInForce: TimeInForce.GTC, price: 1n, size: 1n }
const load = { answered: 0, ended: false }

const all = Promise.all(Array.from({ length: traders }, async () => {
  for (let orderId = 0n; !load.ended; load.answered++) {
    const receipt = await session.submit({
      kind: orderId ? { case: 'cancel', value: { account: 1n, orderId } } : { case: 'place', value: bid },
    })
    if (receipt.code) throw new Error(receipt.codeName)
    orderId = orderId ? 0n : receipt.orderId
  }
}))
await setTimeout(warmupMs)
const before = load.answered, began = performance.now()
await setTimeout(measuredMs)
console.log((load.answered - before) * 1000 / (performance.now() - began))
load.ended = true
await all
client.close()
