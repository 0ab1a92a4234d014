// Runs one example in Node, over gRPC.
import { createGrpcTransport } from '@connectrpc/connect-node'
import { balance } from './balance'
import { stream } from './stream'
import { submit } from './submit'
import { watch } from './watch'

const [name, url, contract] = process.argv.slice(2)
const transport = createGrpcTransport({ baseUrl: `http://${process.env.HOLDFAST_ENDPOINTS?.split(',')[0] ?? '127.0.0.1:7101'}` })

if (name === 'submit') await submit(transport, console.log)
else if (name === 'stream') await stream(transport, true, console.log)
else if (name === 'watch') await watch(transport, console.log)
else if (name === 'balance' && url && contract) await balance(transport, { url, contract }, console.log)
else {
  console.error('usage: npm run example submit | stream | watch | balance L1_URL CONTRACT')
  process.exitCode = 2
}
