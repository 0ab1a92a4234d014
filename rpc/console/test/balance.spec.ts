import { fromBinary, toBinary } from '@bufbuild/protobuf'
import type { ProveResponse } from '@holdfast-rollup/client'
import { ProveResponseSchema, StateService } from '@holdfast-rollup/client'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { Page } from '@playwright/test'
import { expect } from '@playwright/test'
import { checkLink, devnet, service, settled, site, test } from './devnet'

test.beforeAll(settled)

async function check(page: Page, outcome: RegExp) {
  await page.getByRole('button', { name: 'Check in this browser' }).click()
  await expect(page.locator('.outcome')).toHaveText(outcome)
}

test('a balance is checked against L1, and the proof is shown', async ({ page }) => {
  const asked: string[] = []
  page.on('request', request => request.url().startsWith(devnet.l1) && asked.push(request.postData() ?? ''))
  await page.goto(checkLink)
  await expect(page.locator('.balances tbody tr')).toHaveCount(3)
  expect(asked, 'a link starts no check').toEqual([])
  const answer = page.waitForResponse(response => response.url().endsWith('/Prove') && response.ok())
  await check(page, /^L1 confirms it: after batch [\d\s]+ the account had [45]\s\d{3}\s\d{3}(\.\d+)?\sUSDC free/)
  expect(asked.join()).toMatch(/eth_call.*finalized/)
  const { proof } = fromBinary(ProveResponseSchema, await (await answer).body())
  const root = bytesToHex(proof?.root ?? new Uint8Array())
  await expect(page.locator('[data-root]')).toHaveText(root)
  await expect(page.locator('.steps td').last()).toHaveText(root)

  await page.getByLabel('Asset number').fill('99')
  await check(page, /^Not checked: asset 99 does not exist/)
  await page.getByLabel('Contract').fill(`0x${'12'.repeat(20)}`)
  await check(page, /^Not checked: chain 1337 has no Holdfast contract/)
})

test('a changed proof or header is refuted', async ({ page }) => {
  await page.goto(checkLink)
  for (const [part, outcome] of [
    [(a: ProveResponse) => a.proof?.encoding, /^Do not trust this replica: the proof leads to the root/],
    [(a: ProveResponse) => a.header, /^Do not trust this replica: L1 holds another header/],
  ] as const) {
    await page.route('**/Prove', async route => {
      const response = await route.fetch()
      if (!response.ok()) return route.fulfill({ response }) // as in an election; the page asks again
      const answer = fromBinary(ProveResponseSchema, await response.body()), bytes = part(answer)
      bytes?.set([(bytes.at(-1) ?? 0) ^ 1], bytes.length - 1)
      const body = Buffer.from(toBinary(ProveResponseSchema, answer))
      await route.fulfill({ contentType: 'application/proto', body })
    })
    await check(page, outcome)
    await expect(page.locator('.steps')).toHaveCount(0)
    await page.unroute('**/Prove')
  }
})

test('a check waits for a slow replica', async ({ page }) => {
  await page.clock.install()
  await page.goto(checkLink)
  await page.route('**/Prove', async route => {
    await page.clock.fastForward(20_000)
    await route.continue()
  }, { times: 1 })
  await check(page, /^L1 confirms it/)
})

test('an account is found by its L1 address', async ({ page }) => {
  const { account } = await service(StateService).getAccount({ account: 7n })
  await page.goto(`${site()}/#/account/0x${bytesToHex(account?.address ?? new Uint8Array())}`)
  await expect(page.getByRole('heading', { name: 'Account 7' })).toBeVisible()
})
