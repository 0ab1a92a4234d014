// Each test loads its page once, before the fault.
import {
  AdminService, CoreService, FinalityService, HaltScope, MembersService, OrderType, reasonOf, Side, TimeInForce,
  UnknownOutcome, VerifyService,
} from '@holdfast-rollup/client'
import type { Page } from '@playwright/test'
import { expect } from '@playwright/test'
import { cause, service, settled, site, submit, test } from './devnet'
import { cutOff } from './layout'

test.beforeAll(settled)

const head = async (page: Page, stage: string) => Number((await page.locator(`[data-head=${stage}]`).innerText()).replace(/\D/g, ''))

async function advances(page: Page, stage: string) {
  const before = await head(page, stage)
  await expect.poll(() => head(page, stage)).toBeGreaterThan(before)
}

/** Takes a phone's and a laptop's picture. Nothing in them may be cut off. */
async function fits(page: Page, name: string) {
  await page.emulateMedia({ reducedMotion: 'reduce' })
  for (const [size, width] of [['phone', 375], ['wide', 1280]] as const) {
    await page.setViewportSize({ width, height: 860 })
    await page.screenshot({ path: `../bin/web/screenshots/${name}-${size}.png`, fullPage: true })
    expect.soft(await cutOff(page), name).toEqual([])
  }
}

/** Takes the pictures of a view of the console, which must show none of the replica's raw texts. */
async function picture(page: Page, name: string) {
  await fits(page, name)
  const raw = /[a-z]_[a-z\d]|\w: \S.*: \S.*: |\b1 transitions/ // an internal name, a chain of errors, a wrong plural
  const text = (await page.locator('body').innerText()).replace(/ --cause \w+ --reason /g, ' ') // part of a command
  expect.soft(text, name).not.toMatch(raw)
}

/** Waits for an event. On a busy machine further elections may have pushed it off the first page. */
async function happened(page: Page, text: string | RegExp, timeout = 180_000) {
  await expect.poll(() => page.locator('.events').evaluate((events: HTMLElement) => {
    events.querySelector('button')?.click()
    return events.innerText
  }), { timeout }).toMatch(text)
}

