// The entry for browsers, and for other runtimes that have `fetch`. It calls the replicas' HTTP addresses.
import { createConnectTransport, createGrpcWebTransport } from '@connectrpc/connect-web'
import { Client } from './client.js'
import type { ClientOptions } from './cluster.js'
import { Cluster } from './cluster.js'

export interface BrowserOptions extends ClientOptions {
  /** URLs of replicas, such as `http://127.0.0.1:7201`. Their `http.allow_origins` must name the page's origin. */
  endpoints: string[]
  /** The default is `connect`. */
  protocol?: 'connect' | 'grpc-web'
}

/**
 * The transports refuse redirects with `redirect: 'error'`. With that option Node's fetch ignores an abort after a
 * garbage collection, so a watch would never end. A redirect that is not followed fails the try as well.
 */
const abortable: typeof fetch = (input, init) => fetch(input, { ...init, redirect: 'manual' })

export function connect({ endpoints, protocol = 'connect', ...options }: BrowserOptions): Client {
  const create = protocol === 'connect' ? createConnectTransport : createGrpcWebTransport
  const replicas = endpoints.map(endpoint => {
    if (!/^https?:\/\/./.test(endpoint)) throw new TypeError(`the endpoint "${endpoint}" is no http or https URL`)
    return { endpoint, transport: create({ baseUrl: endpoint, useBinaryFormat: true, fetch: abortable }) }
  })
  return new Client(new Cluster(replicas, false, options))
}
