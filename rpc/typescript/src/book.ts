// A copy of a market's book by price level, as "Following a book" in deploy/manual/integrate/api.md describes it.
import crc32 from 'crc-32'
import type { Level, Position, WatchBookResponse } from './gen/index.js'
import { BookUpdate } from './gen/index.js'

/** A watch yields the same object for each update, and changes it only when it is asked for the next one. */
export interface Book {
  /** The highest bids, at most `limit`, the best first. */
  bids(limit?: number): Level[]
  /** The lowest asks, at most `limit`, the best first. */
  asks(limit?: number): Level[]
  /** The kind of the last update: a snapshot, a change or a rollback. */
  readonly update: BookUpdate
  /** The state that the copy belongs to. */
  readonly position: Position | undefined
}

/** The levels of one side. The best is last, because most changes are near it, and then move few others. */
class Levels {
  private levels: Level[] = []

  constructor(private readonly better: (a: bigint, b: bigint) => boolean) {}

  best(limit: number): Level[] { return this.levels.slice(Math.max(0, this.levels.length - limit)).reverse() }

  /** A replica lists the best level first. */
  replace(levels: Level[]) { this.levels = levels.reverse() }

  set(level: Level) {
    let low = 0
    for (let high = this.levels.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.better(level.price, this.levels[middle]?.price ?? 0n)) low = middle + 1
      else high = middle
    }
    this.levels.splice(low, this.levels[low]?.price === level.price ? 1 : 0, ...level.size ? [level] : [])
  }
}

export class BookCopy implements Book {
  update = BookUpdate.UNSPECIFIED
  position: Position | undefined
  private readonly sides = { bids: new Levels((a, b) => a > b), asks: new Levels((a, b) => a < b) }

  bids(limit = Infinity): Level[] { return this.sides.bids.best(limit) }

  asks(limit = Infinity): Level[] { return this.sides.asks.best(limit) }

  /** Applies all messages of an update, and compares the copy with the checksum in the last one. */
  apply(messages: WatchBookResponse[], { update, position, checksum }: WatchBookResponse) {
    for (const side of ['bids', 'asks'] as const) {
      const levels = messages.flatMap(message => message[side])
      if (update !== BookUpdate.CHANGE) this.sides[side].replace(levels)
      else for (const level of levels) this.sides[side].set(level)
    }
    this.update = update
    this.position = position
    const sum = crc32.str([...this.asks(10), ...this.bids(10)].map(l => `${l.price}${l.size}`).join('')) >>> 0
    if (sum !== checksum) {
      throw new Error(`at index ${position?.index} the copy has the checksum ${sum}, the replica's book ${checksum}`)
    }
  }
}
