// The cluster that TestTypeScriptPackage in cmd/holdfast/devnet runs for these tests, and a relay that loses answers.
import type { Client, ClientOptions, L1 } from '@holdfast-rollup/client'
import * as browser from '@holdfast-rollup/client/browser'
import * as node from '@holdfast-rollup/client/node'
import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo, Socket } from 'node:net'
import { createConnection, createServer } from 'node:net'
import type { TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'

/** With credentials the endpoints are those of gRPC, and without them those of HTTP. */
interface Devnet {
  endpoints: string[], credentials: string, setup: string[], l1: L1, control: string
  /** Another authority has signed these: the credentials of a client, and those of a replica of another cluster. */
  stranger: string, foreignReplica: { cert: string, key: string }
}

if (!process.env.DEVNET) throw new Error('these tests need a devnet: run .ci/typescript')
export const devnet = JSON.parse(process.env.DEVNET) as Devnet

/** A client until the end of the test. Its time limit only ends a test that has failed. */
export function connect(t: TestContext, endpoints = devnet.endpoints, options: ClientOptions = {}): Client {
  const { credentials } = devnet, all = { timeoutMs: 180_000, ...options }
  const client = credentials
    ? node.connect({ ...all, endpoints, credentials })
    : browser.connect({ ...all, endpoints: endpoints.map(at => `http://${at}`) })
  t.after(() => { client.close() })
  return client
}

export async function cause(fault: string) {
  const response = await fetch(`${devnet.control}/${fault}`, { method: 'POST' })
  assert(response.ok, await response.text())
}

/** Repeats a check until it returns a value that is not false, or three minutes have passed. */
export async function until<T>(check: () => Promise<T | false> | T | false): Promise<T> {
  for (const end = Date.now() + 180_000; ;) {
    try {
      const value = await check()
      assert(value !== false, String(check))
      return value
    } catch (error) {
      if (Date.now() > end) throw error
    }
    await sleep(50)
  }
}

/** Relays connections to the first replica. While `mute` is set, requests arrive and their answers are lost. */
export async function startRelay(t: TestContext) {
  const [host, port] = devnet.endpoints[0]?.split(':') ?? [], sockets: Socket[] = []
  const cut = () => { for (const socket of sockets.splice(0)) socket.destroy() }
  const relay = { endpoint: '', mute: false, requests: 0, cut }
  const server = createServer(near => {
    const far = createConnection({ host, port: Number(port) })
    near.on('data', () => relay.requests++).pipe(far).on('data', (data: Buffer) => relay.mute || near.write(data))
    for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => { cut(); server.close() })
  relay.endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return relay
}
