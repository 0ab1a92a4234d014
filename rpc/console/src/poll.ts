import { ConnectError } from '@holdfast-rollup/client'
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'

/** What was last heard, and when. After a failure the value before it stays, next to the error. */
export interface Heard<T> { value?: T, atMs?: number, error?: ConnectError }

export const answered = (heard: Heard<unknown>) => heard.value !== undefined || heard.error !== undefined

/** Whether anybody can see the page; the replicas are left alone while nobody does. */
function useVisible(): boolean {
  const [visible, setVisible] = useState(!document.hidden)
  useLayoutEffect(() => { // a plain effect runs later, and would miss a change until then
    const changed = () => { setVisible(!document.hidden) }
    document.addEventListener('visibilitychange', changed)
    return () => { document.removeEventListener('visibilitychange', changed) }
  }, [])
  return visible
}

type Ask<T> = (options: { signal: AbortSignal }, show: (value: T) => void) => Promise<T>

/**
 * Asks again and again, each time `every` ms after the answer, while the page is visible. `key` names what `ask` asks
 * for: once it changes, the value is forgotten. Null asks for nothing. A watch passes its values to `show`.
 */
export function usePoll<T>(key: string | null, every: number, ask: Ask<T>): Heard<T> {
  const [heard, setHeard] = useState<Heard<T> & { key: string | null }>({ key })
  const visible = useVisible()
  useEffect(() => {
    if (!visible || key === null) return
    const ended = new AbortController(), { signal } = ended
    let timer = 0
    const show = (value: T) => { if (!signal.aborted) setHeard({ key, value, atMs: Date.now() }) }
    const look = async () => {
      try {
        show(await ask({ signal }, show))
      } catch (cause) {
        const error = ConnectError.from(cause)
        if (!signal.aborted) setHeard(last => ({ ...last.key === key ? last : {}, key, error }))
      }
      if (!signal.aborted) timer = window.setTimeout(() => void look(), every)
    }
    void look()
    return () => {
      ended.abort()
      clearTimeout(timer)
    }
  }, [key, visible])
  return heard.key === key ? heard : {}
}
