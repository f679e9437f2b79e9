/** A real browser, for tests of the console's pages. */
import { chromium, type Browser } from 'playwright-core'
import { where } from './programs.ts'

/** Chromium with a new, empty profile. It sends only the requests of the pages. A suite that uses it is described with `['chromium']`. */
export const openBrowser = (...args: string[]): Promise<Browser> =>
  chromium.launch({
    executablePath: where('chromium'),
    args: ['--disable-background-networking', '--disable-quic', '--no-first-run', ...args],
  })
