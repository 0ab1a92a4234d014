// The package's errors, and what the failure of one try says about the next. deploy/manual/reference/codes.md lists
// the reasons.
import { fromBinary } from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { DurationSchema } from '@bufbuild/protobuf/wkt'
import { Code, ConnectError } from '@connectrpc/connect'
import type { Receipt } from './gen/index.js'
import { ReceiptStatus } from './gen/index.js'

/** The transition has not run and never will, so it may be submitted again. `cause` says why. */
export class NotExecuted extends Error {
  override name = 'NotExecuted'
}

/** The transition or call may or may not have taken effect. `cause` says why. */
export class UnknownOutcome extends Error {
  override name = 'UnknownOutcome'
}

/**
 * The transition ran, and a rollback removed it. It returns if its batch still reaches L1, so submitting it again at
 * once may execute it twice.
 */
export class Reverted extends Error {
  override name = 'Reverted'

  constructor(readonly receipt: Receipt) {
    super(`a rollback removed sequence ${receipt.sequence}; it returns if its batch reaches L1`)
  }
}

/**
 * The session takes no more transitions. With the status FENCED another program has resumed it, and this one must stop.
 * With CONFLICT or ACKNOWLEDGED this program does not know what the session has submitted.
 */
export class SessionLost extends Error {
  override name = 'SessionLost'

  constructor(readonly status: ReceiptStatus) {
    super(`the session is lost: the cluster answers ${ReceiptStatus[status]}`)
  }
}

/** The cause of an error with which the client refuses a transition in a replica's place. */
class Malformed extends Error {}

export const invalid = (fault: string) =>
  new ConnectError(fault, Code.InvalidArgument, undefined, undefined, new Malformed(fault))

export const notExecuted = (cause: unknown) => new NotExecuted(`not executed: ${messageOf(cause)}`, { cause })

export const messageOf = (error: unknown) => error instanceof Error ? error.message : String(error)

/** The values of a message's field that has bytes, a text or a message. */
function fields(message: Uint8Array, number: number): Uint8Array[] {
  const values = []
  for (const reader = new BinaryReader(message); reader.pos < reader.len;) {
    const [field, wireType] = reader.tag()
    if (field === number && wireType === WireType.LengthDelimited) values.push(reader.bytes())
    else reader.skip(wireType, field)
  }
  return values
}

/** The values of one field of an error's detail. That is all that is needed of google.rpc's messages. */
function detail(error: unknown, type: string, number: number): Uint8Array[] {
  if (!(error instanceof ConnectError)) return []
  return error.details.flatMap(found => 'desc' in found || found.type !== type ? [] : fields(found.value, number))
}

/** A value in the metadata of a replica's error; empty if there is none. */
export function metadataOf(error: unknown, key: string): string {
  const text = (entry: Uint8Array, number: number) => new TextDecoder().decode(fields(entry, number)[0])
  const entry = detail(error, 'google.rpc.ErrorInfo', 3).find(metadata => text(metadata, 1) === key)
  return entry ? text(entry, 2) : ''
}

/** The reason that a replica gave for an error, such as `NOT_FOUND`; empty if the error is not a replica's answer. */
export function reasonOf(error: unknown): string {
  if (error instanceof ConnectError && error.cause instanceof Malformed) return 'INVALID'
  return new TextDecoder().decode(detail(error, 'google.rpc.ErrorInfo', 1)[0])
}

/** The request's field that a replica calls invalid; empty if the error names none. */
export function fieldOf(error: unknown): string {
  const [violation] = detail(error, 'google.rpc.BadRequest', 1)
  return violation ? new TextDecoder().decode(fields(violation, 1)[0]) : ''
}

/** How long the replica asks the caller to wait; 0 if it does not say. */
export function retryAfterMs(error: ConnectError): number {
  const { seconds, nanos } = fromBinary(DurationSchema, detail(error, 'google.rpc.RetryInfo', 1)[0] ?? new Uint8Array())
  return 1000 * Number(seconds) + nanos / 1e6
}

/** Whether one of Node's errors with such a code caused the error. */
function causedBy(error: unknown, codes: RegExp): boolean {
  if (!(error instanceof Error)) return false
  return ('code' in error && codes.test(String(error.code))) || causedBy(error.cause, codes)
}

/** Whether one end refused the other's certificate, or speaks no TLS. The codes are OpenSSL's. */
export function handshakeFailed(error: unknown): boolean {
  return causedBy(error, /CERT|SIGNATURE|_CA$|PURPOSE|PATH_LENGTH|HANDSHAKE|WRONG_VERSION/)
}

const passingReasons = [
  'NOT_LEADER', 'NOT_APPLIED', 'OVERLOADED', 'DISK_FULL', 'UNKNOWN_OUTCOME', 'SHUTTING_DOWN', 'BROKEN', 'STALE',
  'TOO_SLOW',
]

/** A proxy, or gRPC itself, refuses with these codes and no reason. Every other code can come from a connection. */
const refusalCodes = [
  Code.NotFound, Code.FailedPrecondition, Code.OutOfRange, Code.Unimplemented, Code.Unauthenticated,
  Code.PermissionDenied,
]

/** Whether the same request may succeed later. */
export function retryable(error: ConnectError): boolean {
  const reason = reasonOf(error)
  return reason ? passingReasons.includes(reason) : !refusalCodes.includes(error.code)
}

/** Whether a write may have taken effect although its try failed. */
export function perhapsApplied(error: ConnectError): boolean {
  const reason = reasonOf(error)
  if (reason) return ['UNKNOWN_OUTCOME', 'SHUTTING_DOWN', 'BROKEN'].includes(reason)
  return retryable(error) && !handshakeFailed(error) && !causedBy(error, /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN)$/)
}
