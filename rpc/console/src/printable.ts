// Reasons and names come from users, and replicas quote them within their own sentences. A character such as U+202E
// would reverse the rest of such a sentence, which may be a command to run. So all text is escaped as it is rendered.
import { options } from 'preact'

const controls = /(?![\n\t])[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu

function printable<T>(child: T): T {
  if (Array.isArray(child)) return child.map(printable) as T
  if (typeof child !== 'string') return child
  return child.replace(controls, c => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`) as T
}

/** Makes every element that is created from now on show its control characters as \uXXXX. */
export function escapeAllText() {
  const next = options.vnode?.bind(options)
  options.vnode = vnode => {
    const props = vnode.props as { children?: unknown } | string // a text node has its text here
    if (typeof props === 'object' && props.children) props.children = printable(props.children)
    next?.(vnode)
  }
}
