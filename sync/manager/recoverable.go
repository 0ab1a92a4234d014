package manager

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Recoverable says whether a recovery would find all that it needs.
type Recoverable struct {
	Finalized, Committed uint64        // as L1 holds this history
	Start                string        // at which a recovery would begin; empty if there is none
	Damaged              []string      // checkpoints that it would have to skip, each with the cause
	Checked              uint64        // how many batches follow the start; each was fetched
	Missing              []uint64      // the first of those that no provider has
	Alone                []uint64      // those of the newest that only one provider has
	Unprovable           []uint64      // the first of the unclaimed withdrawals whose batches the archive lacks
	FromL1               string        // what a rebuild without the archive needs, in words; empty without an L1
	Expected             time.Duration // of the recovery, without its take-over
	Reconciliation       *cursor.Reconciliation
}

const (
	// aloneWindow is for how many of the newest batches RecoverStatus asks every provider.
	aloneWindow = 64
	// maxMissing bounds the list of missing batches.
	maxMissing = 1000
)

// RecoverStatus reads what a recovery of the newest batch on L1 would read: an intact checkpoint in the archive or on
// L1, and every batch after it. Without an L1 it does so for the newest published batch. It also looks for the batch of
// every unclaimed withdrawal.
func (m *Manager) RecoverStatus(ctx context.Context, progress Progress) (Recoverable, error) {
	cur := m.parts.Machine.Cursor()
	heads := cur.ValidHeads()
	out := Recoverable{Finalized: heads.Finalized, Committed: heads.Committed}
	if r, ok := cur.Reconciliation(); ok {
		out.Reconciliation = &r
	}
	probe, err := m.newProbe(ctx, cur)
	if err != nil {
		return out, err
	}
	progress.tell("recover_status", 0, 0, "reading the newest checkpoint")
	began := time.Now()
	found, err := probe.Check(ctx, func(w replay.Wanted, done, needed uint64) {
		if needed-done < aloneWindow || done%aloneWindow == 0 {
			progress.tell("recover_status", done, needed, "batch %d", w.Number)
		}
	})
	if err != nil {
		return out, err
	}
	out.Start, out.Damaged, out.Checked = found.Name, found.Damaged, uint64(len(found.Needed))
	out.Missing = found.Missing[:min(len(found.Missing), maxMissing)]
	out.Expected = found.Expected(found.Transitions, time.Since(began))
	out.Alone, err = m.alone(ctx, heads.Committed)
	if err == nil && m.l1 != nil {
		out.Unprovable, err = archive.NewClaims(m.l1.contract, m.parts.DA.Archive()).Unprovable(ctx, m.parts.Machine)
		out.Unprovable = out.Unprovable[:min(len(out.Unprovable), maxMissing)]
		out.FromL1 = replay.NewPublished(m.l1.contract, m.parts.DA.Beacon()).Describe(ctx)
	}
	return out, err
}

// alone returns those of the newest committed batches that only one provider has. Claims need them even if a
// checkpoint covers them.
func (m *Manager) alone(ctx context.Context, committed uint64) (numbers []uint64, err error) {
	for n := committed - min(committed, aloneWindow) + 1; n <= committed; n++ {
		sealed, released := m.parts.Machine.SealedHeader(n)
		if released != nil {
			continue
		}
		refs := []cursor.Ref{da.ArchiveRef(sealed.Header)}
		if m.l1 != nil {
			commit, unread := m.l1.contract.CommitOfBatch(ctx, n)
			if unread != nil {
				return nil, fmt.Errorf("batch %d: %w", n, unread)
			}
			refs = m.reader().Places(sealed.Header, commit)
		}
		if m.parts.DA.Reader.Census(ctx, sealed.Header, refs).Alone() {
			numbers = append(numbers, n)
		}
	}
	return numbers, ctx.Err()
}

// newProbe returns a probe of the history as L1 holds it.
func (r *replica) newProbe(ctx context.Context, cur *cursor.Cursor) (recovery.Probe, error) {
	if r.l1 == nil {
		return r.newLocalProbe(ctx, cur), nil
	}
	contract := r.l1.contract
	seen, err := contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return recovery.Probe{}, err
	}
	probe := recovery.Probe{Set: r.parts.DA, Contract: contract, Last: seen.State.LastCommitted}
	probe.After = func(n uint64) ([]replay.Wanted, error) {
		commits, failed := contract.CommitsAfter(ctx, seen, n, cur.Follow().Finalized.Number)
		wanted := make([]replay.Wanted, len(commits))
		for i, e := range commits {
			wanted[i] = replay.Wanted{
				Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref, TxHash: e.TxHash, Block: e.Block,
			}
		}
		return wanted, failed
	}
	probe.Genesis, err = contract.GenesisRoot(ctx, seen.Block)
	return probe, err
}

// newLocalProbe returns a probe of the published batches. Without an L1 none becomes final, so the cursor has them all,
// except those before a recovery. The archive's headers lead to those.
func (r *replica) newLocalProbe(ctx context.Context, cur *cursor.Cursor) recovery.Probe {
	probe := recovery.Probe{Set: r.parts.DA, Last: cur.Heads().Published}
	if status := r.parts.Machine.Status(); status.Batch == 0 {
		probe.Genesis = status.Root
	} else if first, err := r.parts.Machine.SealedHeader(1); err == nil {
		probe.Genesis = first.Header.PreRoot
	}
	probe.After = func(n uint64) ([]replay.Wanted, error) {
		wanted := make([]replay.Wanted, probe.Last-n)
		var hash cursor.Hash
		for k := probe.Last; k > n; k-- {
			if record, ok := cur.Batch(k); ok {
				hash = record.HeaderHash
			} else {
				child, err := r.parts.DA.Archive().Header(ctx, hash)
				if err != nil {
					return nil, fmt.Errorf("batch %d: %w", k+1, err)
				}
				hash = child.ParentHash
			}
			wanted[k-n-1] = replay.Wanted{
				Number: k, HeaderHash: hash, Ref: cursor.Ref{Provider: uint8(da.ProviderArchive)},
			}
		}
		return wanted, nil
	}
	return probe
}
