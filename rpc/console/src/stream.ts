import { useEffect, useState } from 'preact/hooks'
import { CallError, unreachable, watch } from './api'
import type { Heard } from './poll'
import { useVisible } from './poll'

/** What the page keeps of a stream: it takes each update in, and says now and then how it looks. */
export interface Copy<M, T> {
  take: (update: M[]) => void
  picture: () => T
}

interface Message { mark?: object, more?: boolean }

const paint = 250 // ms between two pictures, however many updates there are
const again = 1000 // ms until a stream that broke off is opened again
const settled = 5000 // ms after which a stream that breaks off is opened again at once: proxies close idle ones

/**
 * Follows a stream while the page is visible, into a copy that `begin` makes. A stream that breaks off is resumed behind
 * the last update. A change of the request begins another copy.
 */
export function useStream<M extends Message, T>(method: string, request: object, begin: () => Copy<M, T>): Heard<T> {
  const key = method + JSON.stringify(request)
  const [heard, setHeard] = useState<Heard<T> & { key: string }>({ key })
  const visible = useVisible()
  useEffect(() => {
    if (!visible) return
    const ended = new AbortController()
    const copy = begin()
    let fresh = false
    const timer = setInterval(() => {
      if (fresh) setHeard({ key, value: copy.picture() })
      fresh = false
    }, paint)
    const take = (update: Message[]) => {
      copy.take(update as M[])
      fresh = true
    }
    const say = (error?: CallError) => {
      if (!ended.signal.aborted) setHeard(last => ({ key, ...(last.key === key ? { value: last.value } : {}), ...(error ? { error } : {}) }))
    }
    void follow(method, request, ended.signal, take, say)
    return () => {
      ended.abort()
      clearInterval(timer)
    }
  }, [key, visible])
  return heard.key === key ? heard : {}
}

/** Gives each update to `take`, and says when a stream begins or breaks off. */
async function follow(method: string, request: object, signal: AbortSignal, take: (update: Message[]) => void, say: (error?: CallError) => void) {
  let after: object | undefined
  while (!signal.aborted) {
    let opened = Infinity
    const begin = () => {
      opened = performance.now()
      say()
    }
    try {
      let update: Message[] = [] // a large one comes in several messages
      for await (const message of watch<Message>(method, after ? { ...request, after } : request, signal, begin)) {
        update.push(message)
        if (message.more) continue
        after = message.mark
        take(update)
        update = []
      }
    } catch (error) {
      const failure = error instanceof CallError ? error : new CallError(unreachable, String(error))
      if (failure.code !== unreachable) after = undefined // the replica refuses the mark
      else if (performance.now() - opened > settled) continue // if the replica is gone, the next try says so
      say(failure)
      await new Promise(resolve => setTimeout(resolve, again))
    }
  }
}
