// Each test loads its page once, before the fault.
import type { Page } from '@playwright/test'
import { expect } from '@playwright/test'
import type { Layers, Members } from '../src/messages'
import { call, cause, settled, site, test } from './devnet'

test.beforeAll(settled)

const head = async (page: Page, stage: string) => Number((await page.locator(`[data-head=${stage}]`).innerText()).replace(/\D/g, ''))

async function advances(page: Page, stage: string) {
  const before = await head(page, stage)
  await expect.poll(() => head(page, stage)).toBeGreaterThan(before)
}

const picture = (page: Page, name: string) => page.screenshot({ path: `../bin/web/screenshots/${name}.png`, fullPage: true })

test('a failover, watched live', async ({ page, context }) => {
  let leader = ''
  await expect.poll(async () => leader = (await call<Members>('MembersService/ListMembers')).leader).not.toBe('')
  const own = await context.newPage()
  await own.goto(`${site(leader)}/#/markets/1`)
  await expect(own.locator('.spread')).toHaveText(/Spread/)
  await page.goto(site(leader === 'node1' ? 'node2' : 'node1'))
  await expect(page.locator('.replicas')).toContainText('One may fail')

  await cause(`kill/${leader}`)
  await expect(page.locator(`.leader:not([data-member=${leader}])`)).toContainText('leads')
  await expect(page.locator('.replicas')).toContainText('If one more fails, writes stop.')
  await expect(page.locator('.attention')).toContainText(`holdfast cluster members replace ${leader}`)
  await expect(page.locator('.summary')).toHaveText('Trading runs on 2 of 3 replicas.')
  await expect(own.locator('.book')).toContainText('does not answer')
  await advances(page, 'Local')
  await picture(page, 'failover')

  await cause(`start/${leader}`)
  await expect(page.locator('.replicas')).toContainText('One may fail')
  await expect(own.locator('.trouble')).toHaveCount(0)
  await expect(own.locator('.book')).not.toHaveText(await own.locator('.book').textContent() ?? '')
})

test('an L1 outage and a reorganization, watched live', async ({ page }) => {
  await page.goto(site())
  await expect(page.locator('.summary.well')).toBeVisible()
  await cause('l1/down')
  await expect(page.locator('.summary')).toHaveText('Trading runs, but L1 cannot be read. Batches wait for it.')
  await expect(page.locator('[data-alert=HoldfastLayerUnreadable]').first()).toBeVisible()
  await advances(page, 'Local')
  const waiting = await head(page, 'Local')
  expect(await head(page, 'L1')).toBeLessThan(waiting)
  await picture(page, 'outage')

  await cause('l1/up')
  await expect.poll(() => head(page, 'Final')).toBeGreaterThanOrEqual(waiting)
  await expect(page.locator('.summary.well')).toBeVisible()
  await expect(async () => { // the leader notices only a reorganization of blocks that it has read
    await cause('l1/reorg')
    await expect(page.locator('[data-event=reorg]').first()).toBeVisible({ timeout: 8000 })
  }).toPass()
})

test('a halt shows its exit, and its reason stays text', async ({ page }) => {
  const halt = { scope: 'HALT_SCOPE_ANCHORING', reason: '<i>a drill</i>' }
  await page.goto(site())
  await call('AdminService/Halt', halt)
  await expect(page.locator('.summary')).toContainText('nothing is sent to L1')
  await expect(page.locator('[data-alert=HoldfastAnchoringHalted]')).toContainText(/<i>a drill<\/i>.*holdfast resume/)
  await call('AdminService/Resume', halt)
  await expect(page.locator('[data-alert=HoldfastAnchoringHalted]')).toHaveCount(0)
})

test('a trading core that differs stops the picture before L1', async ({ page }) => {
  await page.goto(site())
  await advances(page, 'Core')
  const { heads, cores } = await call<Layers>('VerifyService/Layers')
  const { finality } = await call<{ finality: { headerHash: string } }>('FinalityService/Finality', { batch: heads.sealed })
  await call('CoreService/Attest', { core: cores?.counted, headerHash: finality.headerHash, checksums: { orders: '1' } })
  await expect(page.locator('.stage.disputed')).toContainText('The trading core states other checksums.')
  await expect(page.locator('[data-alert=HoldfastDivergence]')).toContainText('local_core')
  await picture(page, 'core')

  await call('AdminService/Resume', { scope: 'HALT_SCOPE_ANCHORING', reason: 'a drill' })
  await expect(page.locator('.stage.disputed')).toHaveCount(0)
  await advances(page, 'Core')
})
