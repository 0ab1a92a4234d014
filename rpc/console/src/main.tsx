import { render } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { AccountView } from './account'
import { BatchView } from './batch'
import type { Cluster } from './cluster'
import { useCluster } from './cluster'
import { Gone } from './gone'
import { Headline } from './headline'
import { Markets } from './markets'
import { Overview } from './overview'
import { denied, Trouble } from './parts'
import { escapeAllText } from './printable'

/** The view that the address names: #/markets/3 is market 3. */
function useRoute(): string[] {
  const read = () => location.hash.replace(/^#\/|\?.*/g, '').split('/')
  const [route, setRoute] = useState(read)
  useLayoutEffect(() => { // a plain effect runs later, and would miss a change until then
    const moved = () => { setRoute(read()) }
    addEventListener('hashchange', moved)
    return () => { removeEventListener('hashchange', moved) }
  }, [])
  return route
}

/** A number above 0 from the address, or else 1. */
const numberIn = (text = '') => /^[1-9]\d{0,14}$/.test(text) ? Number(text) : 1

function View({ route: [view, of], cluster }: { route: string[], cluster: Cluster }) {
  switch (view) {
    case 'markets': return <Markets id={numberIn(of)} />
    case 'account': return <AccountView name={of ?? ''} frozen={cluster.status.value?.contract?.frozen ?? false} />
    case 'batch': return <BatchView number={numberIn(of)} policy={cluster.status.value?.proofPolicy} />
    default: return <Overview {...cluster} />
  }
}

const views = [['', 'Overview'], ['markets', 'Markets'], ['account', 'Account']] as const

function Console() {
  const route = useRoute()
  const cluster = useCluster(), { status, members } = cluster
  const refused = status.error && denied(status.error), gone = status.error && !refused
  return (
    <>
      <header>
        <a class="brand" href="#/"><img src="icon.svg" alt="" width="24" height="24" />Holdfast</a>
        <nav aria-label="Views">
          {views.map(([view, name]) => (
            <a key={view} href={`#/${view}`} aria-current={route[0] === view ? 'page' : undefined}>{name}</a>
          ))}
          <a href="manual/">Manual</a>
        </nav>
      </header>
      {gone ? <Gone status={status} members={members.value?.members ?? []} /> : null}
      {status.error ? null : <Headline {...cluster} />}
      <main class={gone ? 'stale' : undefined}>
        {refused
          ? <Trouble error={status.error} what="its state" />
          : <View route={route} cluster={cluster} />}
      </main>
    </>
  )
}

escapeAllText()
render(<Console />, document.body)
