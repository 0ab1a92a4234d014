// What may not happen to a view's layout, whatever the replica answers and whenever it does.
import type { Page } from '@playwright/test'

export const screens = [['phone', 375, 812], ['tablet', 820, 1180], ['wide', 1280, 860]] as const

interface Watched { shifted: () => Promise<string[]>, displaced: (width: number) => Promise<string[]> }

/**
 * Runs in the page, and finds the elements that move. Text may move within its element. So may the contents of a chart,
 * of the lists of alerts and events, and of the notice that the replica is gone. The events give way to alerts.
 */
function watch() {
  let free = '.chart svg *, .history svg *, :is(.attention, .events) > :not(h2), .gone > *'
  new MutationObserver((_, observer) => {
    if (!document.querySelector('.attention :is(li, .trouble)')) return
    free += ', .events'
    observer.disconnect()
  }).observe(document, { childList: true, subtree: true })
  const named = (nodes: unknown[]) => nodes.flatMap(e => e instanceof Element && e.isConnected && !e.closest(free)
    ? [`${e.nodeName} ${e.getAttribute('class') ?? ''}: ${e.textContent.slice(0, 80)}`] : [])
  const frame = () => new Promise(requestAnimationFrame)

  const seen: string[] = []
  const note = (shifts: unknown[]) =>
    seen.push(...named((shifts as { sources: { node: unknown }[] }[]).flatMap(s => s.sources).map(s => s.node)))
  const observer = new PerformanceObserver(list => note(list.getEntries()))
  observer.observe({ type: 'layout-shift' })
  const shifted = async () => {
    await frame().then(frame) // the last change is painted
    note(observer.takeRecords())
    return seen.splice(0)
  }

  const places = new Map<number, Map<Element, DOMRect>>()
  const displaced = async (width: number) => {
    do await frame(); while (innerWidth !== width)
    const all = [...document.querySelectorAll('body :not(.square)')].filter(e => e.checkVisibility())
    const before = places.get(width), now = new Map(all.map(e => [e, e.getBoundingClientRect()]))
    places.set(width, now)
    return named([...now].flatMap(([e, to]) => {
      const from = before?.get(e) ?? to
      return Math.hypot(to.x - from.x, to.y - from.y) > 1 ? [e] : []
    }))
  }
  Object.assign(window, { shifted, displaced } satisfies Watched)
}

/** Watches each document that the page loads from now on. */
export const watchLayout = (page: Page) => page.addInitScript(watch)

/** Names what the browser has seen move since the document was loaded. It sees each frame, but only the viewport. */
export const shifted = (page: Page) => page.evaluate(() => (window as unknown as Watched).shifted())

/** Sets the page's width, and names what stands elsewhere in the whole page than at the last call with that width. */
export async function displaced(page: Page, width: number): Promise<string[]> {
  await page.setViewportSize({ width, height: 400 })
  return page.evaluate(w => (window as unknown as Watched).displaced(w), width)
}

/** The text of each element that is too small for its content. */
export function cutOff(page: Page): Promise<(string | null)[]> {
  return page.evaluate(() => [...document.querySelectorAll('html, body :not(input, svg, svg *, .square)')].filter(e => {
    const hidden = getComputedStyle(e).overflowY !== 'visible' || e.matches('.panel, .figures > div')
    const tooWide = e.scrollWidth > e.clientWidth, tooHigh = e.scrollHeight > e.clientHeight + 1
    return e.tagName === 'HTML' ? tooWide : hidden && (tooWide || tooHigh)
  }).map(e => e.textContent))
}

/** The visible texts that lie under an error, or under the notice that the replica is gone. */
export function covered(page: Page): Promise<(string | null)[]> {
  return page.evaluate(() => [...document.querySelectorAll('.trouble, .gone')].flatMap(notice => {
    const a = notice.getBoundingClientRect()
    return [...document.querySelectorAll('body *')].filter(e => {
      const b = e.getBoundingClientRect(), text = [...e.childNodes].some(n => n instanceof Text && n.data.trim())
      const overlaps = a.left < b.right && b.left < a.right && a.top + 1 < b.bottom && b.top + 1 < a.bottom
      return text && overlaps && !notice.contains(e) && e.checkVisibility({ visibilityProperty: true })
    }).map(e => e.textContent)
  }))
}
