// Plain JavaScript has no compiler that finds a mistyped field, and the protobuf library drops one that it does not
// know. The request would then mean something else: a cancelAll with `marketId` would name all markets.
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import { ScalarType } from '@bufbuild/protobuf'

type Fields = Record<string, unknown>

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** Throws if an object has a key that is not known. A key whose value is undefined counts as absent. */
export function checkKeys(what: string, object: object, known: string[]) {
  for (const [key, value] of Object.entries(object)) {
    if (value === undefined || known.includes(key) || key === '$typeName' || key === '$unknown') continue
    throw new TypeError(`${what} has no field "${key}"; its fields are: ${known.join(', ')}`)
  }
}

/** Throws if a message, or one within it, has a field that its type lacks, or a value of another type. */
export function checkShape(schema: DescMessage, init: unknown) {
  if (!isFields(init) || Array.isArray(init)) throw new TypeError(`a ${schema.name} must be an object`)
  checkKeys(schema.name, init, schema.members.map(({ localName }) => localName))
  for (const member of schema.members) {
    const value = init[member.localName]
    if (value === undefined || value === null) continue
    if (member.kind === 'field') {
      checkField(member, value)
      continue
    }
    const what = `${schema.name}.${member.localName}`, cases = member.fields.map(({ localName }) => localName)
    if (!isFields(value)) throw new TypeError(`${what} must be an object`)
    checkKeys(what, value, ['case', 'value'])
    const field = member.fields.find(({ localName }) => localName === value.case)
    if (field) checkField(field, value.value)
    else if (value.case !== undefined) throw new TypeError(`the case of ${what} must be one of: ${cases.join(', ')}`)
  }
}

function checkField(field: DescField, value: unknown) {
  if (field.fieldKind === 'map') return
  for (const item of field.fieldKind === 'list' && Array.isArray(value) ? value as unknown[] : [value]) {
    if (field.message) checkShape(field.message, item)
    else if (!fits(field.scalar, item)) throw new TypeError(`${field.localName} has a value of the wrong type`)
  }
}

/** The library would read '' as 0, and 'false' as true. `scalar` is undefined for an enum. */
function fits(scalar: ScalarType | undefined, value: unknown): boolean {
  if (scalar === ScalarType.BOOL) return typeof value === 'boolean'
  if (scalar === ScalarType.STRING) return typeof value === 'string'
  if (scalar === ScalarType.BYTES) return typeof value === 'object'
  if (scalar === ScalarType.DOUBLE || scalar === ScalarType.FLOAT) return typeof value === 'number'
  if (typeof value === 'string') return /^-?\d+$/.test(value)
  return typeof value === 'bigint' || Number.isSafeInteger(value)
}
