// What the client refuses before it sends: mistyped fields, malformed transitions, and contexts.
import { fromJsonString } from '@bufbuild/protobuf'
import { createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { Client } from '../src/client'
import { Cluster } from '../src/cluster'
import { readContext } from '../src/context'
import { faultOf } from '../src/form'
import { ReceiptStatus, SequencerService, TransitionSchema } from '../src/gen'
import type { TransitionInit } from '../src/session'

/** A client as plain JavaScript uses it, and the transitions that reach its replica. */
function untyped() {
  const received: unknown[] = []
  const transport = createRouterTransport(router => {
    router.service(SequencerService, {
      openSession: () => ({ session: 7n, maxInFlight: 8 }),
      async* submit(requests) {
        for await (const { submissions } of requests) {
          received.push(...submissions.map(({ transition }) => transition?.kind.value))
          yield { receipts: submissions.map(({ sequence }) => ({ sequence, status: ReceiptStatus.EXECUTED })) }
        }
      },
    })
  })
  return { client: new Client(new Cluster([{ endpoint: 'replica', transport }], true, {})), received }
}

const cancelAll = (value: unknown) => ({ kind: { case: 'cancelAll', value } }) as TransitionInit

test('a mistyped field is refused', async () => {
  const { client, received } = untyped(), session = await client.openSession('test')
  const of = (kind: string, value: unknown) => ({ kind: { case: kind, value } })
  for (const [transition, message] of [
    [cancelAll({ account: 1n, marketId: 2 }), 'has no field "marketId"; its fields are: account, market'],
    [cancelAll({ $typeName: 'holdfast.v1.CancelAll', account: 1n, market: 0, Market: 2 }), 'no field "Market"'],
    ...['', ' ', false, [], NaN].map(market => [cancelAll({ account: 1n, market }), 'market has a value of the wrong']),
    [{ kind: { case: 'cancelAll', value: { account: 1n }, market: 2 } }, 'no field "market"'],
    [{ kind: { case: 'cancelAll', value: { account: 1n } }, market: 2 }, 'no field "market"'],
    [of('amend', { account: 1n, orderId: 1n, price: 2n, sise: 1n }), 'no field "sise"'],
    [of('amend', { account: 1n, orderId: 1n, size: 1n, addSize: 'false' }), 'addSize has a value of the wrong'],
    [of('place', { account: 1n, clientId: 1n }), 'no field "clientId"'],
    [of('place', { account: 1n, size: 2 ** 60 }), 'size has a value of the wrong'],
    [of('cancel_all', { account: 1n }), 'must be one of'],
  ] as [TransitionInit, string][]) {
    await expect(session.submit(transition)).rejects.toThrow(message)
    await expect(client.service(SequencerService).submitOnce({ key: 'k', transition })).rejects.toThrow(message)
    await expect(client.service(SequencerService).submitOne({ submission: { transition } })).rejects.toThrow(message)
  }
  await expect(client.openSession('test', { refuseUsedIds: 5 } as never)).rejects.toThrow('no field "refuseUsedIds"')
  expect(received).toEqual([])
})

test('a number may be text, and an absent field undefined or null', async () => {
  const { client, received } = untyped(), session = await client.openSession('test')
  await session.submit(cancelAll({ account: 1, market: '2' }))
  await session.submit(cancelAll({ account: 1n, market: undefined }))
  await session.submit(cancelAll({ account: 1n, market: null }))
  expect(received).toMatchObject([{ market: 2 }, { market: 0 }, { market: 0 }])
})

test('a transition is malformed exactly if a replica finds it so', () => {
  const want = readFileSync('client/testdata/forms.txt', 'utf8').trim().split('\n')
  const got = want.map(line => line.replace(/^\w+ /, ''))
    .map(json => `${faultOf(fromJsonString(TransitionSchema, json)) ? 'invalid' : 'valid'} ${json}`)
  expect(got).toEqual(want)
  const move = fromJsonString(TransitionSchema, '{"amend":{"account":1,"orderId":1,"price":1,"keepSize":true}}')
  expect(faultOf(move, true)).toContain('needs a size in checked mode')
})

function read(content: string | Buffer) {
  const directory = test.info().outputPath()
  mkdirSync(directory, { recursive: true })
  writeFileSync(`${directory}/context.yaml`, content)
  return readContext(directory)
}

test('a context is read as editors save it', () => {
  const text = '# a\n---\nendpoints: [a:1, "[::1]:2"]\ncredentials: café\nkey: {file: absent}\n'
  const wide = Buffer.from(`\ufeff${text}`, 'utf16le')
  for (const content of [
    text, `\ufeff${text.replaceAll('\n', '\r\n')}`, text.replaceAll('\n', '\r'), wide, Buffer.from(wide).swap16(),
  ]) {
    expect(read(content)).toEqual({ endpoints: ['a:1', '[::1]:2'], credentials: test.info().outputPath('café') })
  }
  expect(() => read(Buffer.from(text, 'latin1'))).toThrow('line 4: the file is not text in UTF-8')
})

test('a malformed context is refused', () => {
  for (const [text, message] of Object.entries({
    '': 'endpoints must list', 'endpoints: a:1': 'endpoints must list', 'endpoints: [http://a:1]': 'as host:port',
    '- a:1': 'keys with values', 'endpoints: [a:1]\ncredential: c': 'no field "credential"',
    'endpoints: [a:1]\nendpoints: [b:1]': 'unique', 'endpoints: [a:1]\ncredentials: [c]': 'path of a directory',
  })) {
    expect(() => read(text)).toThrow(message)
  }
  expect(() => readContext('absent')).toThrow(/^context .*absent: ENOENT/)
})
