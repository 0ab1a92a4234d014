import { createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { Cluster } from '../src/cluster'
import { readFates } from '../src/fates'
import { RollbackStage, SequencerService } from '../src/gen'

/** A replica with two pages about rollback 3, which removed sequences 11 to 16. Its second page calls that final. */
function read(firstStage: RollbackStage) {
  const rollback = { number: 3n, toSequence: 10n, fromSequence: 16n }
  const transport = createRouterTransport(router => {
    router.service(SequencerService, {
      getRollback: request => request.rollback === 3n && request.firstSequence === 15n
        ? { rollback, stage: RollbackStage.FINAL, returned: [{ firstSequence: 15n, count: 1n, newSequence: 13n }] }
        : { rollback, stage: firstStage, returned: [{ firstSequence: 12n, count: 2n, newSequence: 11n }], nextSequence: 15n },
    })
  })
  return readFates(new Cluster([{ endpoint: 'replica', transport }], true, {}), 0n, {})
}

const sequences = [10n, 11n, 12n, 13n, 14n, 15n, 16n, 17n]

test('a removed transition is gone unless it has returned', async () => {
  const fates = await read(RollbackStage.FINAL)
  expect(sequences.map(sequence => fates.returned(sequence) ?? 0n)).toEqual([0n, 0n, 11n, 12n, 0n, 13n, 0n, 0n])
  expect(sequences.filter(sequence => fates.gone(sequence))).toEqual([11n, 14n, 16n])
})

test('nothing is gone if the first page was not final', async () => {
  const fates = await read(RollbackStage.REPLAYING)
  expect(sequences.filter(sequence => fates.gone(sequence))).toEqual([])
})
