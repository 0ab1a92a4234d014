import type { ConsistencyResponse, LayersResponse, Solvency, StatusResponse as Status } from '@holdfast-rollup/client'
import { VerdictKind } from '@holdfast-rollup/client'
import { bytesToHex } from '@noble/hashes/utils.js'
import { duration, grouped } from './format'
import type { Mood } from './parts'
import { Command, Panel } from './parts'
import { usePoll } from './poll'
import { assetOf } from './units'

// A watcher has no replicas, no open batch and no traders. Its overview says whether L1 is right, and how users get their money.

export const isWatcher = (status?: Status) => status?.state === 'watcher'

/** What the watcher has found, in one sentence. */
export function watcherSummary(
  status: Status, layers: LayersResponse, consistency: ConsistencyResponse,
): [Mood, string] {
  const finding = (kind: VerdictKind) => consistency.verdicts.find(v => v.kind === kind)
  const wrong = finding(VerdictKind.DIVERGENT), missing = finding(VerdictKind.MISSING)
  const newest = grouped(layers.heads?.sealed ?? 0)
  if (wrong) return ['broken', `Batch ${grouped(wrong.batch)} on L1 is wrong: its data does not lead to its header.`]
  if (missing) return ['broken', `The data of batch ${grouped(missing.batch)} is missing. This watcher's state ends before it.`]
  if (finding(VerdictKind.UNKNOWN)) return ['warned', `L1 or its data cannot be read. This is the state at batch ${newest}.`]
  if (!status.ready) return ['unknown', `This watcher is catching up with L1, and is at batch ${newest}.`]
  if (!layers.heads?.sealed) return ['well', 'L1 has no batch yet.']
  return ['well', `This watcher has executed L1's batches up to ${newest}, and their roots are right.`]
}

/** The contract's address and terms, and the command with which a user begins. */
export function Contract({ status: { contract }, solvency }: { status: Status, solvency?: Solvency }) {
  const address = solvency ? `0x${bytesToHex(solvency.contract)}` : 'CONTRACT', chain = solvency?.chainId ?? 'ID'
  const exits = (contract?.version ?? 0) > 1
  return (
    <Panel title="Getting your money out" name="contract">
      <p class="lead">{!contract ? ' ' : contract.frozen ? 'The contract is frozen, and pays everybody.' : exits ? 'You can force an exit on L1.' : 'Only the operator can make withdrawals.'}</p>
      {solvency ? <p>The contract on chain {chain}: <code>{address}</code></p> : null}
      {contract ? (
        <p>
          Contract version {contract.version}. {contract.rollup ? 'All its data is on L1.' : 'Its data may be off chain.'}
          {exits && !contract.frozen ? ` An exit request has ${duration(contract.exitDelayMs)} at least; pending now: ${grouped(contract.pendingExits)}.` : ''}
        </p>
      ) : null}
      <Command text={`holdfast exit status ADDRESS --l1 URL --chain-id ${chain} --contract ${address}`} />
    </Panel>
  )
}

function Token({ id, token }: { id: number, token: Uint8Array }) {
  const { value: asset } = usePoll(`asset ${id}`, 30_000, () => assetOf(id)) // the rollup may not have it yet
  return (
    <li>
      {asset?.symbol ? `${asset.symbol}, asset ${id}` : `Asset ${id}`}
      <code>{token.some(Boolean) ? `0x${bytesToHex(token)}` : 'ether'}</code>
    </li>
  )
}

/** What the contract pays for each asset. A token chooses its own symbol, so only its address identifies it. */
export function Tokens({ solvency }: { solvency: Solvency }) {
  const listed = solvency.assets.filter(a => a.listed)
  return (
    <Panel title="Tokens on L1" name="tokens">
      <ul>{listed.map(a => <Token key={a.asset} id={a.asset} token={a.token} />)}</ul>
      {listed.length ? null : <p class="quiet">{solvency.l1Block ? 'The contract lists none.' : 'Unknown.'}</p>}
    </Panel>
  )
}
