// Runs the examples in a page, over Connect or gRPC-Web.
import { connect } from '@holdfast-rollup/client/browser'
import { balance } from './balance'
import { stream } from './stream'
import { submit } from './submit'
import { watch } from './watch'

const output = document.body.appendChild(document.createElement('pre'))
const say = (line: string) => { output.append(`${line}\n`) }

async function run(form: FormData) {
  const field = (name: string) => form.get(name) as string
  const protocol = field('protocol') === 'Connect' ? 'connect' : 'grpc-web'
  const client = connect({ endpoints: [field('replica')], protocol })
  switch (field('example')) {
    case 'submit': return submit(client, say)
    case 'stream': return stream(client, say)
    case 'watch': return watch(client, say)
    default: return balance(client, { url: field('l1'), contract: field('contract') }, say)
  }
}

addEventListener('submit', event => {
  event.preventDefault()
  output.replaceChildren()
  run(new FormData(event.target as HTMLFormElement, event.submitter)).then(() => { say('done') }, (error: unknown) => { say(String(error)) })
})