/** Runs in the page: how many of the view's elements are painted in a green. */
function green(): number {
  const elements = [...document.querySelectorAll('main *')]
  return elements.map(e => getComputedStyle(e)).flatMap(s => [s.backgroundColor, s.borderLeftColor, s.color])
    .map(color => /^rgb\((\d+), (\d+)/.exec(color)).filter(rgb => Number(rgb?.[2]) > Number(rgb?.[1]) + 40).length
}

test('a failover, watched live', async ({ page, context }) => {
  let leader = ''
  await expect.poll(async () => leader = (await service(MembersService).listMembers({})).leader).not.toBe('')
  const watching = leader === 'node1' ? 'node2' : 'node1'
  const [own, book] = [await context.newPage(), await context.newPage()]
  await book.goto(`${site(leader)}/#/markets/1`)
  await expect(book.locator('.spread')).toHaveText(/Spread/)
  await expect(book.locator('.summary')).toContainText('Trading runs') // so it knows the members
  for (const [tab, id] of [[own, leader], [page, watching]] as const) {
    await tab.goto(site(id))
    await expect(tab.locator('.replicas')).toContainText('One may fail')
  }
  await expect.poll(() => own.evaluate(green)).toBeGreaterThan(0)

  await cause(`kill/${leader}`)
  await expect(page.locator(`.leader:not([data-member=${leader}])`)).toContainText('leads')
  await expect(page.locator('.replicas')).toContainText('If one more fails, writes stop.')
  await expect(page.locator('.summary p')).toHaveText('Trading runs on 2 of 3 replicas.')
  await happened(page, new RegExp(`node\\d took over as leader from ${leader}\\.`))
  await happened(page, `${watching} lost contact with ${leader}.`)
  const down = page.locator('[data-alert=HoldfastReplicaDown]')
  await expect(down).toContainText(new RegExp(`^${leader} does not answer.*members replace ${leader}`))
  await advances(page, 'Local')
  await picture(page, 'failover')
  const [runbook] = await Promise.all([page.waitForEvent('popup'), down.getByRole('link', { name: 'Runbook' }).click()])
  await expect(runbook.getByRole('heading', { level: 1 })).toHaveText(/^HoldfastReplicaDown\b/)
  await fits(runbook, 'runbook') // a runbook may name metrics and keys
  await runbook.close()

  await expect(own.getByRole('alert')).toContainText(`${leader}, which serves this page, does not answer.`)
  await expect(own.getByRole('link', { name: /^Continue on/ })).toHaveCount(2)
  await expect.poll(() => own.evaluate(green)).toBe(0)
  await picture(own, 'gone')
  const onward = `Continue on ${watching}`
  await expect(book.getByRole('link', { name: onward })).toHaveAttribute('href', `${site(watching)}/#/markets/1`)
  await own.getByRole('link', { name: onward }).click()
  await expect(own).toHaveURL(`${site(watching)}/`)
  await happened(own, `lost contact with ${leader}.`)
  await own.close()

  await cause(`start/${leader}`)
  await expect(page.locator('.replicas')).toContainText('One may fail')
  await happened(page, new RegExp(`${leader} is back after \\d+\\s(s|min)\\.`))
  await expect(book.locator('.gone, .trouble')).toHaveCount(0)
  await expect(book.locator('.book')).not.toHaveText(await book.locator('.book').textContent() ?? '')
})

/** Opens an account that the flow does not touch. It buys once, and leaves six bids far below the market. */
async function newTrader() {
  const account = 900_001n, address = new Uint8Array(20).fill(0xab)
  await submit({ case: 'openAccount', value: { account, address } })
  await submit({ case: 'transfer', value: { fromAccount: 7n, toAccount: account, asset: 1, amount: 1000_000_000n } })
  const bid = { account, market: 1, side: Side.BID, type: OrderType.LIMIT, size: 1_000_000n }
  await submit({ case: 'place', value: { ...bid, timeInForce: TimeInForce.IOC, price: 50_000_000_000n } })
  for (let dollars = 1n; dollars <= 6n; dollars++) {
    await submit({ case: 'place', value: { ...bid, timeInForce: TimeInForce.GTC, price: dollars * 1_000_000n } })
  }
  return { account, address }
}

test('an L1 outage and a reorganization, watched live, and a withdrawal that waits', async ({ page, context }) => {
  const trader = await newTrader(), account = await context.newPage()
  await account.goto(`${site()}/#/account/${trader.account}`)
  await expect(account.locator('.orders li')).toHaveCount(5)
  await account.getByRole('button', { name: 'Next page of orders' }).click()
  await expect(account.locator('.orders li')).toHaveText([/^Buy 0\.01\sETH at 6\.00\sUSDCETH-USDC · order \d+$/])
  await account.getByRole('button', { name: 'Previous page of orders' }).click()
  await expect(account.locator('.trades li').first())
    .toHaveText(/^Bought 0\.0\d+\sETH at .* taker · fee 0\.\d+\sUSDC$/)

  await page.goto(site())
  await expect(page.locator('.summary.well')).toBeVisible()
  await cause('l1/down')
  for (const amount of [12_500_000n, 3_000_000n]) {
    await submit({ case: 'withdraw', value: { ...trader, asset: 1, amount } })
  }
  const withdrawals = account.locator('.withdrawals li')
  await expect(withdrawals).toHaveText([/^3\sUSDC, waits for L1/, /^12\.5\sUSDC, waits for L1/])
  await expect(page.locator('.summary p')).toHaveText('Trading runs, but L1 cannot be read. Batches wait for it.')
  await expect(page.locator('[data-alert=HoldfastLayerUnreadable] h3')).toHaveText('L1 cannot be read')
  await happened(page, 'L1 stopped answering.')
  await advances(page, 'Local')
  const waiting = await head(page, 'Local')
  expect(await head(page, 'L1')).toBeLessThan(waiting)
  await picture(page, 'outage')

  await cause('l1/up')
  await expect.poll(() => head(page, 'Final')).toBeGreaterThanOrEqual(waiting)
  await expect(page.locator('.summary.well')).toBeVisible()
  await happened(page, /L1 answers again after \d+\s(s|min)\./)
  await expect(withdrawals).toHaveText([/ready to claim/, /ready to claim/])
  await picture(account, 'trader')
  await account.close()
  await expect(async () => { // the leader notices only a reorganization of blocks that it has read
    await cause('l1/reorg')
    await happened(page, /A reorganization of L1 replaced \d+ blocks?\./, 8000)
  }).toPass()
})

/** Repeats an operator's call while its outcome is unknown, as it is if the leader changes meanwhile. */
const done = (call: () => Promise<unknown>): Promise<unknown> =>
  call().catch((error: unknown) => {
    if (error instanceof UnknownOutcome) return done(call)
    throw error
  })

test('a halt shows its exit, and its reason stays text', async ({ page }) => {
  const halt = { scope: HaltScope.ANCHORING, reason: '<i>a `drill`</i>\u202e' }, shown = '<i>a `drill`</i>\\u202e'
  const alert = page.locator('[data-alert=HoldfastAnchoringHalted]')
  await page.goto(site())
  await done(() => service(AdminService).halt(halt))
  await expect(page.locator('.summary')).toContainText('nothing is sent to L1')
  await expect(alert).toContainText(`An operator gave the reason “${shown}”.`)
  await expect(alert.locator('code:visible')).toHaveText([/^holdfast cluster resume --scope anchoring/])
  const who = `An operator at 127.0.0.1 gave the reason “${shown}”.`
  await happened(page, `Anchoring on L1 was halted. ${who}`)
  expect(await page.locator('body').textContent()).not.toContain('\u202e')
  await picture(page, 'halt')
  await done(() => service(AdminService).resume(halt))
  await expect(alert).toHaveCount(0)
  await happened(page, `Anchoring on L1 resumed. ${who}`)
})

/** States wrong checksums for the newest batch. Replicas soon release a final batch, so a slow test takes the next. */
async function attestWrongly(): Promise<unknown> {
  const { heads, cores } = await service(VerifyService).layers({})
  const subject = { case: 'batch', value: heads?.sealed ?? 0n } as const
  const headerHash = (await service(FinalityService).finality({ subject })).finality?.headerHash
  if (headerHash?.length === 0) return attestWrongly()
  return service(CoreService).attest({ core: cores?.counted, headerHash, checksums: { orders: 1n } })
    .catch((error: unknown) => {
      if (reasonOf(error) === 'NOT_FOUND') return attestWrongly()
      throw error
    })
}

test('a trading core that differs stops the picture before L1', async ({ page }) => {
  await page.goto(site())
  await advances(page, 'Core')
  await done(attestWrongly)
  await expect(page.locator('.stage.disputed')).toContainText('The trading core states other checksums.')
  await expect(page.locator('[data-alert=HoldfastDivergence]')).toContainText('The replicas and the trading core')
  await picture(page, 'core')

  // The order flow has withdrawals, so the resume may show a payout first, and that may change before the next call.
  const resume = async (consent: string): Promise<void> => {
    const request = { scope: HaltScope.ANCHORING, cause: 'core_dispute', reason: 'a drill', consent }
    const { resumed, payout } = await service(AdminService).resume(request)
    if (!resumed && payout) await resume(payout.consent)
  }
  await done(() => resume(''))
  await expect(page.locator('.stage.disputed')).toHaveCount(0)
  await advances(page, 'Core')
})
