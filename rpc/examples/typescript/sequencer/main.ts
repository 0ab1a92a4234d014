// A sequencer around the matching engine nodejs-order-book. Start it twice, for a primary and a standby.
import { CoreMode, Sequencer } from '@holdfast-rollup/client'
import { connect } from '@holdfast-rollup/client/node'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { parseArgs } from 'node:util'
import { checkChain } from '../devnet'
import { Engine } from './engine'
import { api } from './http'

const usage = 'usage: npm run sequencer -- --name NAME --port PORT [--mode MODE] [--lease-ms MS] [--dump FILE]'
const modes = new Map([['checked', CoreMode.CHECKED], ['attested', CoreMode.ATTESTED], ['follow', undefined]])

function flags() {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ options: { name: text, port: text, mode: text, 'lease-ms': text, dump: text } })
  const { name = '', port = '', mode = 'checked', dump } = values, leaseMs = Number(values['lease-ms'] ?? 2000)
  if (!/^[\w.-]{1,64}$/.test(name)) throw new Error('--name must be 1 to 64 letters, digits, dots and dashes')
  if (!/^\d+$/.test(port) || Number(port) > 65535) throw new Error('--port must be a port, or 0 for any free one')
  if (!modes.has(mode)) throw new Error('--mode must be checked, attested or follow')
  if (!Number.isInteger(leaseMs) || leaseMs < 100 || leaseMs > 6e5) throw new Error('--lease-ms must be 100 to 600000')
  return { name, port: Number(port), mode: modes.get(mode), leaseMs, dump }
}

async function main() {
  const { port, dump, ...options } = flags()
  let failures = 0
  const client = connect({
    timeoutMs: Infinity,
    onRetry: (error, at) => { if (failures++ % 100 === 10) console.error(`${at}: ${error.message}`) },
  })
  const stop = new AbortController()
  await checkChain(client) // it would take the lease from a real sequencer
  const sequencer = new Sequencer(client, {
    ...options,
    newCore: () => new Engine(),
    diverged: (core, batch) => {
      if (!dump) return
      writeFileSync(dump, core.dump())
      console.error(`${dump} has the core's state after batch ${batch}`)
    },
  })
  const server = api(sequencer).listen(port, '127.0.0.1')
  await once(server, 'listening')
  console.log(`listening at http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => { stop.abort(new Error(signal)) })
  await sequencer.serve(stop.signal)
  await once(server.close(), 'close')
}

try {
  await main()
} catch (error) {
  console.error(`${(error as Error).message}\n${usage}`)
  process.exit(2)
}
