import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { AccountView } from './account'
import { BatchView } from './batch'
import { Markets } from './markets'
import { Overview } from './overview'

/** The view that the address names: #/markets/3 is market 3. */
function useRoute(): string[] {
  const read = () => location.hash.replace(/^#\/|\?.*/g, '').split('/')
  const [route, setRoute] = useState(read)
  useEffect(() => {
    const moved = () => { setRoute(read()) }
    addEventListener('hashchange', moved)
    return () => { removeEventListener('hashchange', moved) }
  }, [])
  return route
}

/** A number from the address; what is none gives the fallback. */
function numberIn(text: string | undefined, fallback: number): number {
  return text && /^\d{1,15}$/.test(text) ? Number(text) : fallback
}

function View({ route: [view, of] }: { route: string[] }) {
  switch (view) {
    case 'markets': return <Markets id={numberIn(of, 1)} />
    case 'account': return <AccountView name={of ?? ''} />
    case 'batch': return <BatchView number={numberIn(of, 1)} />
    default: return <Overview />
  }
}

const views = [['', 'Overview'], ['markets', 'Markets'], ['account', 'Account']] as const

function Console() {
  const route = useRoute()
  return (
    <>
      <header>
        <a class="brand" href="#/"><img src="icon.svg" alt="" width="24" height="24" />Holdfast</a>
        <nav aria-label="Views">
          {views.map(([view, name]) => <a key={view} href={`#/${view}`} aria-current={(route[0] ?? '') === view ? 'page' : undefined}>{name}</a>)}
        </nav>
      </header>
      <main><View route={route} /></main>
    </>
  )
}

render(<Console />, document.body)
