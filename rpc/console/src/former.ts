// Replicas store the texts of halts, so those quote commands by the names that they were released with.

/** The former names that package fsm quotes, with today's. cmd/holdfast/internal/former has them all. */
const names = Object.entries({
  'reconcile --to': 'recover reconcile --batch',
  reconcile: 'recover reconcile',
  resume: 'cluster resume',
  core: 'cluster core',
  asset: 'market asset',
})

const quoted = (command: string): RegExp => new RegExp(`(?<=[\`]holdfast )${command}(?=[ \`])`, 'g')

export function withCurrentNames(text: string): string {
  return names.reduce((t, [former, now]) => t.replace(quoted(former), now), text)
}
