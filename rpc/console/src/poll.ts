import { useEffect, useState } from 'preact/hooks'
import { call, CallError } from './api'

/** What was last heard. After a failure the value before it stays, next to the error. */
export interface Heard<T> { value?: T, error?: CallError }

/** Whether anybody can see the page; the replicas are left alone while nobody does. */
export function useVisible(): boolean {
  const [visible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const changed = () => { setVisible(!document.hidden) }
    document.addEventListener('visibilitychange', changed)
    return () => { document.removeEventListener('visibilitychange', changed) }
  }, [])
  return visible
}

/**
 * Asks again and again, each time `every` ms after the answer, while the page is visible. `key` names what `ask` asks
 * for: once it changes, the value is forgotten.
 */
export function usePoll<T>(key: string, every: number, ask: (signal: AbortSignal) => Promise<T>): Heard<T> {
  const [heard, setHeard] = useState<Heard<T> & { key: string }>({ key })
  const visible = useVisible()
  useEffect(() => {
    if (!visible) return
    const ended = new AbortController()
    let timer = 0
    const look = async () => {
      let answer: Heard<T>
      try {
        answer = { value: await ask(ended.signal) }
      } catch (error) {
        answer = { error: error instanceof CallError ? error : new CallError('internal', String(error)) }
      }
      if (ended.signal.aborted) return
      setHeard(last => ({ ...(last.key === key && answer.error ? { value: last.value } : {}), ...answer, key }))
      timer = window.setTimeout(() => void look(), every)
    }
    void look()
    return () => {
      ended.abort()
      clearTimeout(timer)
    }
  }, [key, visible])
  return heard.key === key ? heard : {}
}

/** Polls one method; null for none, where the server does not have it. */
export function useCall<T>(method: string | null, request: object = {}, every = 1000): Heard<T> {
  const ask = (signal: AbortSignal) => method ? call<T>(method, request, signal) : new Promise<T>(() => undefined)
  return usePoll((method ?? '') + JSON.stringify(request), every, ask)
}

/** Reads the state of this replica, which costs the others nothing. */
export const local = { read: { consistency: 'CONSISTENCY_LOCAL' } }
