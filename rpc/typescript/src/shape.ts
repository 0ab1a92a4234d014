// Checks what a program passes, because plain JavaScript has no compiler that does. The protobuf library drops a field
// that it does not know and coerces one of another type, so `marketId` in a cancelAll would name all markets.
import type { DescField, DescMessage, DescOneof } from '@bufbuild/protobuf'
import { ScalarType } from '@bufbuild/protobuf'

type Fields = Record<string, unknown>

function must(holds: boolean, path: string, wanted: string): asserts holds {
  if (!holds) throw new TypeError(`${path} must be ${wanted}`)
}

/** Throws if an object has a key that is not known. A key whose value is undefined counts as absent. */
export function checkKeys(path: string, object: object, known: string[]) {
  for (const [key, value] of Object.entries(object)) {
    if (value === undefined || known.includes(key) || key === '$typeName' || key === '$unknown') continue
    throw new TypeError(`${path} has no field "${key}"; its fields are: ${known.join(', ')}`)
  }
}

function fieldsOf(path: string, value: unknown): Fields {
  const isObject = typeof value === 'object' && value !== null && !(Symbol.iterator in value) && !('then' in value)
  must(isObject, path, 'an object with fields')
  return value as Fields
}

/** Throws a TypeError that names the first field that the message lacks, or whose value has another type. */
export function checkMessage(schema: DescMessage, init: unknown, path = schema.name) {
  const fields = fieldsOf(path, init)
  checkKeys(path, fields, schema.members.map(({ localName }) => localName))
  for (const member of schema.members) {
    const value = fields[member.localName]
    if (value === undefined) continue
    const at = `${path}.${member.localName}`
    if (member.kind === 'oneof') checkOneof(member, value, at)
    else checkField(member, value, at)
  }
}

function checkOneof({ fields }: DescOneof, init: unknown, path: string) {
  const chosen = fieldsOf(path, init)
  checkKeys(path, chosen, ['case', 'value'])
  if (chosen.case === undefined && chosen.value === undefined) return
  const field = fields.find(({ localName }) => localName === chosen.case)
  if (!field) throw new TypeError(`${path}.case must be one of: ${fields.map(({ localName }) => localName).join(', ')}`)
  checkValue(field, chosen.value, `${path}.${field.localName}`)
}

function checkField(field: DescField, value: unknown, path: string) {
  if (field.fieldKind === 'list') {
    must(Array.isArray(value), path, 'an array')
    for (const [i, item] of (value as unknown[]).entries()) checkValue(field, item, `${path}[${i}]`)
  } else if (field.fieldKind === 'map') {
    for (const [key, item] of Object.entries(fieldsOf(path, value))) checkValue(field, item, `${path}.${key}`)
  } else {
    checkValue(field, value, path)
  }
}

/** The encoder checks the ranges. Numbers and digits pass for a bigint as long as they are exact. */
function checkValue({ message, scalar }: DescField, value: unknown, path: string) {
  if (message) {
    checkMessage(message, value, path)
  } else if (scalar === undefined) {
    must(Number.isInteger(value), path, 'a value of its enum')
  } else if (scalar === ScalarType.BOOL) {
    must(typeof value === 'boolean', path, 'true or false')
  } else if (scalar === ScalarType.STRING) {
    must(typeof value === 'string', path, 'a string')
  } else if (scalar === ScalarType.BYTES) {
    const isByte = (item: unknown) => typeof item === 'number' && item === (item & 0xff)
    const isBytes = Array.isArray(value) ? value.every(isByte) : {}.toString.call(value) === '[object Uint8Array]'
    must(isBytes, path, 'a Uint8Array')
  } else if (scalar === ScalarType.DOUBLE || scalar === ScalarType.FLOAT) {
    must(typeof value === 'number', path, 'a number')
  } else {
    const exact = typeof value === 'string' ? /^-?\d+$/.test(value) : Number.isSafeInteger(value)
    must(exact || typeof value === 'bigint', path, 'a whole number, and a bigint from 2^53 on')
  }
}
