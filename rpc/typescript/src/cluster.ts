// The replicas of a cluster: which one gets the next try, and when. Any replica takes any call, and forwards writes to
// the leader. So the client needs only its own list of addresses, which also works through proxies and tunnels. Members
// that it has learned (members.ts) come after those.
import type { Transport } from '@connectrpc/connect'
import { Code, ConnectError } from '@connectrpc/connect'
import { handshakeFailed, reasonOf, retryable, retryAfterMs } from './errors.js'
import { isLeft, Lookout } from './lookout.js'
import { sleep } from './sleep.js'
import { checkVersion } from './version.js'

export interface CallOptions {
  /** Ends the call, which then throws the signal's reason. */
  signal?: AbortSignal | undefined
  /** Limits a call with all its retries, and the time until a watch begins. The default is 30,000; may be Infinity. */
  timeoutMs?: number | undefined
  /** Limits one try at one replica. The default is 5,000. */
  tryTimeoutMs?: number | undefined
  /** Gets the failure of each try that is repeated. */
  onRetry?: ((error: ConnectError, endpoint: string) => void) | undefined
}

/** The defaults of a client's calls. */
export type ClientOptions = Omit<CallOptions, 'signal'>

export interface Replica { endpoint: string, transport: Transport, close?: () => void }

/** One try of a call. It passes the options on to the transport. */
export type Attempt<T> = (replica: Transport, options: { signal: AbortSignal, timeoutMs: number }) => Promise<T>

const minBackoffMs = 5, maxBackoffMs = 500

/** The header grpc-timeout has at most eight digits. */
const maxTryMs = 99_999_999

export class Cluster {
  readonly timeoutMs: number
  readonly tryTimeoutMs: number
  current: Replica
  members: Replica[] = []
  private readonly open = new Set<AbortController>()
  private closed: ConnectError | undefined
  /** The cluster has passed checkVersion. */
  private supported = false

  /** `duplex` says whether the transports have streams in both directions, which browsers lack. */
  constructor(readonly endpoints: Replica[], readonly duplex: boolean, readonly defaults: ClientOptions) {
    if (!endpoints[0]) throw new TypeError('endpoints is empty; give the address of at least one replica')
    this.current = endpoints[0]
    this.timeoutMs = defaults.timeoutMs ?? 30_000
    this.tryTimeoutMs = defaults.tryTimeoutMs ?? 5000
    for (const ms of [this.timeoutMs, this.tryTimeoutMs]) {
      if (!(ms > 0)) throw new RangeError(`a timeout is ${ms}; must be a positive number of milliseconds`)
    }
  }

  get replicas(): Replica[] { return [...this.endpoints, ...this.members] }

  /** Gives the next try to the replica after this one, unless the cluster has turned elsewhere already. */
  turnFrom(replica: Replica) {
    const { replicas } = this
    if (this.current === replica) this.current = replicas[(replicas.indexOf(replica) + 1) % replicas.length] ?? replica
  }

  /** Replaces the members with those that a replica has listed. An endpoint that works again gets the next call. */
  learned(members: Replica[], source: Replica) {
    const gone = this.closed ? members : this.members.filter(member => !members.includes(member))
    const stays = this.endpoints.includes(source) ? this.endpoints : [...this.endpoints, ...members]
    this.members = members
    if (!stays.includes(this.current)) this.current = source
    for (const replica of gone) replica.close?.()
  }

  /**
   * Repeats an attempt until a replica answers it. The attempt must be safe to repeat. If it `submits`, it leaves a silent
   * replica as soon as another one leads.
   */
  async call<T>(attempt: Attempt<T>, options: CallOptions = {}, submits = false): Promise<T> {
    const { signal, end } = this.scope(options.signal), lookout = submits ? new Lookout(this) : undefined
    const retries = new Retries(this, signal, options, lookout)
    try {
      for (;;) {
        signal.throwIfAborted()
        const replica = lookout?.next() ?? this.current
        const send = async (signal: AbortSignal) => {
          if (!this.supported) await this.check(replica, signal, retries.tryTimeoutMs)
          return attempt(replica.transport, { signal, timeoutMs: retries.tryTimeoutMs })
        }
        try {
          return await (lookout ? lookout.during(replica, signal, send) : send(signal))
        } catch (error) {
          await retries.failed(replica, error)
        }
      }
    } finally {
      end()
    }
  }

