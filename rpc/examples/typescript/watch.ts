import type { Transport } from '@connectrpc/connect'
import { createClient } from '@connectrpc/connect'
import crc32 from 'crc-32'
import type { BookMark, WatchBookResponse } from '@holdfast-rollup/client'
import { BookUpdate, SequencerService } from '@holdfast-rollup/client'
import { retry } from './retry'

/** Sizes by price. */
type Book = Record<'bids' | 'asks', Map<bigint, bigint>>

function apply(book: Book, update: WatchBookResponse[]) {
  for (const side of ['bids', 'asks'] as const) {
    if (update[0]?.update !== BookUpdate.CHANGE) book[side].clear()
    for (const { price, size } of update.flatMap(message => message[side])) {
      if (size) book[side].set(price, size)
      else book[side].delete(price)
    }
  }
}

/** Keeps a copy of market 1 for ten updates, and compares it with the checksum of each. */
export async function watch(transport: Transport, say: (line: string) => void) {
  const book: Book = { bids: new Map(), asks: new Map() }, done = new AbortController()
  let after: BookMark | undefined, updates = 0
  await retry(async () => {
    const update: WatchBookResponse[] = []
    for await (const message of createClient(SequencerService, transport).watchBook({ market: 1, after }, { signal: done.signal })) {
      update.push(message)
      if (message.more) continue
      apply(book, update.splice(0))
      after = message.mark
      const asks = [...book.asks].sort(([a], [b]) => Number(a - b)).slice(0, 10)
      const bids = [...book.bids].sort(([a], [b]) => Number(b - a)).slice(0, 10)
      if (crc32.str([...asks, ...bids].flat().join('')) >>> 0 !== message.checksum) throw new Error('the copy differs from the book')
      say(`${++updates}: bid ${bids[0]?.[0] ?? 'none'}, ask ${asks[0]?.[0] ?? 'none'}, checksum agrees`)
      if (updates === 10) return
    }
  }).finally(() => { done.abort() })
}
