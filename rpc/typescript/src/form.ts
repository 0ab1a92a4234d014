// The checks that a replica makes before it executes a transition (rpc/wire/transition.go). A core must not see a
// transition that fails them: if it accepted one, its state would differ from Holdfast's, and the lease would end.
import type { Place, Transition, UpdateMarket } from './gen/index.js'
import { MarketStatus, OrderType, SelfTradePrevention, Side, TimeInForce } from './gen/index.js'

/** What is wrong, or a falsy value. */
type Fault = string | false | undefined

const maxDecimals = 18, maxFee = 0xffff

function notZero<M>(message: M, ...names: (keyof M & string)[]): Fault {
  const name = names.find(name => !message[name])
  return name && `${name} must not be 0`
}

const member = (name: string, value: number, of: object): Fault =>
  !(value > 0 && value in of) && `${name} is ${value}; must be a known value`

const stp = ({ selfTradePrevention: value }: { selfTradePrevention: number }): Fault =>
  value !== 0 && member('selfTradePrevention', value, SelfTradePrevention)

const address = (name: string, bytes: Uint8Array): Fault =>
  bytes.length !== 20 && `${name} has ${bytes.length} bytes; an address has 20`

const oneOrder = ({ orderId, clientOrderId }: { orderId: bigint, clientOrderId: bigint }): Fault =>
  !orderId === !clientOrderId && 'give exactly one of orderId and clientOrderId'

const holder = (name: string, account: bigint, flag: string, fees: boolean): Fault =>
  !account !== fees && `give exactly one of ${name} and ${flag}`

const fees = ({ makerFee = 0, takerFee = 0 }: Pick<UpdateMarket, 'makerFee' | 'takerFee'>): Fault =>
  Math.max(makerFee, takerFee) > maxFee && `a fee is at most ${maxFee} hundredths of a basis point`

function place(v: Place): Fault[] {
  const market = v.type === OrderType.MARKET
  return [
    notZero(v, 'market', 'account', 'size'), member('side', v.side, Side), member('type', v.type, OrderType),
    member('timeInForce', v.timeInForce, TimeInForce), stp(v),
    market ? v.price !== 0n && 'price must be 0 for a market order' : notZero(v, 'price'),
    market && v.timeInForce === TimeInForce.POST_ONLY && 'a market order never rests and cannot be post-only',
  ]
}

function faults({ case: kind, value: v }: Transition['kind']): Fault[] {
  switch (kind) {
    case 'place': return place(v)
    case 'cancel': return [notZero(v, 'account'), oneOrder(v)]
    case 'cancelAll': return [notZero(v, 'account')]
    case 'amend': return [notZero(v, 'account'), !v.keepSize && !v.price && notZero(v, 'size'), oneOrder(v), stp(v)]
    case 'withdraw':
      return [
        holder('account', v.account, 'fromFees', v.fromFees), notZero(v, 'asset', 'amount'),
        address('address', v.address),
      ]
    case 'transfer':
      return [
        holder('fromAccount', v.fromAccount, 'fromFees', v.fromFees),
        holder('toAccount', v.toAccount, 'toFees', v.toFees), notZero(v, 'asset', 'amount'),
        v.fromAccount === v.toAccount && 'toAccount must differ from fromAccount',
      ]
    case 'registerAsset':
      return [
        notZero(v, 'asset'), v.decimals > maxDecimals && `decimals is ${v.decimals}; at most ${maxDecimals}`,
        address('token', v.token),
      ]
    case 'createMarket':
      return [
        notZero(v, 'market', 'base', 'quote', 'tick', 'lot'), v.base === v.quote && 'quote must differ from base',
        fees(v), member('status', v.status, MarketStatus),
      ]
    case 'updateMarket':
      return [
        notZero(v, 'market'), fees(v), member('status', v.status, MarketStatus),
        v.keepFees && (v.makerFee ?? 0) + (v.takerFee ?? 0) > 0 && 'keepFees must not be set together with a fee',
        !v.keepFees && (v.makerFee === undefined) !== (v.takerFee === undefined)
        && 'give both of makerFee and takerFee, also if one is 0, or neither',
      ]
    case 'importAccount': case 'openAccount': return [notZero(v, 'account'), address('address', v.address)]
    case 'importBalance': return [notZero(v, 'account', 'asset', 'amount')]
    case 'importOrder': return [notZero(v, 'market', 'account', 'price', 'size'), member('side', v.side, Side)]
    case 'endImport': return []
    case 'deposit': case 'returnDeposit': case 'inboxExit': return ['deposits and exit requests come from L1']
    case undefined: return ['kind must be given']
  }
}

/** Says why a sequencer refuses a transition from its traders; undefined if it does not. */
export function faultOf({ kind }: Transition, checked = false): string | undefined {
  if (checked && kind.case === 'amend' && !kind.value.size) { // the core may be older than such amends
    return 'an amend needs a size in checked mode: give the size that remains in the core'
  }
  if (checked && kind.case === 'updateMarket' && !kind.value.keepFees && kind.value.makerFee === undefined) {
    return 'makerFee must be given in checked mode, unless keepFees is set' // the core may read it as 0
  }
  return faults(kind).find(fault => typeof fault === 'string')
}
