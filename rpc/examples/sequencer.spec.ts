// The example sequencer's core, on the published vectors. TestSequencerExample in cmd/holdfast/devnet runs it on a
// cluster.
import type { MessageInitShape } from '@bufbuild/protobuf'
import { create } from '@bufbuild/protobuf'
import { TransitionSchema, weight, wrap } from '@holdfast-rollup/client'
import { expect, test } from '@playwright/test'
import { readFileSync } from 'node:fs'
import { Engine } from './typescript/sequencer/engine'

type Fields = Partial<Record<string, string>>
interface Batch { checksums: Fields, transitions: Fields[] }
const { batches, version2, records } = JSON.parse(readFileSync('../fsm/vectors.json', 'utf8')) as {
  batches: Batch[]
  version2: Batch[]
  records: { name: string, fields: Fields, weight?: string }[]
}

const kinds = [
  undefined, 'place', 'cancel', 'cancelAll', 'amend', 'deposit', 'withdraw', 'registerAsset', 'createMarket',
  'updateMarket', 'importAccount', 'importBalance', 'importOrder', 'endImport', 'transfer', 'openAccount',
  'returnDeposit', 'inboxExit',
]

/** The vectors count the values of an enum from 0, and the API from 1. */
function transition(f: Fields) {
  const big = (name: string) => BigInt(f[name] ?? 0), member = (name: string) => Number(f[name] ?? 0) + 1
  const value = {
    market: Number(f.market), account: big('account'), address: Buffer.from(f.address ?? '', 'hex'),
    tick: big('tick'), lot: big('lot'), status: member('status'),
    price: big('price'), size: big('size'), orderId: big('order'), clientOrderId: big('clientid'),
    side: member('side'), type: member('type'), timeInForce: member('tif'), selfTradePrevention: member('stp'),
  }
  const kind = { case: kinds[Number(f.kind)], value }
  return create(TransitionSchema, { kind } as MessageInitShape<typeof TransitionSchema>)
}

test('the engine reaches the checksum of each batch, and the orders of the last', () => {
  const engine = new Engine()
  let sequence = 0n
  for (const { transitions, checksums } of batches) {
    for (const fields of transitions) engine.follow(transition(fields), ++sequence)
    expect(String(engine.checksums().orders)).toBe(checksums.orders)
  }
  expect(engine.dump().split('\n')).toEqual([
    'holdfast book 1', 'order,1,8,bid,19900,70,2', 'order,1,8,bid,19900,50,3', 'order,1,8,bid,19700,210,1', 'end,3', '',
  ])
})

test('the engine follows the kinds of program version 2', () => {
  const engine = new Engine()
  let sequence = 0n
  for (const { transitions } of [...batches, ...version2]) {
    for (const fields of transitions) engine.follow(transition(fields), ++sequence)
  }
  expect(String(engine.checksums().orders)).toBe(version2.at(-1)?.checksums.orders)
})

test('a client id that a batch repeats names the lowest order', () => {
  const engine = new Engine()
  let sequence = 0n
  for (const fields of batches.at(0)?.transitions ?? []) engine.follow(transition(fields), ++sequence)
  const bid = (price: string) => transition({ kind: '1', market: '1', account: '8', price, size: '10', clientid: '5' })
  for (const price of ['100', '200']) engine.follow(bid(price), ++sequence)
  engine.match(transition({ kind: '2', account: '8', clientid: '5' }), ++sequence)
  expect(engine.dump().match(/.*bid.*/g)).toEqual(['order,1,8,bid,200,10,5'])
  expect(() => engine.match(bid('300'), ++sequence)).toThrow('duplicate_client_id')
})

test('the weights of the balances give the checksum funds', () => {
  let funds = 0n
  for (const { name, fields, weight: want } of records.filter(record => record.name.startsWith('balance/'))) {
    const got = weight(2n, ...name.split('/').slice(1).map(BigInt))
    expect(String(got)).toBe(want)
    funds = wrap(funds + got * (BigInt(fields.available ?? 0) + BigInt(fields.locked ?? 0)))
  }
  expect(String(funds)).toBe(batches.at(-1)?.checksums.funds)
})
