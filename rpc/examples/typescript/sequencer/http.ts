// The sequencer's own API. It authenticates nobody, so it listens on loopback only.
import { fromJsonString, toJson } from '@bufbuild/protobuf'
import type { Sequencer, Transition } from '@holdfast-rollup/client'
import { NotExecuted, reasonOf, ReceiptSchema, Rejection, TransitionSchema } from '@holdfast-rollup/client'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Engine } from './engine'

const maxBody = 4096

export function api(sequencer: Sequencer<Engine>) {
  const server = createServer((request, response) => {
    void route(sequencer, request).then(([status, body]) => {
      const json = typeof body !== 'string'
      // A closed server waits for its connections, and a busy client would keep one open for ever.
      if (!server.listening) response.setHeader('Connection', 'close')
      response.writeHead(status, { 'Content-Type': json ? 'application/json' : 'text/plain' })
      response.end(json ? `${JSON.stringify(body, (_, v: unknown) => typeof v === 'bigint' ? String(v) : v)}\n` : body)
    })
  })
  return server
}

async function route(sequencer: Sequencer<Engine>, request: IncomingMessage): Promise<[number, unknown]> {
  switch (`${request.method} ${request.url}`) {
    case 'GET /status': return [200, sequencer.status]
    case 'GET /book': return [200, sequencer.core?.dump()]
    case 'POST /orders': break
    default: return [404, { error: 'there are POST /orders, GET /status and GET /book' }]
  }
  let transition: Transition
  try {
    const { 'content-type': type, 'content-length': length } = request.headers
    check(type?.startsWith('application/json'), 'Content-Type must be application/json')
    check(Number(length) <= maxBody, `Content-Length must be given, and at most ${maxBody}`)
    transition = fromJsonString(TransitionSchema, await text(request))
    check(['place', 'amend', 'cancel', 'cancelAll'].includes(transition.kind.case ?? ''),
      'give one of place, amend, cancel and cancelAll')
  } catch (error) {
    return [400, { error: (error as Error).message }]
  }
  try {
    const receipt = await sequencer.submit(transition)
    return [receipt.code ? 422 : 200, toJson(ReceiptSchema, receipt)]
  } catch (error) {
    if (error instanceof Rejection) return [422, { codeName: error.code, error: error.message }]
    if (reasonOf((error as Error).cause) === 'INVALID') return [400, { error: (error as Error).message }]
    return [error instanceof NotExecuted ? 503 : 500, { error: (error as Error).message }]
  }
}

function check(condition: unknown, problem: string) {
  if (!condition) throw new Error(problem)
}
