// The replica's own API, as Connect serves it: POST /holdfast.v1.Service/Method with JSON.
// Paths are relative to the page, which a proxy may serve under a sub-path.
// https://connectrpc.com/docs/protocol

/** A failed call: the replica's code and message, or that it did not answer. */
export class CallError extends Error {
  constructor(readonly code: string, message: string) {
    super(message)
  }
}

/** The code of calls that no replica answered. */
export const unreachable = 'unreachable'

const callTimeout = 5000 // ms for the answer to a call, or for the beginning of a stream

interface Failure { code?: string, message?: string }

async function post(method: string, type: string, body: BodyInit, signal: AbortSignal): Promise<Response> {
  let response: Response
  try {
    response = await fetch(`./holdfast.v1.${method}`, { method: 'POST', headers: { 'Content-Type': type }, body, signal })
  } catch (error) {
    throw new CallError(unreachable, error instanceof Error ? error.message : 'no answer')
  }
  if (!response.ok) throw await refusal(response)
  return response
}

async function refusal(response: Response): Promise<CallError> {
  const text = await response.text().catch(() => '')
  try {
    const failure = JSON.parse(text) as Failure
    return new CallError(failure.code ?? String(response.status), failure.message ?? text)
  } catch {
    return new CallError(response.status >= 502 ? unreachable : String(response.status), text.trim() || response.statusText)
  }
}

/** Calls a method and returns its answer. A poll gives its signal, and soon asks again; a single call waits a minute. */
export async function call<T>(method: string, request: object, signal?: AbortSignal): Promise<T> {
  const limit = signal ? AbortSignal.any([signal, AbortSignal.timeout(callTimeout)]) : AbortSignal.timeout(60_000)
  const response = await post(method, 'application/json', JSON.stringify(request), limit)
  try {
    return await response.json() as T
  } catch (error) {
    throw new CallError(unreachable, error instanceof Error ? error.message : 'half an answer')
  }
}

// A stream's messages are in envelopes: flags u8 | length u32 | JSON. The last one has this flag and may have an error.
const head = 5
const endOfStream = 2

function envelope(message: object): ArrayBuffer {
  const json = new TextEncoder().encode(JSON.stringify(message))
  const out = new Uint8Array(head + json.length)
  new DataView(out.buffer).setUint32(1, json.length)
  out.set(json, head)
  return out.buffer
}

/**
 * Calls a streaming method and yields its messages until it ends, which is an error unless the caller ended it. `begun` is
 * called once the replica answers.
 */
export async function* watch<T>(method: string, request: object, signal: AbortSignal, begun: () => void): AsyncGenerator<T> {
  const begin = new AbortController()
  const late = setTimeout(() => { begin.abort() }, callTimeout)
  const response = await post(method, 'application/connect+json', envelope(request), AbortSignal.any([signal, begin.signal]))
  clearTimeout(late)
  begun()
  if (!response.body) return
  let rest = new Uint8Array()
  const decoder = new TextDecoder()
  const reader = response.body.getReader()
  for (;;) {
    const { value } = await reader.read()
    if (!value) throw new CallError(unreachable, 'the stream broke off')
    const data = new Uint8Array(rest.length + value.length)
    data.set(rest)
    data.set(value, rest.length)
    let at = 0
    while (data.length - at >= head) {
      const end = at + head + new DataView(data.buffer, at).getUint32(1)
      if (end > data.length) break
      const message: unknown = JSON.parse(decoder.decode(data.subarray(at + head, end)))
      if ((data[at] ?? 0) & endOfStream) {
        const failure = (message as { error?: Failure }).error
        throw new CallError(failure?.code ?? unreachable, failure?.message ?? 'the stream ended')
      }
      yield message as T
      at = end
    }
    rest = data.slice(at)
  }
}
