// Live text must not move the page when it changes. So it gets a fixed number of lines, the style's `--lines`, and a
// smaller font where it needs more. Only a text that is too long even for the smallest font makes its box grow.
import { useLayoutEffect, useRef } from 'preact/hooks'

const smallestPx = 7

function shrink(box: Element | null) {
  const text = box?.firstElementChild
  if (!(text instanceof HTMLElement)) return
  text.removeAttribute('style')
  const { minHeight, fontSize } = getComputedStyle(text), room = parseFloat(minHeight) + 0.05 // layout rounds
  for (let px = parseFloat(fontSize); text.getBoundingClientRect().height > room && px > smallestPx;) {
    px = Math.max(smallestPx, 0.93 * px)
    text.style.fontSize = `${px}px`
  }
}

addEventListener('resize', () => { document.querySelectorAll('.fit').forEach(shrink) })

export function Fit({ text }: { text: string }) {
  const box = useRef<HTMLSpanElement>(null)
  useLayoutEffect(() => { shrink(box.current) }, [text])
  return <span class="fit" ref={box}><span>{text}</span></span>
}

export const Cell = ({ text }: { text: string }) => <td><Fit text={text} /></td>
