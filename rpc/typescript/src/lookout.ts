// A replica whose machine has lost power closes no connection, and a try there would last until its timeout. So a write
// that has waited for a while asks the other replicas who leads. When one of them leads, or names a newer leader than
// before, the write is repeated there. It stays with a replica that still answers and knows that leader, so a slow cluster
// costs nothing but these questions. Its session or key keeps it from running twice.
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

/** How long a question to the replica of a try may be open before that counts as silent. */
const silentAfterMs = 100

/** `soon` is the answer too, but undefined if that is late. */
interface Question { answer: Promise<StatusResponse | undefined>, soon: Promise<StatusResponse | undefined> }

/** The open or recent request for each replica's status, which all waiting writes share. */
const questions = new WeakMap<Replica, Question>()

const after = (ms: number) => new Promise<undefined>(resolve => setTimeout(() => { resolve(undefined) }, ms))

function question(replica: Replica, timeoutMs: number): Question {
  const known = questions.get(replica)
  if (known) return known
  const answer = createClient(AdminService, replica.transport).status({}, { timeoutMs }).catch(() => undefined)
  const asked = { answer, soon: Promise.race([answer, after(silentAfterMs)]) }
  questions.set(replica, asked)
  void Promise.all([answer, after(lookEveryMs)]).then(() => questions.delete(replica))
  return asked
}

/** Belongs to one call, through all its tries. */
export class Lookout {
  /** The highest rank of an answer: by the term of the leader that it names, and the leader's own after its followers'. */
  private best = 0n
  /** Whether there was news since the last try began. */
  private guided = false
  private readonly began = performance.now()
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
    const { signal, end } = this.watch(replica, outer, this.best ? this.pauseMs : lookAfterMs)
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
    const { signal, end } = this.watch(undefined, outer, this.pauseMs)
    await sleep(ms, signal)
    const news = signal.aborted
    if (news) this.left = undefined
    end()
    return news
  }

  private get pauseMs() { return Math.max(lookEveryMs, (performance.now() - this.began) / 20) }

  /** Asks all replicas but one, after a time and until `end`. News aborts the signal. */
  private watch(skipped: Replica | undefined, outer: AbortSignal, afterMs: number) {
    const { cluster } = this, { signal, end } = cluster.scope(outer), timeoutMs = Math.min(cluster.tryTimeoutMs, 5000)
    const strayed = skipped !== undefined && !this.guided
    if (skipped) this.guided = false
    const ask = async (other: Replica) => {
      do {
        const status = await question(other, timeoutMs).answer
        const own = status && skipped && !signal.aborted ? await question(skipped, timeoutMs).soon : undefined
        if (status && own?.leader && own.term >= status.term) {
          this.best ||= 1n // the next answer is no first one
        } else if (status && !signal.aborted && this.isNews(status, strayed)) {
          this.guided = true
          cluster.current = other
          end(new ConnectError(leftMessage, Code.Unavailable))
        }
        await sleep(this.pauseMs, signal)
      } while (!signal.aborted)
    }
    const slow = setTimeout(() => {
      for (const other of cluster.replicas) if (other !== skipped) void ask(other)
    }, afterMs)
    return { signal, end: () => { clearTimeout(slow); end(null) } }
  }

  /**
   * A follower's first answer is no news: it may name the replica that is only slow. A known leader is news again for a try
   * that has strayed: one that a failure, and not news, has sent to its replica.
   */
  private isNews({ id, leader, term }: StatusResponse, strayed: boolean): boolean {
    const before = this.best, rank = leader ? 2n * term + (leader === id ? 1n : 0n) : 1n
    if (rank <= before) return rank === before && leader !== '' && leader === id && strayed
    this.best = rank
    return leader !== '' && (before > 0n || leader === id)
  }
}