  /** Throws if the cluster is too old for this client. It asks the replica only until one check has passed. */
  async check({ transport }: Replica, signal: AbortSignal | undefined, timeoutMs: number) {
    if (!this.supported && await checkVersion(transport, { ...signal && { signal }, timeoutMs })) this.supported = true
  }

  /** A signal that follows `outer` and the client's close, until `end` aborts it. */
  scope(outer: AbortSignal | undefined): { signal: AbortSignal, end: (reason?: unknown) => void } {
    const controller = new AbortController(), follow = () => { controller.abort(outer?.reason) }
    if (this.closed) controller.abort(this.closed)
    if (outer?.aborted) follow()
    outer?.addEventListener('abort', follow)
    this.open.add(controller)
    const end = (reason?: unknown) => {
      outer?.removeEventListener('abort', follow)
      this.open.delete(controller)
      controller.abort(reason)
    }
    return { signal: controller.signal, end }
  }

  close() {
    this.closed = new ConnectError('the client is closed', Code.Canceled)
    for (const controller of this.open) controller.abort(this.closed)
    for (const replica of this.replicas) replica.close?.()
  }
}

/** The failures of one call or watch. */
export class Retries {
  private readonly start = performance.now()
  private timeoutMs: number
  private failures = 0
  /** The replicas that cannot serve the call, although others might. */
  private readonly unable = new Set<Replica>()

  constructor(
    private readonly cluster: Cluster, private readonly signal: AbortSignal, private readonly options: CallOptions,
    private readonly lookout?: Lookout,
  ) {
    this.timeoutMs = options.timeoutMs ?? cluster.timeoutMs
  }

  private get leftMs() { return this.start + this.timeoutMs - performance.now() }

  get tryTimeoutMs(): number {
    const ms = Math.min(this.options.tryTimeoutMs ?? this.cluster.tryTimeoutMs, this.leftMs, maxTryMs)
    return Math.ceil(Math.max(1, ms))
  }

  /** A watch that has begun is resumed however long the outage is. */
  begun() { this.timeoutMs = Infinity }

  progressed() {
    this.failures = 0
    this.unable.clear()
  }

  /** Turns to the next replica and waits for the next try, or throws if there is to be none. */
  async failed(replica: Replica, error: unknown) {
    this.signal.throwIfAborted()
    if (!(error instanceof ConnectError)) throw error
    const { cluster, cluster: { replicas } } = this, reason = reasonOf(error)
    // Credentials can be renewed, so a call without a limit waits for that.
    const untrusted = handshakeFailed(error) && this.timeoutMs < Infinity
    if (untrusted || reason === 'MARK_RELEASED' || error.code === Code.Unimplemented) {
      if (this.unable.add(replica).size >= replicas.length) {
        throw untrusted ? explained(error, `TLS with ${replica.endpoint} failed`, Code.Unauthenticated) : error
      }
    } else if (!retryable(error)) {
      throw error
    }
    // Overload and a full disk are the leader's, so another replica would only forward the same call to it.
    if (reason !== 'OVERLOADED' && reason !== 'DISK_FULL') cluster.turnFrom(replica)
    if (isLeft(error)) this.failures = 0
    const backoffMs = Math.min(minBackoffMs * 2 ** this.failures++, maxBackoffMs)
    const waitMs = retryAfterMs(error) || backoffMs * (1 + Math.random()) / 2
    if (waitMs >= this.leftMs) {
      throw explained(error, `no success within ${this.timeoutMs} ms; the last try, at ${replica.endpoint}`, error.code)
    }
    const onRetry = this.options.onRetry ?? cluster.defaults.onRetry
    onRetry?.(error, replica.endpoint)
    if (!this.lookout || !['NOT_LEADER', 'UNKNOWN_OUTCOME'].includes(reason)) await sleep(waitMs, this.signal)
    else if (await this.lookout.pause(waitMs, this.signal)) this.failures = 0
  }
}

function explained(error: ConnectError, context: string, code: Code): ConnectError {
  const wrapped = new ConnectError(`${context}: ${error.rawMessage}`, code, error.metadata, undefined, error)
  wrapped.details = error.details
  return wrapped
}
