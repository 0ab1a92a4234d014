// The check of a cluster's version, against a fake of each release.
import { createRouterTransport } from '@connectrpc/connect'
import { expect, test } from '@playwright/test'
import { Client } from '../src/client'
import { Cluster } from '../src/cluster'
import type { Core } from '../src/core'
import { MembersService, OperationsService, StateService, UpgradeService } from '../src/gen'
import { Sequencer } from '../src/sequencer'

interface Versions { a: number, b: number, minimum: number, leader: string }

/** The client of the member "a" in a cluster of two, and the methods that this member is asked. */
function clientOf(now: Versions) {
  const calls: string[] = []
  const answer = <T>(method: string, response: T) => { calls.push(method); return response }
  const transport = createRouterTransport(router => {
    router.service(StateService, { listMarkets: () => answer('read', {}) })
    router.service(UpgradeService, {
      versions: () => answer('versions', { id: 'a', version: now.a, minimumVersion: now.minimum }),
    })
    router.service(MembersService, {
      listMembers: () => answer('members', {
        leader: now.leader,
        members: (['a', 'b'] as const).map(id => ({ id, version: now[id], leader: id === now.leader })),
      }),
    })
  })
  return { calls, client: new Client(new Cluster([{ endpoint: 'a', transport }], true, {})) }
}

for (const [versions, want] of [
  [{ a: 6, b: 5, minimum: 0, leader: 'b' }, 'versions read read'],
  [{ a: 5, b: 5, minimum: 5, leader: 'b' }, 'versions read read'],
  [{ a: 5, b: 4, minimum: 4, leader: 'a' }, 'versions members read read'],
  [{ a: 5, b: 0, minimum: 4, leader: '' }, 'versions members read versions members read'],
] as const) {
  test(`a supported leader is checked once: ${JSON.stringify(versions)}`, async () => {
    const { client, calls } = clientOf(versions)
    await client.service(StateService).listMarkets({})
    await client.service(StateService).listMarkets({})
    expect(calls.join(' ')).toBe(want)
  })
}

for (const [a, leader, old] of [[4, 'b', 'a'], [5, 'b', 'b'], [5, '', 'b']] as const) {
  test(`an old cluster is refused until it is upgraded: version ${a}, leader "${leader}"`, async () => {
    const now: Versions = { a, b: 4, minimum: 4, leader }, { client, calls } = clientOf(now)
    const newCore = () => ({}) as Core
    for (const call of [
      () => client.service(StateService).listMarkets({}), () => client.openSession('test'),
      () => client.watchFills().next(),
      () => client.service(OperationsService).verify({})[Symbol.asyncIterator]().next(),
      () => new Sequencer(client, { name: 'a', newCore }).serve(new AbortController().signal),
    ]) await expect(call()).rejects.toThrow(new RegExp(`"${old}" runs version 4.*release 0.5.0`))
    expect(calls).not.toContain('read')
    Object.assign(now, { a: 5, b: 5 })
    await client.service(StateService).listMarkets({})
  })
}
