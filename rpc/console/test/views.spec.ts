import type { Locator, Page } from '@playwright/test'
import { expect } from '@playwright/test'
import { within } from '../src/latency'
import { checkLink, heads, settled, site, test } from './devnet'

test.beforeAll(settled)

async function changes(part: Locator) {
  const before = await part.textContent()
  await expect.poll(() => part.textContent()).not.toBe(before)
}

/** Each opens a view, and waits until all its parts have their data. */
const views: Record<string, (page: Page) => Promise<void>> = {
  overview: async page => {
    await page.goto(site())
    await expect(page.locator('.stage h2')).toHaveText(['Local', 'DA', 'zkVM', 'Core', 'L1', 'Final'])
    await expect(page.locator('.replicas')).toContainText('One may fail')
    await expect(page.locator('.verdicts')).toContainText('Yes, as far as each has come')
    await expect(page.locator('[data-event]').first()).toBeVisible()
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
    await expect(page.locator('.steps li')).toHaveCount(4)
  },
  batch: async page => {
    await expect(async () => { // replicas soon release a final batch
      await page.goto('about:blank')
      await page.goto(`${site()}/#/batch/${(await heads()).committed}`)
      await expect(page.locator('.batch')).toContainText(/Commit on L10x[0-9a-f]{64}, in block/, { timeout: 10_000 })
    }).toPass()
  },
}

/**
 * Runs in the page: names the elements that the browser has seen move since the page was loaded. A number may grow within
 * its cell, and alerts, events and candles may move within their panel.
 */
function shifted(): string[] {
  const observer = new PerformanceObserver(() => undefined)
  observer.observe({ type: 'layout-shift', buffered: true })
  const shifts = observer.takeRecords() as unknown as { sources: { node: Node | null }[] }[]
  return shifts.flatMap(shift => shift.sources)
    .flatMap(({ node }) => node instanceof Element && !node.closest('.attention ul, .events ol, .chart > *, .more, polyline') ? [`${node.nodeName} ${node.textContent}`] : [])
}

for (const [size, width, height] of [['phone', 375, 812], ['tablet', 820, 1180], ['wide', 1280, 860]] as const) {
  test(`each view on a ${size} screen, light and dark, without a layout shift`, async ({ page }) => {
    await page.setViewportSize({ width, height })
    for (const [name, open] of Object.entries(views)) {
      await page.goto('about:blank')
      await open(page)
      expect.soft(await page.evaluate(shifted), name).toEqual([])
      const tooWide = await page.locator('html, .panel, .figures > div').evaluateAll(all => all.filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent))
      expect.soft(tooWide, name).toEqual([])
      for (const [colorScheme, ground] of [['light', 'rgb(243, 245, 242)'], ['dark', 'rgb(14, 21, 20)']] as const) {
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
        await expect(page.locator('html')).toHaveCSS('background-color', ground)
        await page.screenshot({ path: `../bin/web/screenshots/${name}-${size}-${colorScheme}.png`, fullPage: true })
      }
      await page.emulateMedia({ reducedMotion: null })
    }
  })
}

test('a layout shift would be noticed', async ({ page }) => {
  await page.goto(site())
  await expect.poll(async () => {
    await page.locator('header').evaluate(header => { header.style.height = header.style.height ? '' : '200px' })
    return page.evaluate(shifted)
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
  await press('link', 'Market 2')
  await expect(page.locator('.rules')).toContainText('asset 3')
  await press('button', '1 min')
  await expect(page.getByRole('img', { name: /^Newest candle, .*:00: open/ })).toBeVisible()
  await press('link', 'Overview')
  await reach(page.locator('.square'))
})

test('a view of something that the replica does not have says so', async ({ page }) => {
  for (const [path, text] of [['markets/99', 'No market 99'], ['account/99999', 'No account 99999'], ['batch/99999', 'No batch 99999'], ['batch/1', 'Batch 1 is final']] as const) {
    await page.goto(`${site()}/#/${path}`)
    await expect(page.locator('main')).toContainText(text)
  }
})

test('latency is that of the time between two looks at one leader', () => {
  const look = (leader: string, fast: number, slow: number, count: number) =>
    ({ leader, count: String(count), buckets: [{ withinUs: 500, count: String(fast) }, { withinUs: 1e6, count: String(slow) }] })
  const before = look('a', 1000, 1000, 1000)
  expect([0.4, 0.5, 0.99].map(share => within(share, before, look('a', 1040, 1098, 1100)))).toEqual(['≤ 0.5 ms', '≤ 1 s', '> 1 s'])
  expect([before, look('a', 1, 1, 1), look('b', 2000, 2000, 2000)].map(now => within(0.5, before, now))).toEqual(['–', '–', '–'])
})
