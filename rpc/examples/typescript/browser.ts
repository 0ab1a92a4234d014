// Runs the examples in a page, over Connect or gRPC-Web.
import { createConnectTransport, createGrpcWebTransport } from '@connectrpc/connect-web'
import { balance } from './balance'
import { stream } from './stream'
import { submit } from './submit'
import { watch } from './watch'

const output = document.body.appendChild(document.createElement('pre'))
const say = (line: string) => { output.append(`${line}\n`) }

async function run(form: FormData) {
  const field = (name: string) => form.get(name) as string
  const transport = (field('protocol') === 'Connect' ? createConnectTransport : createGrpcWebTransport)({ baseUrl: field('replica') })
  switch (field('example')) {
    case 'submit': return submit(transport, say)
    case 'stream': return stream(transport, false, say)
    case 'watch': return watch(transport, say)
    default: return balance(transport, { url: field('l1'), contract: field('contract') }, say)
  }
}

addEventListener('submit', event => {
  event.preventDefault()
  output.replaceChildren()
  run(new FormData(event.target as HTMLFormElement, event.submitter)).then(() => { say('done') }, (error: unknown) => { say(String(error)) })
})
