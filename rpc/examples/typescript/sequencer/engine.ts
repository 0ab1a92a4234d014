// The core around nodejs-order-book. The engine knows one book (book.ts) and nothing else, so this file adds markets,
// accounts and client ids, and checks each transition as Holdfast does.
//
// There is no ledger, so the core states the checksum `orders` alone, and cannot know that an account lacks funds. In
// checked mode Holdfast disputes such an order, which ends the lease. A real sequencer checks funds before it matches.
import type {
  Amend, Cancel, CancelAll, Deposit, Matcher, Place, Receipt, Records, Transition,
} from '@holdfast-rollup/client'
import {
  Cause, MarketStatus, Rejection, SelfTradePrevention as STP, Side, TimeInForce, wrap,
} from '@holdfast-rollup/client'
import type { Order } from './book'
import { Book } from './book'

interface Terms { tick: bigint, lot: bigint, status: MarketStatus }
interface Market extends Terms { book: Book }
/** An account's resting orders, and those of each client id. Only a batch from L1 can give one id to several. */
interface Account { orders: Set<Order>, named: Map<bigint, Set<Order>> }

const maxCancelled = 4096
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')

function reject(code: string, detail?: string): never { throw new Rejection(code, detail) }

export class Engine implements Matcher {
  private readonly markets = new Map<number, Market>()
  private readonly accounts = new Map<bigint, Account>()
  private readonly addresses = new Map<string, bigint>()
  private readonly orders = new Map<bigint, Order>()

  load({ markets, accounts, orders }: Records) {
    for (const market of markets) this.addMarket(market.id, market)
    for (const { id, address } of accounts) this.addAccount(id, address)
    for (const { order } of orders) if (order) this.rest({ ...order })
  }

  follow(transition: Transition, id: bigint, receipt?: Receipt) {
    const { kind } = transition
    if (receipt?.dropCause === Cause.INSUFFICIENT_BALANCE || receipt?.dropCause === Cause.MATCH_LIMIT) {
      this.followCutShort(id, receipt)
    } else if (kind.case === 'place') {
      const fills = kind.value.timeInForce === TimeInForce.FOK // because it was accepted
      this.place(fills ? { ...kind.value, timeInForce: TimeInForce.IOC } : kind.value, id, true)
    } else {
      this.match(transition, id)
    }
  }

  match({ kind }: Transition, id: bigint): number {
    switch (kind.case) {
      case 'place': this.place(kind.value, id); break
      case 'amend': this.amend(kind.value, id); break
      case 'cancel': this.cancel(kind.value); break
      case 'cancelAll': return this.cancelAll(kind.value)
      case 'deposit': case 'importAccount': this.addAccount(kind.value.account, kind.value.address); break
      case 'openAccount':
        if (this.accounts.has(kind.value.account)) reject('account_exists')
        this.addAccount(kind.value.account, kind.value.address)
        break
      case 'importOrder': this.rest({ ...kind.value, id, remaining: kind.value.size, postOnly: false }); break
      case 'createMarket': this.addMarket(kind.value.market, kind.value); break
      case 'updateMarket': this.market(kind.value.market).status = kind.value.status; break
      default: // the other kinds concern a ledger; the orders of an inboxExit leave by cancels before it
    }
    return 1
  }

  admit({ kind }: Transition) {
    if (kind.case !== 'place' && kind.case !== 'amend') return
    // An amend may name an order that the stream has yet to bring, so it must fit every market.
    const markets = kind.case === 'place' ? [this.market(kind.value.market)] : this.markets.values()
    for (const { book } of markets) book.checkRange({ price: kind.value.price, remaining: kind.value.size })
  }

  /** A new id is random: after a rollback, a request for a removed account must not reach another one. */
  accountFor({ address }: Deposit): bigint {
    let id = this.addresses.get(hex(address))
    if (id) return id
    do id = crypto.getRandomValues(new BigUint64Array(1))[0]; while (!id || this.accounts.has(id))
    return id
  }

  checksums() {
    return { orders: wrap([...this.markets.values()].reduce((sum, { book }) => sum + book.checksum, 0n)) }
  }

  dump(): string {
    const lines = [...this.markets.values()].flatMap(({ book }) => book.list()).map(o =>
      ['order', o.market, o.account, o.side === Side.BID ? 'bid' : 'ask', o.price, o.remaining, o.clientOrderId].join())
    return ['holdfast book 1', ...lines, `end,${lines.length}\n`].join('\n')
  }

