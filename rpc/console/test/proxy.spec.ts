// .ci/test-proxy runs this against nginx, in front of a replica whose book does not change.
import { expect, test } from '@playwright/test'

const proxies: string[] = process.env.PROXIES?.split(' ') ?? []

test.skip(proxies.length === 0, 'needs nginx: run `.ci/test-full proxy`')
test.use({
  launchOptions: async ({ launchOptions }, use) => {
    await use({ ...launchOptions, args: [...launchOptions.args ?? [], '--host-resolver-rules=MAP book.example 127.0.0.1'] })
  },
})

test('the book is live under a sub-path, and shows no trouble when the proxy closes its idle stream', async ({ context }) => {
  await Promise.all(proxies.map(async proxy => {
    const page = await context.newPage()
    await page.goto(`${proxy}#/markets/1`)
    await expect(page.locator('.spread')).not.toHaveText('') // the stream's first message has come
    await page.evaluate(() => {
      new MutationObserver(() => {
        if (document.querySelector('.trouble')) sessionStorage.setItem('trouble', 'shown')
      }).observe(document.body, { childList: true, subtree: true })
    })
    await page.waitForResponse(response => response.url().endsWith('/WatchBook'), { timeout: 180_000 })
    expect(await page.evaluate(() => sessionStorage.getItem('trouble'))).toBeNull()
  }))
})
