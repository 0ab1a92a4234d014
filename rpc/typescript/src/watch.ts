// Streams that continue at any replica after the last mark, so that no message is missed or repeated.
import type { MessageInitShape } from '@bufbuild/protobuf'
import { equals } from '@bufbuild/protobuf'
import type { CallOptions as TryOptions, Transport } from '@connectrpc/connect'
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import type { Book } from './book.js'
import { BookCopy } from './book.js'
import type { CallOptions, Cluster } from './cluster.js'
import { Retries } from './cluster.js'
import type * as pb from './gen/index.js'
import {
  FillMarkSchema, FollowRequestSchema, SequencerService, StreamService, WatchBookRequestSchema, WatchFillsRequestSchema,
  WatchHeadsRequestSchema, WatchRevertedRequestSchema,
} from './gen/index.js'
import { frozen } from './transport.js'

export interface WatchOptions extends CallOptions {
  /** Called each time that a replica begins to answer. */
  onOpen?: (() => void) | undefined
}

/** A watch begins when it is first read. Leave the loop, or abort the signal, to end it. */
export type Watch<T> = AsyncGenerator<T, void, undefined>

interface Source<M, T> {
  /** Asks a replica for the messages after the last one that `take` got. */
  open(replica: Transport, options: TryOptions): AsyncIterable<M>
  /** Returns what the reader gets for a message, if anything. */
  take(message: M): T | undefined
  /** How long the replica may be silent now. By default it must begin to answer within a try's time. */
  silenceMs?(): number
}

async function* resume<M, T>(cluster: Cluster, options: WatchOptions, source: Source<M, T>): Watch<T> {
  const { signal, end } = cluster.scope(options.signal), retries = new Retries(cluster, signal, options)
  try {
    for (;;) {
      signal.throwIfAborted()
      const replica = cluster.current, attempt = cluster.scope(signal)
      let timer: ReturnType<typeof setTimeout> | undefined, failure: unknown
      const expect = (defaultMs: number) => {
        const ms = source.silenceMs?.() ?? defaultMs
        clearTimeout(timer)
        if (ms === Infinity) return
        timer = setTimeout(() => { attempt.end(new ConnectError('no answer in time', Code.Unavailable)) }, ms)
      }
      const onHeader = () => {
        expect(Infinity)
        retries.begun()
        options.onOpen?.()
      }
      try {
        await cluster.check(replica, attempt.signal, retries.tryTimeoutMs)
        const messages = source.open(replica.transport, { signal: attempt.signal, onHeader })
        expect(retries.tryTimeoutMs)
        for await (const message of messages) {
          clearTimeout(timer) // a slow reader is not the replica's fault
          const value = source.take(message)
          if (value !== undefined) {
            retries.progressed()
            yield value
          }
          signal.throwIfAborted()
          expect(Infinity)
        }
        failure = new ConnectError('the replica ended the watch', Code.Unavailable)
      } catch (error) {
        failure = error
      } finally {
        clearTimeout(timer)
        attempt.end()
      }
      await retries.failed(replica, failure)
    }
  } finally {
    end()
  }
}

export function watchBook(cluster: Cluster, market: number, options: WatchOptions): Watch<Book> {
  const request = frozen(WatchBookRequestSchema, { market }), book = new BookCopy()
  let update: pb.WatchBookResponse[] = []
  return resume(cluster, options, {
    open(replica, options) {
      update = [] // the next replica sends an unfinished update from its beginning
      return createClient(SequencerService, replica).watchBook(request, options)
    },
    take(message) {
      update.push(message)
      if (message.more) return undefined
      book.apply(update.splice(0), message)
      request.after = message.mark
      return book
    },
  })
}

export type FillsRequest = MessageInitShape<typeof WatchFillsRequestSchema>

export function watchFills(cluster: Cluster, init: FillsRequest, options: WatchOptions): Watch<pb.WatchFillsResponse> {
  const request = frozen(WatchFillsRequestSchema, init)
  return resume(cluster, options, {
    open: (replica, options) => createClient(SequencerService, replica).watchFills(request, options),
    take(message) {
      const { mark, fill, rollback } = message
      if (!fill && !rollback && mark && request.after && equals(FillMarkSchema, mark, request.after)) return undefined
      request.after = mark
      return message
    },
  })
}

export type HeadsRequest = MessageInitShape<typeof WatchHeadsRequestSchema>

export function watchHeads(cluster: Cluster, init: HeadsRequest, options: WatchOptions): Watch<pb.WatchHeadsResponse> {
  const request = frozen(WatchHeadsRequestSchema, init)
  return resume(cluster, options, {
    open: (replica, options) => createClient(SequencerService, replica).watchHeads(request, options),
    take(message) {
      if (message.gap && (message.mark?.index ?? 0n) <= (request.after?.index ?? 0n)) return undefined // it is behind
      request.after = message.mark
      return message
    },
  })
}

export type RevertedRequest = MessageInitShape<typeof WatchRevertedRequestSchema>

export function watchReverted(
  cluster: Cluster, init: RevertedRequest, options: WatchOptions,
): Watch<pb.WatchRevertedResponse> {
  const request = frozen(WatchRevertedRequestSchema, init)
  return resume(cluster, options, {
    open: (replica, options) => createClient(SequencerService, replica).watchReverted(request, {
      ...options,
      // Until the first entry there is no mark, and a rollback may be acknowledged while the watch reconnects.
      onHeader(header) {
        request.fromRollback ||= BigInt(header.get('holdfast-first-rollback') ?? 0)
        options.onHeader?.(header)
      },
    }),
    take(message) {
      request.after = message.mark
      return message
    },
  })
}

export type HistoryRequest = MessageInitShape<typeof FollowRequestSchema>

/** Replicas repeat CaughtUp every second. */
const minFollowSilenceMs = 5000

export function follow(cluster: Cluster, init: HistoryRequest, options: WatchOptions): Watch<pb.FollowResponse> {
  let request: HistoryRequest = frozen(FollowRequestSchema, init), caughtUp = false
  return resume(cluster, options, {
    open(replica, options) {
      caughtUp = false
      return createClient(StreamService, replica).follow(request, options)
    },
    take(message: pb.FollowResponse) {
      const { mark, item } = message, { withReceipts, snapshotBatch } = request
      if (mark) request = { after: mark, withReceipts }
      else if (item.case === 'records') request = { snapshotBatch, withReceipts } // the reader's old mark is void
      caughtUp ||= item.case === 'caughtUp'
      return message
    },
    // Before it has caught up, a replica may be silent for long, while it searches the archive or replays it.
    silenceMs: () => caughtUp ? Math.max(cluster.tryTimeoutMs, minFollowSilenceMs) : Infinity,
  })
}
