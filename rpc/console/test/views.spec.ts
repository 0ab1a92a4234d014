import { create } from '@bufbuild/protobuf'
import { StateService, SubmitLatencyResponseSchema } from '@holdfast-rollup/client'
import type { Locator, Page } from '@playwright/test'
import { expect } from '@playwright/test'
import { amount, counted } from '../src/format'
import { within } from '../src/latency'
import { checkLink, heads, service, settled, site, test } from './devnet'
import { cutOff, screens, shifted, watchLayout } from './layout'

test.beforeAll(settled)

async function changes(part: Locator) {
  const before = await part.textContent()
  await expect.poll(() => part.textContent()).not.toBe(before)
}

/** Runs in the page: for each stage, where its squares stand, from the oldest batch to the newest. */
function placesByStage(): number[][] {
  const squares = [...document.querySelectorAll<HTMLElement>('.square')]
  const value = (square: HTMLElement, name: string) => Number(square.style.getPropertyValue(name))
  const sorted = squares.sort((a, b) => Number(a.textContent) - Number(b.textContent))
  return [0, 1, 2, 3, 4, 5].map(stage =>
    sorted.filter(s => value(s, '--stage') === stage).map(s => 4 * value(s, '--row') + value(s, '--column')))
}

/** Each opens a view, and waits until all its parts have their data. */
const views: Record<string, (page: Page) => Promise<void>> = {
  overview: async page => {
    await page.goto(site())
    await expect(page.locator('.stage h2')).toHaveText(['Local', 'DA', 'zkVM', 'Core', 'L1', 'Final'])
    await expect(page.locator('.replicas')).toContainText('One may fail')
    await expect(page.locator('.verdicts')).toContainText('Yes, as far as each has come')
    await expect(page.locator('[data-event]').first()).toBeVisible()
    await expect(page.locator('.history polyline')).toHaveCount(2)
    await expect(page.locator('.square.s4').nth(1)).toBeVisible()
    const stages = await page.evaluate(placesByStage)
    for (const places of stages) expect(places, 'in the order of the batches').toEqual(places.map((_, i) => i))
    await expect(page.locator('[data-rate]')).toHaveText(/^[1-9]/)
    await expect(page.locator('[data-latency]')).toHaveText(/\d m?s$/)
  },
  markets: async page => {
    await page.goto(`${site()}/#/markets/1`)
    await expect(page.locator('.spread')).toHaveText(/Spread \d/)
    await expect(page.locator('.trades td').first()).toHaveText(/\d\.\d\d$/)
    await expect(page.getByRole('img', { name: /^Newest candle/ })).toBeVisible()
    await changes(page.locator('.book'))
  },
  account: async page => {
    await page.goto(checkLink)
    await page.getByRole('button', { name: 'Check in this browser' }).click()
    await expect(page.locator('.outcome')).toHaveClass(/well|warned|broken/)
    expect(await page.locator('.outcome').textContent()).toMatch(/^L1 confirms/)
    await expect(page.locator('.steps li')).toHaveCount(4)
    await expect(page.locator('.withdrawals')).toContainText(/Nothing was withdrawn|Withdrawal \d/)
  },
  batch: async page => {
    // The page follows a batch on its way. Replicas soon release a final one, so a slow page takes the next.
    await expect(async () => {
      await page.goto('about:blank')
      await page.goto(`${site()}/#/batch/${(await heads())?.sealed ?? 0}`)
      await expect(page.locator('.batch')).toContainText(/Commit on L1(0x\w+, in block|done)/)
      expect(await page.locator('.batch').textContent()).toMatch(/Commit on L10x[0-9a-f]{64}, in block/)
    }).toPass()
  },
}

for (const [size, width, height] of screens) {
  test(`each view on a ${size} screen, light and dark, without a layout shift`, async ({ page }) => {
    await page.setViewportSize({ width, height })
    await watchLayout(page)
    for (const [name, open] of Object.entries(views)) {
      await page.goto('about:blank')
      await open(page)
      expect.soft(await shifted(page), name).toEqual([])
      expect.soft(await cutOff(page), name).toEqual([])
      for (const [colorScheme, ground] of [['light', 'rgb(243, 245, 242)'], ['dark', 'rgb(14, 21, 20)']] as const) {
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
        await expect(page.locator('html')).toHaveCSS('background-color', ground)
        const path = `../bin/web/screenshots/${name}-${size}-${colorScheme}.png`
        if (colorScheme === 'light' || size === 'wide') await page.screenshot({ path, fullPage: true })
      }
      await page.emulateMedia({ reducedMotion: null })
    }
  })
}

