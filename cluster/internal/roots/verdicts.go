package roots

import (
	"context"
	"encoding/hex"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	commitTimeout = 5 * time.Second // for one attempt to record a verdict
	resignTimeout = 5 * time.Second
)

// evaluate judges one seal, and starts the actions that the verdict calls for.
func (x *Exchange) evaluate(k sealKey) {
	v, majority, minority := x.claims.judge(k, x.cfg.Raft.Voters())
	switch v {
	case undecided:
	case noMajority:
		x.cfg.Logger.Error("replicas' roots have no majority",
			slog.Uint64("batch", k.batch), slog.Uint64("index", k.index))
		x.once(haltAction(k), func() { x.keepHalted(k) })
	case agreed:
		for _, r := range minority {
			if r.Node == x.cfg.Self {
				x.once("quarantine", func() { x.quarantineSelf(r, majority) })
			} else if _, member := x.cfg.Peers.Peer(r.Node); member {
				x.once("quarantine "+r.Node, func() { x.recordQuarantine(r, majority) })
			}
		}
	}
}

func haltAction(k sealKey) string { return fmt.Sprintf("halt %d/%d", k.batch, k.index) }

// EvaluateAll judges every kept seal again. A new leader calls it, to record the verdicts that it saw as a follower.
func (x *Exchange) EvaluateAll() {
	for _, k := range x.claims.keys() {
		x.evaluate(k)
	}
}

// once runs fn in a goroutine, unless the same action has been started before.
func (x *Exchange) once(action string, fn func()) {
	if _, again := x.acted.LoadOrStore(action, nil); !again {
		x.cfg.Tasks.Go(fn)
	}
}

func (x *Exchange) commit(t command.Type, body []byte) error {
	ctx, cancel := context.WithTimeout(x.cfg.Tasks.Context(), commitTimeout)
	defer cancel()
	return x.cfg.Log.Commit(ctx, t, body)
}

// keepHalted runs for as long as a seal is disputed. Whenever this replica leads and the halt is absent, it proposes
// the halt: an operator may have resumed.
func (x *Exchange) keepHalted(k sealKey) {
	defer x.acted.Delete(haltAction(k))
	h := cursor.Halting{
		Scope: command.ScopeIntake | command.ScopeAnchoring, Kind: cursor.HaltDisputedRoots,
		Batch:  k.batch,
		Reason: fmt.Sprintf("replicas state different roots for batch %d and none has a majority", k.batch),
	}
	for ctx := x.cfg.Tasks.Context(); ctx.Err() == nil; task.Sleep(ctx, pushBackoff) {
		cur := x.cfg.Machine.Cursor()
		if !x.disputed(cur, k) {
			return
		}
		for _, e := range cur.HaltsToPropose(h) {
			e.TimeMs = x.cfg.NowMs()
			if !x.cfg.Log.IsLeader() || x.commit(command.TypeCursor, cursor.Append(nil, e)) != nil {
				break // the next round tries again
			}
		}
	}
}

// disputed reports whether no root of a seal has a majority, and no rollback has removed that seal.
func (x *Exchange) disputed(cur *cursor.Cursor, k sealKey) bool {
	v, _, _ := x.claims.judge(k, x.cfg.Raft.Voters())
	return v == noMajority && !slices.ContainsFunc(cur.Rollbacks(), func(r cursor.RollbackRecord) bool {
		return r.Index > k.index && r.To < k.batch
	})
}

// recordQuarantine records the quarantine of a replica in the minority, if this replica leads.
func (x *Exchange) recordQuarantine(r Root, majority claim) {
	if !x.cfg.Log.IsLeader() {
		x.acted.Delete("quarantine " + r.Node)
		if x.cfg.Log.IsLeader() { // it took over meanwhile, and EvaluateAll skipped this action as in flight
			x.evaluate(sealKey{r.Batch, r.Index})
		}
		return
	}
	evidence := slices.Concat(r.Root[:], r.Digest[:], r.HeaderHash[:],
		majority.root[:], majority.digest[:], majority.header[:])
	q := command.Quarantine{Node: r.Node, Batch: r.Batch, Evidence: evidence, TimeMs: x.cfg.NowMs()}
	if err := x.commit(command.TypeQuarantine, q.Append(nil)); err != nil {
		x.cfg.Logger.Error("quarantine not recorded", slog.String("replica", r.Node), slog.Any("error", err))
		x.acted.Delete("quarantine " + r.Node)
	}
}

// quarantineSelf takes this replica out of the cluster: it refuses writes, transfers leadership, marks its directory,
// and exits.
func (x *Exchange) quarantineSelf(r Root, majority claim) {
	x.cfg.RefuseWrites() // first, because even a log line can block
	q := &storage.QuarantinedError{
		Batch: r.Batch, Root: hex.EncodeToString(r.Root[:]), Majority: hex.EncodeToString(majority.root[:]),
	}
	if x.cfg.Dir != nil {
		q.Dir = x.cfg.Dir.Path
	}
	x.cfg.Logger.Error("this replica is in the minority", slog.Uint64("batch", r.Batch),
		slog.String("root", q.Root), slog.String("majority", q.Majority))
	ctx, cancel := context.WithTimeout(x.cfg.Tasks.Context(), resignTimeout)
	defer cancel()
	if err := x.cfg.Resign(ctx, x.majorityVoter(sealKey{r.Batch, r.Index}, majority)); err != nil {
		x.cfg.Logger.Error("leadership not handed over", slog.Any("error", err))
	}
	if err := x.cfg.Dir.Quarantine(q); err != nil {
		x.cfg.Logger.Error("quarantine not written", slog.Any("error", err))
	}
	// The leader records the quarantine only if it has this claim. A lagging replica knows the majority's claims before
	// it makes its own, and would exit before its links have sent it. The pushes run concurrently, so that silent
	// voters delay the exit by one timeout in all.
	var pushes sync.WaitGroup
	for _, id := range x.cfg.Raft.Voters() {
		if id != x.cfg.Self {
			pushes.Go(func() { _ = x.push(x.cfg.Tasks.Context(), id, r) })
		}
	}
	pushes.Wait()
	x.cfg.Fatal(q)
}

// majorityVoter returns another voter whose claim is that of the majority.
func (x *Exchange) majorityVoter(k sealKey, majority claim) string {
	for _, id := range x.cfg.Raft.Voters() {
		if r, ok := x.claims.get(k, id); ok && id != x.cfg.Self && r.claim() == majority {
			return id
		}
	}
	return ""
}
