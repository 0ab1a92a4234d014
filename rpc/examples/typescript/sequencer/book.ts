// One market's book in nodejs-order-book. The engine matches. This file converts numbers, works around the rules in
// which the engine differs from Holdfast, and keeps the checksum.
import { Rejection, SelfTradePrevention as STP, Side, TimeInForce, weight, wrap } from '@holdfast-rollup/client'
import type { LimitOrderOptions } from 'nodejs-order-book'
import { OrderBook, SelfTradePreventionMode as Expire, Side as EngineSide } from 'nodejs-order-book'

/** `remaining` is the size to enter, and from then on the size that rests. A market order has the price 0. */
export interface Order {
  id: bigint, market: number, side: Side, price: bigint, remaining: bigint
  account: bigint, clientOrderId: bigint, postOnly: boolean
}

// The engine computes in doubles, which are exact up to 2^53. So it gets prices in ticks and sizes in lots, and ids as
// text.
const maxExact = BigInt(Number.MAX_SAFE_INTEGER)

// A decrement changes the book exactly as a trade does. Only a ledger would see the difference.
const modes: Partial<Record<STP, Expire>> = {
  [STP.CANCEL_NEWEST]: Expire.EXPIRE_TAKER,
  [STP.CANCEL_OLDEST]: Expire.EXPIRE_MAKER,
  [STP.CANCEL_BOTH]: Expire.EXPIRE_BOTH,
}

export class Book {
  checksum = 0n
  private readonly engine = new OrderBook()
  /** The resting orders by price, each level in the order of its queue. The engine cannot list a single level. */
  private readonly levels = new Map<bigint, Set<Order>>()
  private readonly orders = new Map<string, Order>()
  private volume = 0n

  /** `changed` is called whenever an order begins to rest, shrinks or leaves. */
  constructor(
    private readonly tick: bigint, private readonly lot: bigint, private readonly changed: (order: Order) => void,
  ) {}

  /** Rejects an order that the engine cannot hold exactly. The engine also adds up the sizes of each side. */
  checkRange({ price, remaining }: Pick<Order, 'price' | 'remaining'>) {
    if (price / this.tick > maxExact || (this.volume + remaining) / this.lot > maxExact) {
      throw new Rejection('unsupported', 'the engine holds prices below 2^53 ticks, and below 2^53 lots in a market')
    }
  }

  crosses({ side, price }: Order): boolean {
    const best = this.engine.calculateMarketPrice(engineSide(side), 1) // the price of one lot
    const at = BigInt(best.price) * this.tick
    return !best.err && (!price || (side === Side.BID ? at <= price : at >= price))
  }

  /** Matches an order, and reports whether the book has changed. */
  enter(order: Order, timeInForce: TimeInForce, stp: STP): boolean {
    const rests = order.price > 0n && timeInForce !== TimeInForce.IOC
    const result = this.limit(order, timeInForce === TimeInForce.FOK ? 'FOK' : rests ? 'GTC' : 'IOC', modes[stp])
    const makers = [...result.done, ...result.partial ? [result.partial] : [], ...result.stpExpired ?? []]
      .flatMap(({ id }) => this.orders.get(id) ?? [])
    for (const maker of makers) this.readBack(maker)
    order.remaining = 0n
    this.readBack(order)
    return makers.length > 0 || order.remaining > 0n
  }

  /**
   * Shrinks or removes a resting order. The engine's `modify` would move it to the end of its queue, and forget its
   * account. So the order and those behind it are entered again.
   */
  reduce(order: Order, remaining: bigint) {
    const queue = remaining ? [...this.levels.get(order.price) ?? []] : [order]
    for (const next of queue.slice(queue.indexOf(order))) {
      this.engine.cancel(String(next.id))
      if (remaining) this.limit(next === order ? { ...order, remaining } : next, 'GTC')
    }
    this.readBack(order)
  }

  /** The engine's own resting orders, in the order in which they trade. */
  list(): Order[] {
    const { bids, asks } = this.engine.snapshot()
    return [...bids, ...asks].flatMap(level => level.orders).flatMap(({ id }) => this.orders.get(id) ?? [])
  }

  /**
   * A market order becomes a limit order at the worst price, because the engine's market orders have no fill-or-kill.
   */
  private limit({ id, side, price, remaining, account }: Order, timeInForce: string, stpMode = Expire.NONE) {
    return this.engine.limit({
      id: String(id), side: engineSide(side), accountId: String(account), stpMode,
      price: Number(price / this.tick || (side === Side.BID ? maxExact : 1n)), size: Number(remaining / this.lot),
      // eslint-disable-next-line @typescript-eslint/no-unsafe-enum-assignment -- the package does not export this enum
      timeInForce: timeInForce as LimitOrderOptions['timeInForce'],
    })
  }

  /**
   * Takes an order's size from the engine, so that the checksum describes the engine's book and not our expectation.
   */
  private readBack(order: Order) {
    const { market, side, price, account, clientOrderId } = order, id = String(order.id)
    const change = BigInt(this.engine.order(id)?.size ?? 0) * this.lot - order.remaining
    if (!change) return
    order.remaining += change
    this.volume += change
    const each = weight(1n, BigInt(market), side === Side.BID ? 0n : 1n, price, account, clientOrderId)
    this.checksum = wrap(this.checksum + each * change)
    const level = this.levels.get(price) ?? new Set()
    if (order.remaining) {
      this.orders.set(id, order)
      this.levels.set(price, level.add(order))
    } else {
      this.orders.delete(id)
      if (level.delete(order) && !level.size) this.levels.delete(price)
    }
    this.changed(order)
  }
}

const engineSide = (side: Side) => side === Side.BID ? EngineSide.BUY : EngineSide.SELL
