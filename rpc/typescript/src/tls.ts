// TLS as package cluster/mtls does it: a replica's certificate names its identity, and need not name its host.
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import type { ConnectionOptions, PeerCertificate, TLSSocket } from 'node:tls'
import { connect, createSecureContext } from 'node:tls'
import { messageOf } from './errors.js'

interface Credentials { ca: string, cert?: string, key?: string }

const handshakeMs = 10_000

export type Dialer = (authority: URL) => TLSSocket

/** The one URI among a certificate's alternative names that is holdfast://CLUSTER/KIND/NAME. */
function identity(names = ''): { cluster: string, kind: string } | undefined {
  const found = names.split(', ').filter(name => name.startsWith('URI:holdfast://'))
  const [, cluster, kind] = /^URI:holdfast:\/\/([^/]+)\/([^/]+)\/[^/]+$/.exec(found[0] ?? '') ?? []
  return found.length === 1 && cluster && kind ? { cluster, kind } : undefined
}

function parse({ ca, cert, key }: Credentials): ConnectionOptions {
  if (!ca.includes('-----BEGIN CERTIFICATE-----')) throw new Error('the authority (ca) has no certificate in PEM')
  if (!cert !== !key) throw new Error('a certificate and its key must be given together')
  const secureContext = createSecureContext({ ca, cert, key })
  if (!cert) return { secureContext } // not for a replica, which wants one, but for a proxy: the host's name is checked
  const own = identity(new X509Certificate(cert).subjectAltName)
  if (!own) throw new Error('the certificate has no identity of the form holdfast://CLUSTER/client/NAME')
  // Node calls this only after it has verified the chain. The same authority also signs the certificates of clients.
  const checkServerIdentity = (_host: string, { subjectaltname: names }: PeerCertificate) => {
    const peer = identity(names)
    if (peer?.kind === 'node' && peer.cluster === own.cluster) return undefined
    const error = new Error(`the certificate is of ${names ?? 'nobody'}, not of a replica of cluster ${own.cluster}`)
    return Object.assign(error, { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
  }
  return { secureContext, checkServerIdentity }
}

function load(credentials: string | Credentials): ConnectionOptions {
  try {
    if (typeof credentials !== 'string') return parse(credentials)
    const read = (name: string) => readFileSync(join(credentials, name), 'utf8')
    return parse({ ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') })
  } catch (cause) {
    const where = typeof credentials === 'string' ? ` in ${credentials}` : ''
    throw new Error(`read the credentials${where}: ${messageOf(cause)}`, { cause })
  }
}

/** Throws if the credentials are unusable now. Later connections use renewed files. */
export function dialer(credentials: string | Credentials): Dialer {
  let options = load(credentials)
  return ({ hostname, port }) => {
    try {
      options = load(credentials)
    } catch {
      // The files do not fit together while they are being replaced, so the last good ones stay in use.
    }
    const host = hostname.replace(/^\[|\]$/g, ''), servername = isIP(host) ? undefined : host
    const socket = connect({ ...options, host, servername, port: Number(port) || 443, ALPNProtocols: ['h2'] })
    // All calls to a replica wait for one connection, so a handshake that hangs must end.
    const timer = setTimeout(() => socket.destroy(new Error('the TLS handshake timed out')), handshakeMs).unref()
    return socket.once('secureConnect', () => { clearTimeout(timer) })
  }
}
