// The gate in front of a core, on policies that a cluster gives only with a million orders or after a day.
import type { MessageInitShape } from '@bufbuild/protobuf'
import { create } from '@bufbuild/protobuf'
import { expect, test } from '@playwright/test'
import {
  OrderType, PolicySchema, ReceiptSchema, RecordsSchema, TimeInForce, TransitionSchema, UsedIdSchema,
} from '../src/gen'
import { Gate } from '../src/policy'

const transition = (kind: MessageInitShape<typeof TransitionSchema>['kind']) => create(TransitionSchema, { kind })

/** Returns the gate's answers. The core accepts what passes. */
const offer = (gate: Gate, ...all: ReturnType<typeof transition>[]) => all.map(each => {
  const code = gate.rejection(each)
  if (!code) gate.accepted(each)
  return code
})

const withdraw = (amount: bigint, address = 1, asset = 1) =>
  transition({ case: 'withdraw', value: { asset, amount, address: Uint8Array.of(address) } })

test('a withdrawal counts once: before the stream has it, after that, and in the next policy', () => {
  const gate = new Gate(0n)
  const allow = (available: bigint) => {
    gate.replace(create(PolicySchema, { withdrawals: [{ asset: 1, available }] }))
  }
  expect(offer(gate, withdraw(30n))).toEqual([0])
  allow(110n)
  gate.streamed(withdraw(10n), false)
  expect(offer(gate, withdraw(71n))).toEqual([36])
  gate.streamed(withdraw(30n), true)
  expect(offer(gate, withdraw(71n), withdraw(60n))).toEqual([36, 0])
  allow(70n)
  expect(offer(gate, withdraw(11n), withdraw(10n))).toEqual([36, 0])
})

test('a client id is used until Holdfast frees it', () => {
  const gate = new Gate(5000n), usedIdQuotas = [{ total: 2, ofAccount: 2 }, { total: 4, ofAccount: 1 }]
  const at = (timeMs: bigint) => { gate.replace(create(PolicySchema, { timeMs, usedIdQuotas })) }
  const place = (account: bigint, clientOrderId: bigint) =>
    transition({ case: 'place', value: { account, clientOrderId } })
  gate.list([create(UsedIdSchema, { account: 1n, clientOrderId: 2n, untilMs: 9000n })])
  at(0n)
  expect(offer(gate, place(1n, 1n), place(1n, 2n), place(1n, 3n), place(1n, 0n))).toEqual([0, 14, 64, 0])
  expect(offer(gate, place(2n, 1n), place(3n, 1n), place(4n, 1n))).toEqual([0, 0, 64])
  gate.answered(place(1n, 1n), create(ReceiptSchema, { timeMs: 100n }))
  at(6099n)
  expect(offer(gate, place(1n, 1n))).toEqual([14])
  at(6100n)
  expect(offer(gate, place(1n, 1n), place(1n, 2n), place(4n, 1n))).toEqual([64, 14, 0])
  at(9000n)
  expect(offer(gate, place(2n, 1n), place(1n, 2n))).toEqual([14, 0])
})

test('the gate knows the addresses, the program version and a full state', () => {
  const gate = new Gate(0n), transfer = transition({ case: 'transfer', value: {} })
  const open = (address: number) => transition({ case: 'openAccount', value: { address: Uint8Array.of(address) } })
  const place = (timeInForce: TimeInForce) =>
    transition({ case: 'place', value: { type: OrderType.LIMIT, timeInForce } })
  gate.load(create(RecordsSchema, { assets: [{ id: 1, token: Uint8Array.of(8) }] }))
  const register = transition({ case: 'registerAsset', value: { asset: 2, token: Uint8Array.of(9) } })
  expect(offer(gate, transfer, register)).toEqual([1, 0])
  gate.replace(create(PolicySchema, { programVersion: 2, contract: Uint8Array.of(7), stateFull: true }))
  expect(offer(gate, withdraw(1n, 7), withdraw(1n, 8), withdraw(1n, 9, 2), withdraw(1n, 8, 2))).toEqual([27, 27, 27, 0])
  expect(offer(gate, transfer, open(7), open(1), place(TimeInForce.GTC), place(TimeInForce.IOC)))
    .toEqual([0, 27, 32, 32, 0])
})