  private place(place: Place, id: bigint, accepted = false) {
    const { timeInForce, selfTradePrevention: stp } = place, postOnly = timeInForce === TimeInForce.POST_ONLY
    const market = this.market(place.market), account = this.account(place.account)
    const rests = place.price > 0n && (postOnly || timeInForce === TimeInForce.GTC)
    const order = { ...place, id, remaining: place.size, postOnly, clientOrderId: rests ? place.clientOrderId : 0n }
    if (place.size % market.lot) reject('invalid_size')
    checkOpen(market)
    if (place.price % market.tick) reject('invalid_price')
    if (!accepted && account.named.has(order.clientOrderId)) reject('duplicate_client_id')
    market.book.checkRange(order)
    if (timeInForce === TimeInForce.FOK && stp > STP.OFF) {
      reject('unsupported', 'the engine may fill only a part of a fill-or-kill order with self-trade prevention')
    }
    const crosses = market.book.crosses(order)
    if (postOnly && crosses) reject('would_cross')
    // The engine calls it a success if an order finds nothing. Holdfast rejects whatever changes nothing.
    if (!market.book.enter(order, timeInForce, stp)) {
      reject(timeInForce === TimeInForce.FOK ? 'unfillable' : crosses ? 'self_trade' : 'no_liquidity')
    }
  }

  private amend(amend: Amend, id: bigint) {
    const old = this.resting(amend), market = this.market(old.market)
    const order = { ...old, id, price: amend.price || old.price, remaining: amend.size }
    if (order.price % market.tick) reject('invalid_price')
    if (order.remaining % market.lot) reject('invalid_size')
    if (order.price === old.price && order.remaining === old.remaining) reject('no_change')
    if (order.price === old.price && order.remaining < old.remaining) {
      market.book.reduce(old, order.remaining)
      return
    }
    checkOpen(market)
    market.book.checkRange(order)
    if (order.postOnly && market.book.crosses(order)) reject('would_cross') // the engine would lose the old order
    market.book.reduce(old, 0n)
    market.book.enter(order, TimeInForce.GTC, amend.selfTradePrevention)
  }

  private cancel(cancel: Cancel) { this.reduce(this.resting(cancel), 0n) }

  private cancelAll({ account, market }: CancelAll): number {
    const all = [...this.account(account).orders]
    const halted = (id: number) => this.market(id).status === MarketStatus.HALTED
    if (market && halted(market)) reject('market_halted')
    const orders = all.filter(order => market ? order.market === market : !halted(order.market))
      .sort((a, b) => Number(a.id - b.id)).slice(0, maxCancelled)
    for (const order of orders) this.reduce(order, 0n)
    return orders.length || reject('nothing_to_cancel')
  }

  /**
   * The engine knows neither funds nor a limit of makers. Where they stopped an order, the receipt says how far it
   * came.
   */
  private followCutShort(id: bigint, { reductions, fills: [fill], filled }: Receipt) {
    for (const { orderId, remaining } of reductions) {
      this.reduce(this.orders.get(orderId) ?? reject('unknown_order'), remaining)
    }
    if (!fill) return
    const { market, takerSide: side, takerAccount: account } = fill
    const taker = { id, market, side, account, price: 0n, remaining: filled, clientOrderId: 0n, postOnly: false }
    this.market(market).book.enter(taker, TimeInForce.IOC, STP.OFF)
  }

  /** The order that a cancel or an amend names. In the stream they have no account. */
  private resting({ account, orderId, clientOrderId }: Cancel | Amend): Order {
    const named = [...this.accounts.get(account)?.named.get(clientOrderId) ?? []]
    const order = orderId ? this.orders.get(orderId) : named.sort((a, b) => Number(a.id - b.id)).at(0)
    if (!order || (account && account !== order.account)) reject('unknown_order')
    if (this.market(order.market).status === MarketStatus.HALTED) reject('market_halted')
    return order
  }

  private rest(order: Order) {
    const { book } = this.market(order.market)
    book.checkRange(order)
    book.enter(order, TimeInForce.GTC, STP.OFF)
  }

  private reduce(order: Order, remaining: bigint) { this.market(order.market).book.reduce(order, remaining) }

  private market(id: number) { return this.markets.get(id) ?? reject('unknown_market') }

  private account(id: bigint) { return this.accounts.get(id) ?? reject('unknown_account') }

  private addMarket(id: number, { tick, lot, status }: Terms) {
    this.markets.set(id, { tick, lot, status, book: new Book(tick, lot, order => { this.index(order) }) })
  }

  private addAccount(id: bigint, address: Uint8Array) {
    if (!this.accounts.has(id)) this.accounts.set(id, { orders: new Set(), named: new Map() })
    if (id <= (this.addresses.get(hex(address)) ?? id)) this.addresses.set(hex(address), id)
  }

  private index(order: Order) {
    const { orders, named } = this.account(order.account)
    const same = named.get(order.clientOrderId) ?? new Set()
    if (order.remaining) {
      this.orders.set(order.id, order)
      orders.add(order)
      if (order.clientOrderId) named.set(order.clientOrderId, same.add(order))
    } else {
      this.orders.delete(order.id)
      orders.delete(order)
      if (same.delete(order) && !same.size) named.delete(order.clientOrderId)
    }
  }
}

function checkOpen({ status }: Market) {
  if (status !== MarketStatus.OPEN) reject(status === MarketStatus.HALTED ? 'market_halted' : 'market_cancel_only')
}
