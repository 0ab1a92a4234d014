// Calls any replica over gRPC, and fails over to the next one.
import type { Transport } from '@connectrpc/connect'
import { Code, ConnectError } from '@connectrpc/connect'
import { createGrpcTransport } from '@connectrpc/connect-node'
import { setTimeout as sleep } from 'node:timers/promises'

/** Holdfast's answers that a repetition does not change. Every other error may pass, also those of the connection. */
const final = [
  Code.InvalidArgument, Code.NotFound, Code.FailedPrecondition, Code.OutOfRange, Code.Unimplemented,
  Code.Unauthenticated, Code.PermissionDenied,
]

export class Cluster {
  private readonly replicas: Transport[]
  private current = 0

  constructor(endpoints: string[]) {
    // The pings end a stream whose replica has gone silent.
    this.replicas = endpoints.map(at =>
      createGrpcTransport({ baseUrl: `http://${at}`, pingIntervalMs: 1000, pingTimeoutMs: 2000 }))
  }

  /** Repeats an attempt until a replica answers it, or the signal is aborted. The attempt must be safe to repeat. */
  async call<T>(signal: AbortSignal, attempt: (replica: Transport) => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      const at = this.current, replica = this.replicas[at]
      if (!replica) throw new Error('there is no endpoint')
      try {
        return await attempt(replica)
      } catch (error) {
        signal.throwIfAborted()
        if (!(error instanceof ConnectError) || final.includes(error.code)) throw error
        if (failures % 100 === 10) console.error(`no replica answers: ${error.message}`)
        if (this.current === at) this.current = (at + 1) % this.replicas.length
        await sleep(Math.min(10 * failures, 100))
      }
    }
  }
}
