import { expect } from '@playwright/test'
import { site, test } from './devnet'
import { screens } from './layout'

for (const [size, width, height] of screens) {
  test(`a search and a table of contents lead to a section on a ${size} screen`, async ({ page }) => {
    await page.setViewportSize({ width, height })
    await page.goto(`${site()}/manual/runbooks/HoldfastDiskFilling`) // it shares a runbook
    await expect(page).toHaveURL(/\/manual\/runbooks\/HoldfastDiskFull\.md$/)
    await page.getByRole('searchbox', { name: 'Search the manual' }).fill('addSize')
    await page.keyboard.press('Enter')
    await expect(page.locator('.hits mark').first()).toHaveText('addSize')
    await page.screenshot({ path: `../bin/web/screenshots/search-${size}.png` })
    await page.locator('.hits').getByRole('link', { name: /: Amends$/ }).click()
    await expect(page.getByRole('heading', { name: 'Amends' })).toBeInViewport()

    await page.getByRole('navigation', { name: 'Contents' }).getByRole('link', { name: 'Roles', exact: true }).click()
    await expect(page.getByRole('heading', { name: 'Roles', exact: true })).toBeInViewport()
    await page.evaluate(() => { scrollTo(0, 0) })
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width)
    await page.screenshot({ path: `../bin/web/screenshots/manual-${size}.png` })
  })
}
