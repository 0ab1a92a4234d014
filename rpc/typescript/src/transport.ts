// A transport for the generated services. It repeats a call if that is safe, and otherwise says what is unknown.
import type { DescMessage, DescMethod, MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import type { Transport } from '@connectrpc/connect'
import { Code, ConnectError } from '@connectrpc/connect'
import type { Cluster } from './cluster.js'
import { messageOf, metadataOf, perhapsApplied, reasonOf, UnknownOutcome } from './errors.js'
import type { SubmitOnceRequest } from './gen/index.js'
import { SequencerService } from './gen/index.js'
import { submitThenWait } from './once.js'
import { checkShape } from './shape.js'

/**
 * A request's bytes. It throws for a mistyped field, and for what cannot be encoded, such as a negative size: the
 * transport would report that like a broken connection.
 */
export function encoded<D extends DescMessage>(schema: D, request: MessageInitShape<D>): Uint8Array {
  try {
    checkShape(schema, request)
    return toBinary(schema, create(schema, request))
  } catch (error) {
    throw invalidArgument(error)
  }
}

/**
 * A deep copy of a request, so that each try sends the same. It throws as `encoded` does, and for what cannot be
 * decoded again, such as a Uint16Array in place of bytes.
 */
export function frozen<D extends DescMessage>(schema: D, request: MessageInitShape<D>): MessageShape<D> {
  const bytes = encoded(schema, request)
  try {
    return fromBinary(schema, bytes)
  } catch (error) {
    throw invalidArgument(error)
  }
}

const invalidArgument = (cause: unknown) =>
  new ConnectError(messageOf(cause), Code.InvalidArgument, undefined, undefined, cause)

const reads = /^(Get|List)|Status$|^(Audit|Config|Finality|ProofQueue|SubmitLatency|Versions)$/

const isRead = ({ name, parent }: DescMethod) => reads.test(name) || parent.name === 'VerifyService'

/** Whether a write has the same effect however often it arrives. */
function isIdempotent({ name, parent }: DescMethod): boolean {
  return ['SequencerService', 'HolderService', 'CoreService'].includes(parent.name) && name !== 'Release'
}

/** The calls that an order waits for. A try of them may be abandoned: it does no harm if it arrives late. */
const urgent = ['OpenSession', 'SubmitOne', 'SubmitOnce']

/** Well below the five minutes for which a cluster keeps every idempotency key. */
const keyResendMs = 120_000

export function failover(cluster: Cluster): Transport {
  const plain = repeating(cluster)
  return {
    ...plain,
    async unary(method, signal, timeoutMs, header, input, values) {
      const call = (request: typeof input) => plain.unary(method, signal, timeoutMs, header, request, values)
      if (method.parent.typeName !== SequencerService.typeName || method.name !== 'SubmitOnce') return call(input)
      const request = frozen(method.input, input) as unknown as SubmitOnceRequest
      request.key ||= randomKey()
      const response = await submitThenWait(plain, request, cluster.tryTimeoutMs, { signal, timeoutMs, header, values })
      const lineage = response.message.position?.lineage
      if (lineage?.length) lineages.set(cluster, Uint8Array.from(lineage))
      return response as unknown as Awaited<ReturnType<typeof call>>
    },
  }
}

/** Unlike crypto.randomUUID, this also works in a page that was loaded without TLS. */
const randomKey = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), word => word.toString(36)).join('-')

/** Each cluster's lineage, as SubmitOnce last learned it. */
const lineages = new WeakMap<Cluster, Uint8Array>()

/** The lineage of each key whose transition may have run without an answer, for the caller's own retry. */
const unsettledKeys = new WeakMap<Cluster, Map<string, Uint8Array>>()

/** Bounds the memory for keys whose callers have given up. */
const maxUnsettledKeys = 1 << 16

/**
 * Names the lineage in each try of a request, because a recovery may keep a transition and lose its key. The
 * client learns the lineage from answers, and follows it only while no try may have taken effect.
 */
