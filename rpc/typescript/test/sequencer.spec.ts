// The loop of a trading core, against a replica that has another root than the one that gave the core its mark.
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { Code, ConnectError, createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { Client } from '../src/client'
import { Cluster } from '../src/cluster'
import type { Core } from '../src/core'
import { StreamService } from '../src/gen'
import { Sequencer } from '../src/sequencer'

function invalid(field: string) {
  const error = new ConnectError(`${field}: is wrong`, Code.InvalidArgument), bytes = WireType.LengthDelimited
  const info = new BinaryWriter().tag(1, bytes).string('INVALID').finish()
  const violations = new BinaryWriter().tag(1, bytes).fork().tag(1, bytes).string(field).join().finish()
  error.details = [{ type: 'google.rpc.ErrorInfo', value: info }, { type: 'google.rpc.BadRequest', value: violations }]
  return error
}

test('a core reloads if its mark is refused, and ends if another field is', async () => {
  let asked = 0
  const transport = createRouterTransport(router => {
    router.service(StreamService, { follow: () => { throw invalid(++asked < 3 ? 'after' : 'with_receipts') } })
  })
  const client = new Client(new Cluster([{ endpoint: 'n1', transport }], true, {}))
  const sequencer = new Sequencer(client, { name: 'a', newCore: () => ({}) as Core, log: () => undefined })
  await expect(sequencer.serve(new AbortController().signal)).rejects.toThrow('with_receipts')
  expect(asked).toBe(3)
})
