// Reads the context file that `holdfast init` and `holdfast devnet` write, by the rules of rpc/contextformat.
import { readFileSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { messageOf } from './errors.js'
import { checkKeys } from './shape.js'

/** The keys after the first two are for commands. */
const keys = ['endpoints', 'credentials', 'config', 'l1', 'chain-id', 'contract', 'beacon', 'altda', 'archive', 'key']

const maxBytes = 64 << 10

/** Editors on Windows save UTF-16 with a byte order mark. Anything else must be UTF-8. */
function decode(bytes: Buffer): string {
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    const line = new TextDecoder(encoding).decode(bytes).split('\n').findIndex(text => text.includes('\ufffd')) + 1
    throw new Error(`line ${line}: the file is not text in UTF-8: save it as UTF-8`)
  }
}

function parse(text: string): Record<string, unknown> {
  // Without pretty errors, which quote the source: a URL in it may have an access key.
  for (const document of parseAllDocuments(text.replace(/\r\n?/g, '\n'), { prettyErrors: false })) {
    if (document.errors[0]) throw document.errors[0]
    const values: unknown = document.toJS()
    if (values === null) continue
    if (typeof values !== 'object' || Array.isArray(values)) throw new Error('it must have keys with values')
    return values as Record<string, unknown>
  }
  return {}
}

/** `place` is the file, or the directory that has context.yaml. */
export function readContext(place: string): { endpoints: string[], credentials: string | undefined } {
  let path = resolve(place)
  try {
    if (statSync(path).isDirectory()) path = resolve(path, 'context.yaml')
    if (statSync(path).size > maxBytes) throw new Error(`it has more than ${maxBytes} bytes`)
    const values = parse(decode(readFileSync(path))), { endpoints } = values, credentials = values.credentials ?? ''
    checkKeys('it', values, keys)
    const isAddress = (at: unknown): at is string => typeof at === 'string' && /^\s*[^\s/]+:\d+\s*$/.test(at)
    if (!Array.isArray(endpoints) || !endpoints.length || !endpoints.every(isAddress)) {
      throw new Error('endpoints must list the RPC addresses of the replicas, as host:port')
    }
    if (typeof credentials !== 'string') throw new Error('credentials must be the path of a directory')
    return {
      endpoints: endpoints.map(at => at.trim()),
      credentials: credentials ? resolve(dirname(path), credentials) : undefined,
    }
  } catch (cause) {
    throw new Error(`context ${path}: ${messageOf(cause)}`, { cause })
  }
}
