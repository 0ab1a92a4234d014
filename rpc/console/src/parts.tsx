import type { ConnectError } from '@holdfast-rollup/client'
import { Code, reasonOf } from '@holdfast-rollup/client'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'

export type Mood = 'well' | 'warned' | 'broken' | 'unknown'

export function Panel({ title, name, children }: { title: string, name: string, children: ComponentChildren }) {
  return (
    <section class={`panel ${name}`} aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  )
}

/** A command that does what this page only shows. */
export function Command({ text }: { text: string }) {
  const [copied, setCopied] = useState(false)
  const copy = () => {
    void navigator.clipboard.writeText(text).then(() => {
      setCopied(true)
      setTimeout(() => { setCopied(false) }, 1500)
    })
  }
  return (
    <span class="command">
      <code tabIndex={0}>{text}</code>
      {/* browsers have a clipboard on loopback and with TLS alone */}
      {window.isSecureContext && <button type="button" onClick={copy}>{copied ? 'Copied' : 'Copy'}</button>}
    </span>
  )
}

/** Text in which commands stand between backquotes, as replicas write it. */
export function Prose({ text }: { text: string }) {
  return <>{text.split('`').map((part, i) => i % 2 ? <code key={i}>{part}</code> : part)}</>
}

/** The replica's own words, such as an error. They are for finding a cause, and stay folded until then. */
export function Details({ children }: { children: ComponentChildren }) {
  return <details class="raw"><summary>Details</summary><div>{children}</div></details>
}

export const denied = ({ code }: ConnectError) => code === Code.PermissionDenied || code === Code.Unauthenticated

/** A sentence for a failure that needs no details. */
function explained(error: ConnectError, what: string): string | undefined {
  if (denied(error)) return `This replica refuses to show ${what}: ${error.rawMessage}.`
  switch (reasonOf(error)) {
    case 'NOT_FOUND': case 'NOT_SEALED': return `There is no ${what}.`
    case 'STALE': return `This replica is not up to date, so it cannot show ${what}.`
    case 'NOT_LEADER': return `No leader answers, so this replica cannot show ${what}.`
    case 'L1_UNAVAILABLE': return `L1 does not answer, so this replica cannot show ${what}.`
    default: return undefined
  }
}

/** Says why a part of the page has nothing to show. */
export function Trouble({ error, what }: { error?: ConnectError, what: string }) {
  if (!error) return null
  const sentence = explained(error, what)
  return (
    <div class="trouble" role="status">
      {sentence ?? <>This replica cannot show {what} now.<Details>{error.rawMessage}</Details></>}
    </div>
  )
}
