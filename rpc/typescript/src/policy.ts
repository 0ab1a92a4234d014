// Holdfast rejects some transitions that the matching rules accept, by state that a core does not have. In checked mode
// such a rejection would end the lease, because the core has executed the transition already. So the gate rejects it
// before the core sees it. The gate may be stricter than Holdfast, which trusts its rejections, but never laxer.
import { create } from '@bufbuild/protobuf'
import type { Policy, Receipt, Records, Transition, UsedId } from './gen/index.js'
import { OrderType, PolicySchema, TimeInForce } from './gen/index.js'

const codes = {
  malformed: 1, duplicateClientId: 14, invalidAddress: 27, stateFull: 32, withdrawalLimit: 36, clientIdQuota: 64,
}

/** How much longer than Holdfast the gate refuses a client id. */
const marginMs = 1000n

type Kind = Transition['kind']
type ClientId = Pick<UsedId, 'account' | 'clientOrderId'>
type Expiring = Map<string, { account: bigint, untilMs: bigint }>

const keyOf = ({ account, clientOrderId }: ClientId) => `${account}/${clientOrderId}`

function addsRecord({ case: kind, value }: Kind): boolean {
  if (kind !== 'place') {
    return ['registerAsset', 'createMarket', 'importAccount', 'importBalance', 'importOrder', 'openAccount']
      .includes(kind ?? '')
  }
  return value.type === OrderType.LIMIT && [TimeInForce.GTC, TimeInForce.POST_ONLY].includes(value.timeInForce)
}

/** Applies the stream's Policy for one core. */
export class Gate {
  private policy = create(PolicySchema)
  private readonly tokens = new Map<number, string>()
  /** Of each limited asset, at the stream's position. */
  private available = new Map<number, bigint>()
  /** Withdrawn in the core, and not yet in the stream. */
  private readonly pending = new Map<number, bigint>()
  private readonly used = new Set<string>()
  private readonly counts = new Map<bigint, number>()
  /** In the order of their expiry. The ids of earlier leases may be refused for another time than those of this one. */
  private readonly listed: Expiring = new Map()
  private readonly own: Expiring = new Map()

  /** `refuseMs` is for how long a client id stays used; 0 if ids are not refused. */
  constructor(readonly refuseMs: bigint) {}

  load({ assets }: Records) { for (const { id, token } of assets) this.tokens.set(id, String(token)) }

  replace(policy: Policy) {
    this.policy = policy
    this.available = new Map(policy.withdrawals.map(({ asset, available }) => [asset, available]))
    for (const queue of [this.listed, this.own]) {
      for (const [key, { account, untilMs }] of queue) {
        if (untilMs > policy.timeMs) break
        queue.delete(key)
        this.used.delete(key)
        const left = (this.counts.get(account) ?? 0) - 1
        if (left > 0) this.counts.set(account, left)
        else this.counts.delete(account)
      }
    }
  }

  /** Takes a transition of the stream. `own` says that the core has matched it before. */
  streamed({ kind }: Transition, own: boolean) {
    if (kind.case === 'registerAsset') this.tokens.set(kind.value.asset, String(kind.value.token))
    if (kind.case !== 'withdraw') return
    const { asset, amount } = kind.value, left = this.available.get(asset)
    if (left !== undefined) this.available.set(asset, left - amount)
    if (own) this.addPending(asset, -amount)
  }

  /** Takes the ids that earlier leases and sessions have used. */
  list(ids: UsedId[]) {
    for (const id of ids) this.listed.set(this.use(id), { account: id.account, untilMs: id.untilMs })
  }

  /** The code with which the holder rejects a transition; 0 if the core may see it. */
  rejection({ kind }: Transition): number {
    const { programVersion, usedIdQuotas, stateFull } = this.policy, id = this.idOf(kind)
    if ((kind.case === 'transfer' || kind.case === 'openAccount') && programVersion < 2) return codes.malformed
    if (id) {
      const count = this.counts.get(id.account) ?? 0
      if (this.used.has(keyOf(id))) return codes.duplicateClientId
      if (!usedIdQuotas.some(q => this.used.size < q.total && count < q.ofAccount)) return codes.clientIdQuota
    }
    if (kind.case === 'withdraw' || kind.case === 'openAccount') {
      if (String(kind.value.address) === String(this.policy.contract)) return codes.invalidAddress
    }
    if (kind.case === 'withdraw') {
      const { asset, amount, address } = kind.value, left = this.available.get(asset)
      if (String(address) === this.tokens.get(asset)) return codes.invalidAddress
      if (left !== undefined && (this.pending.get(asset) ?? 0n) + amount > left) return codes.withdrawalLimit
    }
    return stateFull && addsRecord(kind) ? codes.stateFull : 0
  }

  /** Takes a transition that the core has accepted. */
  accepted({ kind }: Transition) {
    const id = this.idOf(kind)
    if (id) this.use(id)
    if (kind.case === 'registerAsset') this.tokens.set(kind.value.asset, String(kind.value.token))
    if (kind.case === 'withdraw') this.addPending(kind.value.asset, kind.value.amount)
  }

  /** Starts the time of the client id that an accepted transition has used. */
  answered({ kind }: Transition, { timeMs }: Receipt) {
    const id = this.idOf(kind)
    if (id) this.own.set(keyOf(id), { account: id.account, untilMs: timeMs + this.refuseMs + marginMs })
  }

  /** The client id that a transition uses if it is accepted. */
  private idOf(kind: Kind): ClientId | undefined {
    return this.refuseMs && kind.case === 'place' && kind.value.clientOrderId ? kind.value : undefined
  }

  private use(id: ClientId): string {
    const key = keyOf(id)
    this.used.add(key)
    this.counts.set(id.account, (this.counts.get(id.account) ?? 0) + 1)
    return key
  }

  private addPending(asset: number, amount: bigint) {
    this.pending.set(asset, (this.pending.get(asset) ?? 0n) + amount)
  }
}