test('a layout shift would be noticed', async ({ page }) => {
  await watchLayout(page)
  await page.goto(site())
  await expect.poll(async () => {
    await page.locator('header').evaluate(header => { header.style.height = header.style.height ? '' : '200px' })
    return shifted(page)
  }).not.toEqual([])
})

test('the keyboard alone leads through the views', async ({ page }) => {
  const reach = async (target: Locator) => {
    await target.first().waitFor()
    await expect(async () => {
      await page.keyboard.press('Tab')
      expect(await target.and(page.locator(':focus-visible')).count()).toBe(1)
    }).toPass({ intervals: [0] })
  }
  const press = async (role: 'link' | 'button', name: string) => {
    await reach(page.getByRole(role, { name, exact: true }))
    await expect(page.locator(':focus')).toHaveCSS('outline-style', 'solid')
    await page.keyboard.press('Enter')
  }
  await page.goto(checkLink)
  await press('button', 'Check in this browser')
  await expect(page.locator('.outcome')).toContainText('L1 confirms')
  await reach(page.getByLabel('Number or address'))
  await page.keyboard.type('2\n')
  await expect(page.getByRole('heading', { name: 'Account 2' })).toBeVisible()
  await press('link', 'Markets')
  await press('link', 'BTC-USDC')
  await expect(page.locator('.rules')).toContainText('TradedBTC')
  await press('button', '1 min')
  await expect(page.getByRole('img', { name: /^Newest candle, .*:00: open/ })).toBeVisible()
  await press('link', 'Overview')
  await reach(page.locator('.square[href]'))
})

test('a page that is shown and moved right after its first drawing follows', async ({ page }) => {
  await page.addInitScript(() => {
    let hidden = true
    Object.defineProperty(document, 'hidden', { get: () => hidden })
    new MutationObserver((_, observer) => {
      if (!document.querySelector('header')) return
      observer.disconnect()
      hidden = false
      document.dispatchEvent(new Event('visibilitychange'))
      history.replaceState(null, '', '#/markets/1')
      dispatchEvent(new Event('hashchange'))
    }).observe(document, { childList: true, subtree: true })
  })
  await page.goto(site())
  await expect(page.locator('.rules')).toContainText('TradedETH')
})

test('a view of something that the replica does not have says so', async ({ page }) => {
  for (const [view, name] of [['markets', 'market'], ['account', 'account'], ['batch', 'batch']]) {
    await page.goto(`${site()}/#/${view}/99999`)
    await expect(page.locator('.trouble')).toHaveText(new RegExp(`^There is no ${name} 99\\s?999\\.$`))
  }
})

test('a batch that the replica has released is read from the archive', async ({ page }) => {
  await expect(async () => { // the newest page has only the batches that the replica keeps
    const { batches } = await service(StateService).listBatches({ limit: 1000 })
    expect(batches.at(-1)?.number).toBeGreaterThan(1n)
  }).toPass()
  await page.goto(`${site()}/#/batch/1`)
  await expect(page.locator('.batch')).toContainText(/It is final on L1.*transitions?, from number 1 on/)
  const root = await page.locator('dt:text("Root after it") + dd').innerText()
  await page.getByRole('link', { name: 'Batch 2' }).click()
  await expect(page.locator('dt:text("Root before it") + dd')).toHaveText(root)
})

test('numbers keep all their digits, and nouns agree with them', () => {
  const amounts = [amount(0n, 6), amount(5n, 6), amount(1_500_000n, 6), amount(100n, 0), amount(1_500_000n, 6, 2)]
  expect(amounts).toEqual(['0', '0.000005', '1.5', '100', '1.50'])
  expect(amount(2n ** 64n - 1n, 18)).toBe('18.446744073709551615')
  expect([0, 1n, 2].map(n => counted(n, 'transition'))).toEqual(['0 transitions', '1 transition', '2 transitions'])
})

test('latency is that of the time between two looks at one leader', () => {
  const look = (leader: string, fast: number, slow: number, count: number) => create(SubmitLatencyResponseSchema, {
    leader, count: BigInt(count),
    buckets: [{ withinUs: 500, count: BigInt(fast) }, { withinUs: 1e6, count: BigInt(slow) }],
  })
  const before = look('a', 1000, 1000, 1000)
  expect([0.4, 0.5, 0.99].map(share => within(share, before, look('a', 1040, 1098, 1100)))).toEqual(['≤ 0.5 ms', '≤ 1 s', '> 1 s'])
  expect([before, look('a', 1, 1, 1), look('b', 2000, 2000, 2000)].map(now => within(0.5, before, now))).toEqual(['–', '–', '–'])
})
