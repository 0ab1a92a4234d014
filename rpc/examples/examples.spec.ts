import { expect } from '@playwright/test'
import { execFileSync, execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { devnet, settled, site, test } from '../console/test/devnet'

const outputs = {
  submit: /^order \d+ accepted\n/,
  stream: /^(\d+: order \d+ accepted\n){10}/,
  watch: /^(\d+: bid \w+, ask \w+, checksum agrees\n){10}/,
  balance: /^L1 confirms [45]\d{12} available and \d+ locked after batch [1-9]/,
}

const options = { encoding: 'utf8', timeout: 300_000, env: { ...process.env, HOLDFAST_ENDPOINTS: devnet.rpc.join() } } as const

for (const [name, output] of Object.entries(outputs)) {
  test.describe(name, () => {
    if (name === 'balance') test.beforeAll(settled)

    test('in a browser', async ({ page }) => {
      await page.goto(devnet.control)
      for (const [label, value] of Object.entries({ Replica: site(), L1: devnet.l1, Contract: devnet.contract })) await page.getByLabel(label).fill(value)
      for (const protocol of ['Connect', 'gRPC-Web']) {
        await page.getByLabel('Protocol').selectOption(protocol)
        await page.getByRole('button', { name }).click()
        await expect(page.locator('pre')).toContainText(/done|Error/)
        expect(await page.locator('pre').textContent()).toMatch(new RegExp(`${output.source}[^]*done`))
      }
    })
  })
}

// Node runs the same functions. .ci/typescript tests what differs there.
test('stream in Node', () => {
  expect(execFileSync('npm', ['run', '--silent', 'example', 'stream'], options)).toMatch(outputs.stream)
})

test('the curl lines of the manual and of the devnet place an order', () => {
  const manual = readFileSync('../deploy/manual/start/devnet.md', 'utf8')
  for (const text of [manual.replaceAll('http://127.0.0.1:7201', site()), devnet.opening]) {
    const line = /^curl --json .*/m.exec(text)?.[0] ?? 'false'
    expect(execSync(`${line} --silent --fail --retry 8 --retry-all-errors`, options)).toMatch(/"acceptedSequence": ?"[1-9]/)
  }
})

test('an EventSource of another origin follows a book', async ({ page }) => {
  await page.goto(devnet.control)
  const [first, second] = await page.evaluate(url => new Promise<{ id: string, data: string }[]>(resolve => {
    const events: { id: string, data: string }[] = []
    new EventSource(url).onmessage = (event: MessageEvent<string>) => {
      if (events.push({ id: event.lastEventId, data: event.data }) === 2) resolve(events)
    }
  }), `${site()}/v1/watch/book?market=1`)
  expect(first?.data).toContain('BOOK_UPDATE_SNAPSHOT')
  expect(JSON.parse(second?.data ?? '')).toMatchObject({ update: 'BOOK_UPDATE_CHANGE', mark: JSON.parse(second?.id ?? '') as object })
})
