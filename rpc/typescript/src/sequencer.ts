// The loop of a trading core: follow to the end, compare the checksums, lead. Whatever goes wrong, the loop discards
// the core and begins again with a snapshot.
import { Code, ConnectError } from '@connectrpc/connect'
import type { Client } from './client.js'
import { sleep } from './sleep.js'
import type { Core, Sums } from './core.js'
import { fieldOf, invalid, messageOf, NotExecuted, notExecuted } from './errors.js'
import type { Fates } from './fates.js'
import { faultOf } from './form.js'
import type { DeadMansSwitch, Receipt } from './gen/index.js'
import { CoreMode, TransitionSchema } from './gen/index.js'
import { Run } from './run.js'
import type { TransitionInit } from './session.js'
import { frozen } from './transport.js'
import { isTooOld } from './version.js'

export interface SequencerOptions<C extends Core> {
  /** The name under which this process attests and leads, 1 to 64 bytes. Give each process its own. */
  name: string
  /** Makes an empty core. For checked mode it must be a Matcher. */
  newCore: () => C
  /** Without a mode, the sequencer follows and attests, and never leads. */
  mode?: CoreMode | undefined
  /** Waits until another core has held the lease. By default the first sequencer that finds it free takes it. */
  standby?: boolean | undefined
  /** Takes the first lease even from a live holder. Only a person's decision should set it. */
  takeOver?: boolean | undefined
  /** Gives `follow` the receipts, which a core without a ledger needs. The default is true, except in checked mode. */
  withReceipts?: boolean | undefined
  /** How long the lease lasts without a renewal, from 100 to 600,000. The default is 2,000. */
  leaseMs?: number
  /** What happens to the markets if the lease ends and no successor comes within `graceMs`, by default 10,000. */
  deadMansSwitch?: DeadMansSwitch
  graceMs?: number
  /** Rejects a client order id for this long after its use, under later leases too. */
  refuseUsedIdsMs?: number
  /** Gets the core before it is discarded because it differs from Holdfast at the end of a batch. */
  diverged?: (core: C, batch: bigint) => void
  /**
   * Is told before trading begins what became of the transitions that a rollback removed, and again before each later
   * lease until that is final.
   */
  rolledBack?: (fates: Fates) => void
  /** Gets a line for each change of role, and for each problem. The default is console.log. */
  log?: (line: string) => void
}

export interface SequencerStatus {
  role: 'loading' | 'standby' | 'primary'
  /** The epoch of this sequencer's lease. */
  epoch: bigint | undefined
  /** The newest sequence in the core. */
  sequence: bigint
  checksums: Sums
}

/** A new snapshot does not help against these. Canceled is that of a closed client. */
const fatal = [Code.InvalidArgument, Code.Unimplemented, Code.Unauthenticated, Code.PermissionDenied, Code.Canceled]

/** Primary and standby run the same Sequencer. The first one that agrees with a cluster without a holder leads. */
export class Sequencer<C extends Core = Core> {
  private run: Run<C> | undefined
  private readonly past = { sawLease: false, hasLed: false, nextFate: 0n }

  constructor(private readonly client: Client, private readonly options: SequencerOptions<C>) {}

  /** Runs until `stop` is aborted, and then hands over. It throws after an error that a retry cannot fix. */
  async serve(stop: AbortSignal): Promise<void> {
    const { cluster } = this.client, { leaseMs = 2000, log = console.log } = this.options
    const options = { ...this.options, leaseMs, log }
    const exit = new AbortController() // ends the handover if the cluster does not answer; the lease then expires
    let timer: ReturnType<typeof setTimeout> | undefined
    const limitHandover = () => { timer = setTimeout(() => { exit.abort() }, leaseMs + cluster.tryTimeoutMs) }
    stop.addEventListener('abort', limitHandover)
    try {
      for (let pauseMs = 0; !stop.aborted;) {
        this.run = new Run(cluster, options, stop, exit.signal, this.past)
        const cause = await this.run.ended
        // A replica calls the mark invalid if it has another root for that batch than the one that gave the mark.
        const lostMark = fieldOf(cause) === 'after'
        if (isTooOld(cause)) throw cause
        if (cause !== stop.reason && cause instanceof ConnectError && fatal.includes(cause.code) && !lostMark) throw cause
        log(`discarding the core: ${messageOf(cause)}`)
        pauseMs = this.run.agreed ? 0 : Math.min(2 * pauseMs + 100, 5000)
        await sleep(pauseMs, stop)
      }
    } finally {
      stop.removeEventListener('abort', limitHandover)
      clearTimeout(timer)
      exit.abort()
    }
  }

  /**
   * Resolves with Holdfast's receipt. In checked mode the core matches first: during this call, or else in the order of
   * the calls once it has followed an exit request. It never sees what is malformed, or what Holdfast's policy rejects.
   *
   * It throws the core's Rejection, NotExecuted (unless the transition is malformed, send it to the other sequencer, or
   * later), UnknownOutcome or Reverted.
   */
  async submit(init: TransitionInit): Promise<Receipt> {
    if (!this.run) throw new NotExecuted('this sequencer has not started')
    const transition = frozen(TransitionSchema, init)
    const fault = faultOf(transition, this.options.mode === CoreMode.CHECKED)
    if (fault) throw notExecuted(invalid(fault))
    return this.run.submit(transition)
  }

  get status(): SequencerStatus | undefined { return this.run?.status }

  /** The present core, to read from. */
  get core(): C | undefined { return this.run?.core }
}
