// The entry for Node. It calls the replicas' gRPC addresses.
import { createGrpcTransport, Http2SessionManager } from '@connectrpc/connect-node'
import { Client } from './client.js'
import type { ClientOptions, Replica } from './cluster.js'
import { Cluster } from './cluster.js'
import { readContext } from './context.js'
import { learnMembers } from './members.js'
import type { Dialer } from './tls.js'
import { dialer } from './tls.js'

export interface NodeOptions extends ClientOptions {
  /**
   * Addresses of replicas as `host:port`, or as `https://host` for a proxy with a public certificate. The default is
   * HOLDFAST_ENDPOINTS, or else a devnet's.
   */
  endpoints?: string[] | undefined
  /**
   * For TLS: a directory with tls.crt, tls.key and ca.crt, which is read again for each connection, or the same in PEM.
   * The default is HOLDFAST_CREDENTIALS.
   */
  credentials?: string | { ca: string, cert?: string, key?: string } | undefined
  /**
   * A context file, or the directory that has context.yaml. Its endpoints and credentials replace the defaults of those
   * two options.
   */
  context?: string | undefined
  /**
   * Adds the cluster's other members to the endpoints, so that one address is enough. The client turns to them when the
   * last endpoint has failed, and returns within seconds once an endpoint is ready again. It uses only those that it
   * has reached at their advertised addresses, so the endpoints may be proxies. It learns until it is closed.
   */
  learnMembers?: boolean | undefined
}

const devnet = '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103'

/** Pings end a stream whose replica has gone silent. A replica disconnects clients that ping more than every 5 s. */
const pings = { pingIntervalMs: 6000, pingTimeoutMs: 4000 }

/** The variable's value, unless it is empty. */
const variable = (name: string) => process.env[name] === '' ? undefined : process.env[name]

function fromEnvironment() {
  const endpoints = (variable('HOLDFAST_ENDPOINTS') ?? devnet).split(',').map(at => at.trim())
  return { endpoints, credentials: variable('HOLDFAST_CREDENTIALS') }
}

export function connect(options: NodeOptions = {}): Client {
  const defaults = options.context === undefined ? fromEnvironment() : readContext(options.context)
  const endpoints = options.endpoints ?? defaults.endpoints, credentials = options.credentials ?? defaults.credentials
  const dial = credentials === undefined ? undefined : dialer(credentials)
  const cluster = new Cluster(endpoints.map(endpoint => replica(endpoint, dial)), true, options)
  if (options.learnMembers) void learnMembers(cluster, address => replica(address, dial))
  return new Client(cluster)
}

function replica(endpoint: string, dial: Dialer | undefined): Replica {
  const baseUrl = /^[^/]+:\d+$/.test(endpoint) ? `${dial ? 'https' : 'http'}://${endpoint}` : endpoint
  if (!/^https?:\/\//.test(baseUrl) || !URL.canParse(baseUrl)) {
    throw new TypeError(`the endpoint "${endpoint}" is neither host:port nor an http or https URL`)
  }
  if (dial && !baseUrl.startsWith('https:')) throw new TypeError(`the endpoint ${endpoint} cannot use the credentials`)
  const sessionManager = new Http2SessionManager(baseUrl, pings, dial && { createConnection: dial })
  const transport = createGrpcTransport({ baseUrl, sessionManager })
  return { endpoint, transport, close: () => { sessionManager.abort() } }
}
