// The names and whole units of assets and markets.
import type { Asset, Market } from '@holdfast-rollup/client'
import { amount, decimalsOf } from './format'
import { api, read } from './replica'

const keptMs = 5000 // an operator may change a symbol, or a market's status

/** Shares one answer among all the rows that need the same record. */
function cached<T>(get: (id: number) => Promise<T>): (id: number) => Promise<T> {
  const known = new Map<number, Promise<T>>()
  return id => {
    let answer = known.get(id)
    if (!answer) {
      known.set(id, answer = get(id))
      setTimeout(() => known.delete(id), keptMs)
    }
    return answer
  }
}

export const assetName = ({ id, symbol }: Asset) => symbol || `asset ${id}`

export const marketName = ({ id, symbol }: Market) => symbol || `Market ${id}`

/** An amount with its unit: "0.5 ETH", or "0.5 of asset 2". */
export function money(units: bigint, asset: Pick<Asset, 'id' | 'symbol' | 'decimals'>, shown?: number): string {
  return `${amount(units, asset.decimals, shown)}\u00a0${asset.symbol || `of asset ${asset.id}`}`
}

export const assetOf = cached(async id => {
  const { asset } = await api.state.getAsset({ asset: id, read })
  if (!asset) throw new Error(`the answer lacks asset ${id}`)
  return asset
})

/** A market with its assets. Prices and sizes have as many decimals as the tick and the lot. */
export interface Pair {
  market: Market
  base: Asset
  quote: Asset
  price: (units: bigint) => string
  size: (units: bigint) => string
  /** "0.5 ETH at 2 000.00 USDC" */
  terms: (size: bigint, price: bigint) => string
}

export const pairOf = cached(async (id): Promise<Pair> => {
  const { market } = await api.state.getMarket({ market: id, read })
  if (!market) throw new Error(`the answer lacks market ${id}`)
  const [base, quote] = await Promise.all([assetOf(market.base), assetOf(market.quote)])
  const priceShown = decimalsOf(market.tick, quote.decimals), sizeShown = decimalsOf(market.lot, base.decimals)
  return {
    market, base, quote,
    price: units => amount(units, quote.decimals, priceShown),
    size: units => amount(units, base.decimals, sizeShown),
    terms: (size, price) => `${money(size, base)} at ${money(price, quote, priceShown)}`,
  }
})
