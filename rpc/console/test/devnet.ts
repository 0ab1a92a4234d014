// The devnet that TestConsoleAndExamples in cmd/holdfast/devnet runs for these tests.
import { test as base, expect } from '@playwright/test'
import type { Layers } from '../src/messages'

interface Devnet { http: string[], rpc: string[], l1: string, contract: string, control: string, opening: string }

if (!process.env.DEVNET) throw new Error('these tests need a devnet: run `make test-web`')
export const devnet = JSON.parse(process.env.DEVNET) as Devnet

/** The HTTP address of a replica. */
export const site = (id = 'node1') => `http://${devnet.http[Number(id.slice(-1)) - 1] ?? ''}`

/** The link of the devnet's opening that leads to the check of a balance. */
export const checkLink = /^check a balance +(\S+)/m.exec(devnet.opening)?.[1] ?? ''

/** Calls a method until a replica answers it. */
export async function call<T>(method: string, request: object = {}, id?: string): Promise<T> {
  let text = ''
  await expect(async () => {
    const response = await fetch(`${site(id)}/holdfast.v1.${method}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(request) })
    text = await response.text()
    expect(response.ok, text).toBe(true)
  }).toPass()
  return JSON.parse(text) as T
}

export async function cause(fault: string) {
  const response = await fetch(`${devnet.control}/${fault}`, { method: 'POST' })
  expect(response.ok, await response.text()).toBe(true)
}

export const heads = async (id?: string) => (await call<Layers>('VerifyService/Layers', {}, id)).heads

/** Waits until the flow's setup is final. */
export async function settled() {
  const request = { account: '1', read: { consistency: 'CONSISTENCY_ANCHORED', head: 'HEAD_FINALIZED' } }
  await expect.poll(async () => (await call<{ balances: unknown[] }>('StateService/ListBalances', request)).balances.length).toBeGreaterThan(0)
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
