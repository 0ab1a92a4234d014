// What every view shows in place of its headline once the replica that served the page no longer answers.
import type { Member, StatusResponse } from '@holdfast-rollup/client'
import { Fit } from './fit'
import { clock, listed } from './format'
import type { Heard } from './poll'
import { usePoll } from './poll'

const probeTimeoutMs = 3000

/** More links would make the notice higher than the headline, and move the page. */
const mostLinks = 2

const hostOf = (address: string) => address.replace(/:\d+$/, '')
const isLoopback = (host: string) => /^(localhost|127\.[\d.]+|\[::1\])$/.test(host)

/**
 * Where a member's console may be. The member reports only the address that it is bound to, which may be all addresses
 * of its host, or one that its certificate does not name. So the host of its API is a candidate too.
 */
function origins({ httpAddress, rpcAddress }: Member): string[] {
  if (!httpAddress) return []
  const bound = hostOf(httpAddress), port = httpAddress.slice(bound.length)
  return [...new Set([bound, hostOf(rpcAddress)])]
    .filter(host => !['', '0.0.0.0', '[::]'].includes(host) && (!isLoopback(host) || isLoopback(location.hostname)))
    .map(host => `${location.protocol}//${host}${port}`)
}

/** The first origin of a member that answers. A page cannot read another origin's answer, only see that one came. */
async function reach(member: Member, signal: AbortSignal): Promise<{ id: string, origin: string }[]> {
  const options: RequestInit = {
    mode: 'no-cors', cache: 'no-store', credentials: 'include',
    signal: AbortSignal.any([signal, AbortSignal.timeout(probeTimeoutMs)]),
  }
  const tries = origins(member).map(async origin => {
    await fetch(`${origin}/healthz`, options)
    return [{ id: member.id, origin }]
  })
  return Promise.any(tries).catch(() => [])
}

export function Gone({ status, members }: { status: Heard<StatusResponse>, members: Member[] }) {
  const others = members.filter(m => m.id !== status.value?.id && !origins(m).includes(location.origin))
  const ids = others.map(m => m.id)
  const { value: live } = usePoll(ids.join(), 2000, async ({ signal }) =>
    (await Promise.all(others.map(m => reach(m, signal)))).flat().slice(0, mostLinks))
  const text = `${status.value?.id ?? 'The replica'}, which serves this page, does not answer.`
    + (status.atMs ? ` Everything below is as it was at ${clock(status.atMs)}.` : '')
    + (others.length && live?.length === 0 ? ` This browser cannot reach ${listed(ids)} either.` : '')
  return (
    <div class="summary broken gone" role="alert">
      <p><Fit key={live?.length} text={text} /></p>
      <div class="others">
        {live?.map(({ id, origin }) => <a key={id} href={`${origin}/${location.hash}`}>Continue on {id}</a>)}
      </div>
    </div>
  )
}