function withinLineage(cluster: Cluster, request: SubmitOnceRequest) {
  if (request.lineage.length > 0) return undefined
  const unsettled = unsettledKeys.get(cluster) ?? new Map<string, Uint8Array>(), first = unsettled.get(request.key)
  unsettledKeys.set(cluster, unsettled)
  request.lineage = first ?? lineages.get(cluster) ?? new Uint8Array(16)
  const follow = async <T>(send: () => Promise<T>, sentBefore: boolean) => {
    try {
      return await send()
    } catch (error) {
      const lineage = metadataOf(error, 'lineage').match(/../g)?.map(digits => parseInt(digits, 16))
      // No cluster executes a request for zeros.
      if (!lineage || (sentBefore && request.lineage.some(Boolean))) throw error
      lineages.set(cluster, request.lineage = Uint8Array.from(lineage))
      return await send()
    }
  }
  return async <T>(send: () => Promise<T>, sentBefore: boolean) => {
    try {
      const answer = await follow(send, sentBefore || first !== undefined)
      unsettled.delete(request.key)
      return answer
    } catch (error) {
      const doubtful = perhapsApplied(ConnectError.from(error)) && request.lineage.some(Boolean)
      if (doubtful && unsettled.size < maxUnsettledKeys) unsettled.set(request.key, request.lineage)
      if (first && reasonOf(error) === 'LINEAGE_CHANGED') throw unknown(SequencerService.method.submitOnce, error)
      throw error
    }
  }
}

function repeating(cluster: Cluster): Transport {
  return {
    async unary(method, signal, timeoutMs, header, input, values) {
      const request = frozen(method.input, input), waitMs = 'waitMs' in request ? Number(request.waitMs) : 0
      const repeatable = isRead(method) || isIdempotent(method)
      const totalMs = timeoutMs ?? cluster.timeoutMs + waitMs
      // A call that is sent only once may take all of the time.
      const tryTimeoutMs = repeatable ? cluster.tryTimeoutMs + waitMs : totalMs
      const tries = { perhapsApplied: false, sentAt: 0 }
      const pinned = method.name === 'SubmitOnce' && withinLineage(cluster, request as unknown as SubmitOnceRequest)
      try {
        return await cluster.call(async (replica, options) => {
          // The wall clock also runs while the machine sleeps.
          if (!tries.perhapsApplied) tries.sentAt = Date.now()
          if (method.name === 'SubmitOnce' && Date.now() - tries.sentAt > keyResendMs) {
            throw unknown(method, 'no replica has answered for two minutes, and the cluster may forget the key')
          }
          try {
            const send = () => replica.unary(method, options.signal, options.timeoutMs, header, request, values)
            return await (pinned ? pinned(send, tries.perhapsApplied) : send())
          } catch (error) {
            tries.perhapsApplied ||= !isRead(method) && perhapsApplied(ConnectError.from(error))
            throw tries.perhapsApplied && !repeatable ? unknown(method, error) : error
          }
        }, { signal, timeoutMs: totalMs, tryTimeoutMs }, repeatable && urgent.includes(method.name) && waitMs <= 1)
      } catch (error) {
        const answered = ['INVALID', 'NOT_FOUND', 'FENCED', 'STALE_SEQUENCE'].includes(reasonOf(error))
        throw tries.perhapsApplied && !answered && !(error instanceof UnknownOutcome) ? unknown(method, error) : error
      }
    },
    async stream(method, signal, timeoutMs, header, input, values) {
      const replica = cluster.current
      await cluster.check(replica, signal, Math.min(timeoutMs ?? Infinity, cluster.tryTimeoutMs))
      return replica.transport.stream(method, signal, timeoutMs, header, checked(method.input, input), values)
    },
  }
}

async function* checked<D extends DescMessage>(schema: D, requests: AsyncIterable<MessageInitShape<D>>) {
  for await (const request of requests) yield frozen(schema, request)
}

function unknown({ name }: DescMethod, cause: unknown) {
  return new UnknownOutcome(`the outcome of ${name} is unknown: ${messageOf(cause)}`, { cause })
}
