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

function checkCancelAll(transition: Fields, kind: Fields, cancel: Fields) {
  const market = cancel.market ?? 0
  if (Number(market)) return
  if (![0, 0n, '0'].includes(market as 0)) throw new TypeError('the market of a cancelAll must be a whole number')
  checkKeys('a cancelAll for all markets', cancel, CancelAllSchema.fields.map(({ localName }) => localName))
  if ('market' in kind || 'market' in transition) throw new TypeError('the market of a cancelAll belongs in its value')
}
