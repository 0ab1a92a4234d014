// A replica whose machine has lost power closes no connection, and a try there would last until its timeout. So a write
// that has waited for a while asks the other replicas who leads. When one of them leads, or names a newer leader than
// before, the write is repeated there. A slow leader costs nothing but these questions: a write moves at most twice in a
// term, and its session or key keeps it from running twice.
import { Code, ConnectError, createClient } from '@connectrpc/connect'
import type { Cluster, Replica } from './cluster.js'
import type { StatusResponse } from './gen/index.js'
import { AdminService } from './gen/index.js'
import { sleep } from './sleep.js'

/** A write asks sooner than an election ends. The pause between its questions grows to a twentieth of its wait. */
const lookAfterMs = 200, lookEveryMs = 30

const leftMessage = 'no answer, and another replica knows a newer leader'

/** Whether a try was given up for another replica. */
export const isLeft = (error: ConnectError) => error.rawMessage === leftMessage

/** The open or recent request for each replica's status, which all waiting writes share. */
const questions = new WeakMap<Replica, Promise<StatusResponse | undefined>>()

function question(replica: Replica, timeoutMs: number): Promise<StatusResponse | undefined> {
  const known = questions.get(replica)
  if (known) return known
  const asked = createClient(AdminService, replica.transport).status({}, { timeoutMs }).catch(() => undefined)
  questions.set(replica, asked)
  void Promise.all([asked, new Promise(resolve => setTimeout(resolve, lookEveryMs))]).then(() => questions.delete(replica))
  return asked
}

/** Belongs to one call, through all its tries. */
export class Lookout {
  /** The highest rank of an answer: by the term of the leader that it names, and the leader's own after its followers'. */
  private best = 0n
  private left: { replica: Replica, at: number } | undefined

  constructor(private readonly cluster: Cluster) {}

  /** The replica for the next try. For one try's time it passes over the one that was left. */
  next(): Replica {
    const { cluster, left } = this
    if (left?.replica === cluster.current && performance.now() - left.at < cluster.tryTimeoutMs) cluster.turnFrom(left.replica)
    return cluster.current
  }

  /** Runs a try at a replica. After news it directs the cluster elsewhere, and the try fails as unavailable. */
  async during<T>(replica: Replica, outer: AbortSignal, attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { signal, end } = this.watch(replica, outer, this.best ? lookEveryMs : lookAfterMs)
    try {
      return await attempt(signal)
    } catch (error) {
      if (!signal.aborted || outer.aborted) throw error
      this.left = { replica, at: performance.now() }
      throw error instanceof ConnectError && error.code === Code.Canceled ? signal.reason : error
    } finally {
      end()
    }
  }

  /** Waits for an election, at most for a time, and reports whether news has ended the wait. */
  async pause(ms: number, outer: AbortSignal): Promise<boolean> {
    const { signal, end } = this.watch(undefined, outer, lookEveryMs)
    await sleep(ms, signal)
    const news = signal.aborted
    if (news) this.left = undefined
    end()
    return news
  }

  /** Asks all replicas but one, after a time and until `end`. News aborts the signal. */
  private watch(skipped: Replica | undefined, outer: AbortSignal, afterMs: number) {
    const { cluster } = this, { signal, end } = cluster.scope(outer), began = performance.now()
    const ask = async (other: Replica) => {
      do {
        const status = await question(other, Math.min(cluster.tryTimeoutMs, 5000))
        if (status && !signal.aborted && this.isNews(status)) {
          cluster.current = other
          end(new ConnectError(leftMessage, Code.Unavailable))
        }
        await sleep(Math.max(lookEveryMs, (performance.now() - began) / 20), signal)
      } while (!signal.aborted)
    }
    const slow = setTimeout(() => {
      for (const other of cluster.replicas) if (other !== skipped) void ask(other)
    }, afterMs)
    return { signal, end: () => { clearTimeout(slow); end(null) } }
  }

  /** A follower's first answer is no news: it may name the replica that is only slow. */
  private isNews({ id, leader, term }: StatusResponse): boolean {
    const before = this.best, rank = leader ? 2n * term + (leader === id ? 1n : 0n) : 1n
    if (rank <= before) return false
    this.best = rank
    return leader !== '' && (before > 0n || leader === id)
  }
}
