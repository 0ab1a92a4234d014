import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import { createAsyncIterable } from '@connectrpc/connect/protocol'
import { checkDevnet } from './devnet'
import { SequencerService } from '@holdfast-rollup/client'
import { retry } from './retry'
import { bid, outcome } from './submit'

/**
 * Places ten orders in a session. After an error it sends the unanswered ones again under the same numbers, so each is
 * placed once. `duplex` sends all without waiting; browsers have no streams in both directions, and send one by one.
 */
export async function stream(transport: Transport, duplex: boolean, say: (line: string) => void) {
  await retry(() => checkDevnet(transport))
  const sequencer = createClient(SequencerService, transport)
  const nonce = crypto.getRandomValues(new Uint8Array(16))
  const { reference: session } = await retry(() => sequencer.openSession({ nonce, owner: 'example' }))
  const submissions = Array.from({ length: 10 }, (_, i) => ({ sequence: BigInt(i + 1), transition: bid(BigInt(i + 1)) }))
  let answered = 0
  await retry(async () => {
    const pending = submissions.slice(answered)
    if (duplex) {
      const requests = pending.map(submission => ({ session, submissions: [submission] }))
      for await (const { receipts } of sequencer.submit(createAsyncIterable(requests))) say(`${++answered}: ${outcome(receipts[0])}`)
      return
    }
    for (const submission of pending) {
      const { receipt } = await sequencer.submitOne({ session, submission, acknowledged: BigInt(answered) })
      say(`${++answered}: ${outcome(receipt)}`)
    }
  })
  await retry(() => sequencer.closeSession({ session }))
}
