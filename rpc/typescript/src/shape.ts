// Plain JavaScript has no compiler that finds a mistyped field, and the protobuf library drops one that it does not
// know. Programs rely on that when they pass objects with fields of their own, so it stays, except where it would make
// a cancelAll name all markets.
import type { DescMessage } from '@bufbuild/protobuf'
import { CancelAllSchema, TransitionSchema } from './gen/index.js'

type Fields = Record<string, unknown>

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** Throws if an object has a key that is not known. A key whose value is undefined counts as absent. */
export function checkKeys(what: string, object: object, known: string[]) {
  for (const [key, value] of Object.entries(object)) {
    if (value === undefined || known.includes(key) || key === '$typeName' || key === '$unknown') continue
    throw new TypeError(`${what} has no field "${key}"; its fields are: ${known.join(', ')}`)
  }
}

/** Throws if a request has a cancelAll that names all markets, and was perhaps meant for one. */
export function checkCancels(schema: DescMessage, init: unknown) {
  if (!isFields(init)) return
  if (schema.typeName === TransitionSchema.typeName) {
    const { kind } = init
    if (isFields(kind) && kind.case === 'cancelAll' && isFields(kind.value)) checkCancelAll(init, kind, kind.value)
    return
  }
  for (const { localName, message } of schema.fields) {
    if (!message) continue
    const value = init[localName]
    if (Array.isArray(value)) for (const item of value) checkCancels(message, item)
    else checkCancels(message, value)
  }
}

/** Other words for a market, and its misspellings. */
const marketWord = /^(m[arke]{3,5}t|marke|markte|mkt|symbol|sym|pair|instrument|inst|ticker|product|(order)?book)s?$/

/** Whether a key such as `marketId` or `trading_pair` names a market. `marketValue` and `repair` do not. */
function namesMarket(key: string): boolean {
  const words = key.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase().match(/[a-z]+/g)?.join(' ') ?? ''
  const subject = words.replace(/ ?(id|idx|index|no|num|number|name|code|key)s?$/, '').split(' ').pop() ?? ''
  return marketWord.test(subject)
}

const isZero = (value: unknown) =>
  value === 0 || value === 0n || (typeof value === 'string' && value.trim() !== '' && Number(value) === 0)

/** Whether a value can stand for one market, and not for all or none. */
const selects = (value: unknown) => Boolean(value) && value !== true && !isZero(value)

function checkCancelAll(transition: Fields, kind: Fields, cancel: Fields) {
  const { market } = cancel
  // A program that writes 0 means all markets. In a created message, 0 may be just the default.
  if (Number(market) || (isZero(market) && !('$typeName' in cancel))) return
  if (!isZero(market ?? 0)) throw new TypeError('the market of a cancelAll must be a whole number')
  const suspect = Object.entries(cancel).filter(([key, value]) => namesMarket(key) && selects(value))
  const known = CancelAllSchema.fields.map(({ localName }) => localName)
  checkKeys('a cancelAll for all markets', Object.fromEntries(suspect), known)
  if ([kind.market, transition.market].some(selects)) {
    throw new TypeError('the market of a cancelAll belongs in its value')
  }
}
