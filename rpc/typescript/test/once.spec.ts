// SubmitOnce against a replica that fails at a time of the test's choice.
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import type { ServiceImpl } from '@connectrpc/connect'
import { Code, ConnectError, createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { Client } from '../src/client'
import { Cluster } from '../src/cluster'
import { UnknownOutcome } from '../src/errors'
import { AdminService, FinalityOutcome, FinalityService, Head, ReceiptStatus, SequencerService } from '../src/gen'

const realNow = Date.now, position = { lineage: Uint8Array.of(1) }
const order = { key: 'k', waitFor: Head.FINALIZED, waitMs: 30n * 60_000n }
const executed = {
  receipt: { status: ReceiptStatus.EXECUTED, session: 1n, sequence: 2n, acceptedSequence: 7n },
  finality: { outcome: FinalityOutcome.REACHED, head: Head.APPLIED }, position,
}

test.afterEach(() => { Date.now = realNow })

function restartAfter(minutes: number): never {
  const later = Date.now() + minutes * 60_000
  Date.now = () => later
  throw new ConnectError('the leader restarts', Code.Unavailable)
}

const refuse = () => { throw new ConnectError('not allowed', Code.PermissionDenied) }

function sequencer(
  submitOnce: ServiceImpl<typeof SequencerService>['submitOnce'],
  finality: ServiceImpl<typeof FinalityService>['finality'] = refuse,
) {
  const transport = createRouterTransport(router => {
    router.service(SequencerService, { submitOnce }).service(FinalityService, { finality })
  })
  return new Client(new Cluster([{ endpoint: 'n1', transport }], true, {})).service(SequencerService)
}

test('a key is resent for two minutes', async () => {
  let sent = 0
  const call = sequencer(() => ++sent > 5 ? executed : restartAfter(1.5)).submitOnce(order)
  await expect(call).rejects.toThrow(UnknownOutcome)
  expect(sent).toBe(2)
})

for (const [lineage, outcome] of [[1, FinalityOutcome.REACHED], [2, FinalityOutcome.UNKNOWN]] as const) {
  test(`a wait outlasts the key and a restart, and ends in lineage ${lineage}`, async () => {
    let sent = 0, asked = 0
    const { finality } = await sequencer(
      ({ waitFor }) => ++sent === 1 && waitFor === Head.FINALIZED ? restartAfter(6) : executed,
      ({ subject }) => ++asked === 1 ? restartAfter(6) : {
        finality: { outcome: subject.value === 7n ? FinalityOutcome.REACHED : FinalityOutcome.UNKNOWN },
        position: { lineage: Uint8Array.of(lineage) },
      },
    ).submitOnce(order)
    expect([sent, finality?.outcome]).toEqual([1, outcome])
  })
}

test('a wait that fails returns the receipt', async () => {
  const { receipt, finality } = await sequencer(() => executed).submitOnce(order)
  expect([receipt?.acceptedSequence, finality?.outcome]).toEqual([7n, FinalityOutcome.PENDING])
})

function otherLineage(own: string) {
  const error = new ConnectError('another lineage', Code.FailedPrecondition), bytes = WireType.LengthDelimited
  const value = new BinaryWriter().tag(1, bytes).string('LINEAGE_CHANGED')
    .tag(3, bytes).fork().tag(1, bytes).string('lineage').tag(2, bytes).string(own).join().finish()
  error.details = [{ type: 'google.rpc.ErrorInfo', value }]
  return error
}

test('a key is not resent to a recovered cluster', async () => {
  let keys = ''
  const replica = sequencer(({ key, lineage }) => {
    const own = keys === '' ? 1 : 2
    if (lineage.some(byte => byte !== own)) throw otherLineage(`0${own}`.repeat(16))
    return (keys += key) === 'a' ? restartAfter(0) : executed
  })
  await expect(replica.submitOnce({ key: 'a' })).rejects.toThrow(UnknownOutcome)
  await replica.submitOnce({ key: 'b' })
  await expect(replica.submitOnce({ key: 'a' })).rejects.toThrow(UnknownOutcome) // the caller's own retry
  expect(keys).toBe('ab')
})

test('a transition without a key gets one', async () => {
  const keys: string[] = []
  await sequencer(({ key }) => keys.push(key) === 1 ? restartAfter(0) : executed).submitOnce({})
  expect(keys).toEqual([expect.stringMatching(/.{16}/), keys[0]])
})

test('a first call outlasts a failover before it has learned the lineage', async () => {
  let sent = 0
  const { receipt } = await sequencer(({ lineage }) => {
    if (++sent === 1) restartAfter(0)
    if (lineage[0] !== 2) throw otherLineage('02'.repeat(16))
    return executed
  }).submitOnce({ key: 'k' })
  expect([receipt?.acceptedSequence, sent]).toEqual([7n, 3])
})

test('a write leaves a silent replica also after a failed try at the leader', async () => {
  let sent = 0, lost = 0
  const leader = createRouterTransport(router => {
    router.service(AdminService, { status: () => ({ id: 'b', leader: 'b', term: 3n }) })
    router.service(SequencerService, { submitOnce: () => ++sent === 1 ? restartAfter(0) : executed })
  })
  const silent = createRouterTransport(router => {
    router.service(SequencerService, { submitOnce: () => new Promise<never>(() => { lost++ }) })
  })
  const replicas = [silent, leader, silent].map((transport, i) => ({ endpoint: `n${i}`, transport }))
  await new Client(new Cluster(replicas, true, { tryTimeoutMs: 60_000 })).service(SequencerService).submitOnce({ key: 'k' })
  expect([sent, lost]).toEqual([2, 2])
})
