import type { Page } from '@playwright/test'
import { expect } from '@playwright/test'
import { hex } from '../src/format'
import { call, checkLink, devnet, settled, site, test } from './devnet'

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
  const answer = page.waitForResponse('**/Prove')
  await check(page, /^L1 confirms it: after batch [\d\s]+ the account had [45]\s\d{3}\s\d{3}\.\d{6} of asset 1 free/)
  expect(asked.join()).toMatch(/eth_call.*finalized/)
  const { proof } = await (await answer).json() as { proof: { root: string } }
  await expect(page.locator('[data-root]')).toHaveText(hex(proof.root))
  await expect(page.locator('.steps td').last()).toHaveText(hex(proof.root))

  await page.getByLabel('Asset').fill('99')
  await check(page, /^Not checked: asset 99 does not exist/)
  await page.getByLabel('Contract').fill(`0x${'12'.repeat(20)}`)
  await check(page, /^Not checked: chain 1337 has no Holdfast contract/)
})

test('a changed proof or header is refuted', async ({ page }) => {
  interface Answer { header: string, proof: { encoding: string } }
  const flip = (text: string) => Buffer.from(Buffer.from(text, 'base64').map((byte, i, all) => i === all.length - 1 ? byte ^ 1 : byte)).toString('base64')
  await page.goto(checkLink)
  for (const [change, outcome] of [
    [(a: Answer) => ({ ...a, proof: { encoding: flip(a.proof.encoding) } }), /^Do not trust this replica: the proof leads to the root/],
    [(a: Answer) => ({ ...a, header: flip(a.header) }), /^Do not trust this replica: L1 holds another header/],
  ] as const) {
    await page.route('**/Prove', async route => route.fulfill({ json: change(await call<Answer>('VerifyService/Prove', route.request().postDataJSON() as object)) }), { times: 1 })
    await check(page, outcome)
    await expect(page.locator('.steps')).toHaveCount(0)
  }
})

test('an account is found by its L1 address', async ({ page }) => {
  const { account } = await call<{ account: { address: string } }>('StateService/GetAccount', { account: '7' })
  await page.goto(`${site()}/#/account/0x${hex(account.address)}`)
  await expect(page.getByRole('heading', { name: 'Account 7' })).toBeVisible()
})
