package manager_test

// The rig's helpers that wait for a state of the cluster, and check it.

import (
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// eventually waits until ok holds. At the timeout it describes each replica, and fails the test.
func (r *rig) eventually(what string, ok func() bool) {
	r.t.Helper()
	deadline := time.After(patience)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-deadline:
			for _, x := range r.replicas {
				if x.node != nil {
					r.t.Logf("%s: leader %v heads %+v duties %+v halts %+v", x.id, x.node.IsLeader(), x.machine.Cursor().Heads(), x.manager.Status(), x.machine.Cursor().Halts())
					for _, a := range x.machine.Cursor().InFlight() {
						r.t.Logf("%s: %s at nonce %d is %s after %d attempts", x.id, a.Kind, a.Nonce, a.Status, len(a.Attempts))
					}
				}
			}
			r.t.Fatalf("timed out at L1 block %d: %s", r.chain.Head().Number, what)
		}
	}
}

// awaitSealed waits until the leader has sealed every accepted transition.
func (r *rig) awaitSealed() {
	r.t.Helper()
	r.eventually("everything sealed", func() bool { return r.leader().machine.Status().AllSealed() })
}

// followSomeBlocks waits until the leader has followed more than five further blocks of L1.
func (r *rig) followSomeBlocks() {
	r.t.Helper()
	height := r.cursor().Follow().Latest.Number
	r.eventually("some blocks later", func() bool { return r.cursor().Follow().Latest.Number > height+5 })
}

// awaitFinalAndConsistent is the end of most tests.
func (r *rig) awaitFinalAndConsistent() {
	r.t.Helper()
	r.awaitFinal()
	r.awaitConsistent()
}

// awaitFinal waits until everything that was submitted is finalized on every replica, and all layers state the same.
func (r *rig) awaitFinal() {
	r.t.Helper()
	r.eventually("everything finalized", func() bool {
		for _, x := range r.replicas {
			if x.node == nil {
				continue
			}
			status := x.machine.Status()
			if h := status.Heads; !status.AllSealed() || h.Finalized == 0 || h.Finalized != h.Sealed || h.Sealed != r.heads().Sealed {
				return false
			}
		}
		return true
	})
	first := r.leader()
	heads := first.machine.Cursor().Heads()
	held, err := r.l1Contract().Inspect(r.t.Context(), heads.Sealed, layer1.Finalized)
	r.check(err)
	if held.State.LastCommitted != heads.Sealed || held.State.LastVerified != heads.Sealed {
		r.t.Fatalf("sealed %d, L1 committed %d, verified %d", heads.Sealed, held.State.LastCommitted, held.State.LastVerified)
	}
	for _, x := range r.replicas {
		if x.node != nil && x.machine.Position().Root != held.State.LastRoot {
			r.t.Fatalf("%s: root %x, L1 %x", x.id, x.machine.Position().Root, held.State.LastRoot)
		}
	}
	if reverted := r.reverted(); heads.Applied+reverted < r.accepted {
		r.t.Fatalf("%d transitions accepted, %d applied, %d reported reverted", r.accepted, heads.Applied, reverted)
	}
}

// awaitConsistent waits until a new check on every replica finds all five pairs of layers consistent.
func (r *rig) awaitConsistent() {
	r.t.Helper()
	for _, x := range r.replicas {
		if x.node == nil {
			continue
		}
		before := x.manager.Checker.Checks()
		r.eventually("all layers the same", func() bool {
			if x.manager.Checker.Checks() < before+2 {
				return false
			}
			report, _ := x.manager.Checker.Report()
			if report.Worst().Finding.Stops() {
				r.t.Fatalf("%s: %+v", x.id, report.Verdicts)
			}
			return len(report.Verdicts) == 5 && !slices.ContainsFunc(report.Verdicts, func(v cursor.Verdict) bool { return v.Finding != cursor.Consistent })
		})
	}
}

// awaitPublished waits until everything is sealed and published, and some of it is not committed.
func (r *rig) awaitPublished() {
	r.t.Helper()
	r.eventually("published", func() bool {
		s := r.leader().machine.Status()
		return s.AllSealed() && s.Heads.Published == s.Heads.Sealed && s.Heads.Sealed > s.Heads.Committed
	})
}

// awaitSettled waits until every replica's newest sealed root is L1's and nothing is halted, open or under way.
func (r *rig) awaitSettled() {
	r.t.Helper()
	r.eventually("local and L1 the same, nothing halted", func() bool {
		for _, x := range r.replicas {
			cur := x.machine.Cursor()
			if _, running := cur.Reconciling(); running || len(cur.Halts()) > 0 || !x.machine.Status().AllSealed() {
				return false
			}
			heads := cur.Heads()
			seen := r.onL1(heads.Sealed)
			if heads.Committed != heads.Sealed || seen.State.LastCommitted != heads.Sealed || seen.State.LastRoot != x.machine.Position().Root {
				return false
			}
			record, ok := cur.Batch(heads.Sealed)
			if !ok || record.HeaderHash != seen.HeaderHash {
				return false
			}
		}
		return true
	})
	heads := r.heads() // and DA has them
	for n := heads.Finalized + 1; n <= heads.Sealed; n++ {
		b := r.sealedHeader(n)
		object, err := r.da.Archive().Load(r.t.Context(), b.Hash)
		r.check(err)
		if object.Header.PostRoot != b.Header.PostRoot {
			r.t.Errorf("batch %d: the archive has another root", n)
		}
	}
}

// awaitHalt waits until the scopes are halted, and checks that every halt names its reason and its exit.
func (r *rig) awaitHalt(scopes command.Scope) {
	r.t.Helper()
	r.eventually("halted", func() bool {
		for _, s := range []command.Scope{command.ScopeIntake, command.ScopeAnchoring} {
			if scopes&s != 0 && !r.cursor().Halted(s) {
				return false
			}
		}
		return true
	})
	for _, h := range remedy.Causes(r.cursor()) {
		if h.Exit == "" || h.Reason == "" {
			r.t.Errorf("a halt without an exit: %+v", h)
		}
	}
}

// awaitPendingCommit waits for a commit that no block holds, while the chain stands still.
func (r *rig) awaitPendingCommit() (nonce uint64) {
	r.t.Helper()
	r.eventually("a pending commit", func() bool {
		for _, a := range r.cursor().InFlight() {
			if a.Kind == cursor.Commit && a.Status == cursor.StatusPending {
				nonce = a.Nonce
				return true
			}
		}
		return false
	})
	return nonce
}
