// The devnet that TestConsoleAndExamples in cmd/holdfast/devnet runs for these tests.
import type { DescService } from '@bufbuild/protobuf'
import type { TransitionInit } from '@holdfast-rollup/client'
import { Consistency, Head, SequencerService, StateService, VerifyService } from '@holdfast-rollup/client'
import { connect } from '@holdfast-rollup/client/browser'
import { test as base, expect } from '@playwright/test'

interface Devnet { http: string[], rpc: string[], l1: string, contract: string, control: string, opening: string }

if (!process.env.DEVNET) throw new Error('these tests need a devnet: run `make test-web`')
export const devnet = JSON.parse(process.env.DEVNET) as Devnet

/** The HTTP address of a replica. */
export const site = (id = 'node1') => `http://${devnet.http[Number(id.slice(-1)) - 1] ?? ''}`

/** The link of the devnet's opening that leads to the check of a balance. */
export const checkLink = /^check a balance +(\S+)/m.exec(devnet.opening)?.[1] ?? ''

const client = connect({ endpoints: devnet.http.map(host => `http://${host}`), timeoutMs: 180_000 })

/** A service of any replica that answers. */
export const service = <S extends DescService>(of: S) => client.service(of)

/** Submits a transition, which must be accepted. */
export async function submit(kind: TransitionInit['kind']) {
  const { receipt } = await service(SequencerService).submitOnce({ key: crypto.randomUUID(), transition: { kind } })
  expect(receipt?.code, receipt?.codeName).toBe(0)
}

export async function cause(fault: string) {
  const response = await fetch(`${devnet.control}/${fault}`, { method: 'POST' })
  expect(response.ok, await response.text()).toBe(true)
}

export const heads = async () => (await service(VerifyService).layers({})).heads

/** Waits until the flow's setup is final. */
export async function settled() {
  const request = { account: 1n, read: { consistency: Consistency.ANCHORED, head: Head.FINALIZED } }
  await expect(async () => {
    expect((await service(StateService).listBalances(request)).balances).not.toEqual([])
  }).toPass()
}

/** A test that fails if its page throws, breaks its security policy, or asks anybody but the devnet. */
export const test = base.extend({
  page: async ({ page }, use) => {
    const faults: string[] = [], known = [...devnet.http.map(host => `http://${host}`), devnet.l1, devnet.control]
    page.on('pageerror', error => faults.push(error.message))
    page.on('console', message => message.text().includes('Content Security Policy') && faults.push(message.text()))
    page.on('request', request => known.includes(new URL(request.url()).origin) || faults.push(request.url()))
    await use(page)
    expect(faults).toEqual([])
  },
})
