import { defineConfig } from '@playwright/test'

// `make test-web` runs these tests, one after the other on one devnet. They wait for states that last, so the time limits
// only end a test that has failed.
export default defineConfig({
  outputDir: '../bin/web/failures',
  reporter: 'list',
  workers: 1,
  maxFailures: 1,
  timeout: 600_000,
  expect: { timeout: 180_000 },
  projects: ['typescript', 'examples', 'console'].map(name => ({ name, testDir: name })),
  use: {
    screenshot: 'only-on-failure',
    launchOptions: {
      executablePath: process.env.CHROMIUM,
      args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
    },
  },
})
