package manager_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// With every primary provider, a batch is archived before its commit, and fetched from the primary after its inclusion.
func TestEveryPrimaryCarriesBatchesToFinality(t *testing.T) {
	for _, primary := range []da.ProviderID{da.ProviderBlob, da.ProviderCalldata, da.ProviderAltDA} {
		t.Run(primary.String(), func(t *testing.T) {
			t.Parallel()
			r := newRigOn(t, primary)
			r.submit(1200)
			r.awaitFinalAndConsistent()
			leader := r.leader()
			events := r.commitEvents()
			for _, e := range events {
				if da.ProviderID(e.Ref.Provider) != primary {
					t.Errorf("batch %d is committed by a reference of provider %d", e.Number, e.Ref.Provider)
				}
				sealed, err := leader.machine.SealedHeader(e.Number)
				r.check(err)
				if _, err = r.da.Primary.Fetch(t.Context(), sealed.Header, []cursor.Ref{e.Ref}); err != nil {
					t.Errorf("batch %d: %v", e.Number, err)
				}
				if _, err = r.da.Archive().Load(t.Context(), e.HeaderHash); err != nil {
					t.Errorf("batch %d: %v", e.Number, err)
				}
			}
			if leader.machine.Cursor().Illegal() != 0 {
				t.Errorf("%d events were refused", leader.machine.Cursor().Illegal())
			}
			r.checkEstimates()
		})
	}
}

// A blob is fetched and decoded after inclusion before its batch counts as committed.
func TestUnreadableBlobsDoNotCountAsCommitted(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderBlob)
	r.chain.SetBeaconFault(embedded.FaultRefuse)
	r.submit(300)
	r.eventually("a commit in a block", func() bool {
		for _, a := range r.cursor().InFlight() {
			if a.Kind == cursor.Commit && a.Status == cursor.StatusIncluded {
				return r.leader().manager.Anchorer.Alarms() > 0
			}
		}
		return false
	})
	if h := r.heads(); h.Committed != 0 {
		t.Fatalf("committed %d batches whose blobs nobody can read", h.Committed)
	}
	failing := func() bool {
		return slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			return d.Name == "follow" && d.Err != nil && strings.Contains(d.Err.Error(), "do not count as committed")
		})
	}
	r.eventually("the status names the cause", failing)
	r.failover()
	r.submit(50)
	r.eventually("the new leader names it too", failing)
	r.chain.SetBeaconFault(embedded.FaultNone)
	r.awaitFinalAndConsistent()
	r.eventually("the duty works again", func() bool { return !failing() })
}

// While the alt-DA server is down, batches are still archived. None is committed before the server holds it.
func TestNothingIsCommittedWhileTheAltDAServerIsDown(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderAltDA)
	r.alt.down.Store(true)
	r.submit(300)
	r.eventually("archived and executed", func() bool {
		h := r.heads()
		return h.Sealed > 0 && h.Published > 0 && h.Executed == h.Sealed
	})
	if a := r.cursor().InFlight(); len(a) != 0 {
		t.Fatalf("%d anchors in flight", len(a))
	}
	r.failover()
	r.submit(50)
	r.alt.down.Store(false)
	r.awaitFinalAndConsistent()
	r.chain.Stall(true)
	r.submit(100)
	r.awaitPublished()
	r.eventually("every batch on the server", func() bool {
		cur := r.cursor()
		for n := cur.Heads().Committed + 1; n <= cur.Heads().Sealed; n++ {
			if b, _ := cur.Batch(n); len(b.Refs) < 2 {
				return false
			}
		}
		return true
	})
	r.alt.forget() // after that, and before the commit counts
	r.chain.Stall(false)
	r.awaitFinalAndConsistent()
}

// The census archives a batch again that the archive lost, and then counts no batch with one provider only.
func TestCensusArchivesAgain(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderCalldata)
	r.submit(300)
	r.awaitFinal()
	objects, err := filepath.Glob(filepath.Join(r.archiveDir, "*", "*.batch"))
	r.check(err)
	if len(objects) == 0 {
		t.Fatal("nothing is archived")
	}
	r.check(os.Remove(objects[0]))
	r.eventually("archived again", func() bool {
		_, err := os.Stat(objects[0])
		return err == nil
	})
	r.eventually("nothing stands alone", func() bool { return r.leader().manager.Census.Alone() == 0 })
}

// Holes are refilled from L1 even if no replica has the batches' headers any more.
func TestOldHolesAreRefilled(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderCalldata)
	for range command.DefaultLimits().RecentVersions + 3 {
		r.submit(20)
		r.awaitPublished()
	}
	r.awaitFinal()
	if _, err := r.leader().machine.SealedHeader(2); !errors.Is(err, fsm.ErrVersionReleased) {
		t.Fatalf("batch 2 is not released: %v", err)
	}
	lost := r.commitEvents()[:2]
	for _, e := range lost {
		r.check(r.da.Archive().RemoveBatches(t.Context(), da.ObjectName(e.HeaderHash)))
	}
	for _, e := range lost {
		r.eventually("archived again", func() bool {
			_, err := r.da.Archive().Load(t.Context(), e.HeaderHash)
			return err == nil
		})
	}
}

// A payload that was pruned is not missing, and does not come back. The mark of another history excuses nothing.
func TestPrunedPayloadsAreNotReported(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderArchive)
	r.submit(100)
	r.awaitFinal()
	r.submit(100)
	r.awaitFinal()
	first := r.sealedHeader(1)
	mark := func(hash [32]byte) {
		r.check(r.da.Archive().Put(t.Context(), fmt.Sprintf("pruned/%020d-%x", 1, hash), []byte("\n")))
	}
	mark([32]byte{1})
	name := da.ObjectName(first.Hash)
	object := filepath.Join(r.archiveDir, name[:3], name)
	r.check(os.Remove(object))
	r.eventually("archived again", func() bool { _, err := os.Stat(object); return err == nil })

	mark(first.Hash)
	marked, leader := time.Now(), r.leader().manager
	r.eventually("the end of a census that began before the mark", func() bool {
		return slices.ContainsFunc(leader.Status(), func(d manager.DutyStatus) bool {
			return d.Name == "census" && (d.Step.IsZero() || d.Step.After(marked))
		})
	})
	r.check(os.Remove(object))
	from := leader.Checker.Checks()
	r.eventually("checks", func() bool { return leader.Checker.Checks() >= from+48 })
	r.awaitConsistent()
	if _, err := os.Stat(object); err == nil {
		t.Error("the pruned payload is archived again")
	}
}

// The census counts the batches that the alt-DA server lost: only the archive has them.
func TestCensusCountsWhatStandsAlone(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderAltDA)
	r.submit(300)
	r.awaitFinal()
	r.alt.forget()
	committed := int(r.heads().Committed)
	r.eventually("found in one place", func() bool { return r.leader().manager.Census.Alone() >= committed })
}

// An operator's orders about anchors go into the audit trail. A refusal names its reason and its exit.
func TestOrdersAboutAnchors(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(300)
	r.awaitFinal()
	r.chain.Stall(true) // no blocks, so every transaction stays pending
	r.submit(300)
	nonce := r.awaitPendingCommit()
	leader := r.leader()
	r.check(leader.manager.Anchorer.RetryAnchor(t.Context(), cursor.Commit, nonce, "stuck"))
	r.check(leader.manager.Anchorer.CancelAnchor(t.Context(), cursor.Commit, nonce, "wrong"))
	for what, err := range map[string]error{
		"cancelled": leader.manager.Anchorer.CancelAnchor(t.Context(), cursor.Commit, nonce, "again"),
		"never":     leader.manager.Anchorer.RetryAnchor(t.Context(), cursor.Commit, nonce, "after the cancellation"),
		"in flight": leader.manager.Anchorer.RetryAnchor(t.Context(), cursor.Commit, 1<<20, "unknown"),
	} {
		var refused *manager.OrderRefusedError
		if !errors.As(err, &refused) || refused.Exit == "" || !strings.Contains(err.Error(), what) {
			t.Errorf("%s: %v", what, err)
		}
	}
	for _, x := range r.replicas {
		if x == leader {
			continue
		}
		if err := x.manager.Anchorer.CancelAnchor(t.Context(), cursor.Commit, nonce, "follower"); !errors.Is(err, manager.ErrNotAnchoring) {
			t.Errorf("%s does not lead: %v", x.id, err)
		}
	}
	entries, _, _ := leader.machine.Cursor().Audit()
	var details []string
	for _, e := range entries {
		if e.Kind == cursor.AuditOrder {
			details = append(details, e.Detail)
		}
	}
	if len(details) != 2 || !strings.Contains(details[0], "retry") || !strings.Contains(details[1], "cancel") || !strings.Contains(details[1], "wrong") {
		t.Errorf("audit trail %q", details)
	}
	r.chain.Stall(false)
	r.awaitFinalAndConsistent()
}

// Only the archive keeps an old batch recoverable. If it lacks a published batch, the leader archives that again before it
// counts as committed. The archive may have lost the batch, or the earlier leader had another archive.
func TestNothingCountsAsCommittedWithoutTheArchive(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(50)
	r.awaitFinal()
	r.chain.Stall(true)
	r.submit(300)
	r.awaitPublished()
	objects, err := filepath.Glob(filepath.Join(r.archiveDir, "*", "*.batch"))
	r.check(err)
	if len(objects) == 0 {
		t.Fatal("nothing is archived")
	}
	for _, path := range objects {
		r.check(os.Remove(path))
	}
	before := r.heads().Committed
	r.failover()
	r.chain.Stall(false)
	r.awaitFinal()
	events := r.commitEvents()
	for _, e := range events {
		if _, err = r.da.Archive().Load(t.Context(), e.HeaderHash); err != nil && e.Number > before {
			t.Errorf("batch %d: %v", e.Number, err)
		}
	}
}

// A replica may release the payload of a committed batch, and a reorganization or the guardian may still take the commit back.
// The leader then sends the payload again from the archive.
func TestWhatIsNotRetainedGoesOutAgain(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, primary: da.ProviderBlob, proofs: true, finalized: 400, tune: func(c *cluster.Config) {
		c.Genesis.Limits = command.DefaultLimits()
		c.Genesis.Limits.RetainedBytes = 1
	}})
	r.submitAndCommit(300)
	r.submitAndCommit(100) // this seal releases the earlier payloads
	machine := r.leader().machine
	if _, err := machine.Sealed(1); !errors.Is(err, fsm.ErrVersionReleased) {
		t.Fatalf("the payload of batch 1 is retained: %v", err)
	}
	first, err := r.l1Contract().CommitOf(t.Context(), r.onL1(1))
	r.check(err)
	r.reorgAndStall(first.Block)
	r.chain.DropPending()
	r.chain.Stall(false)
	r.awaitSettled()

	parent, err := machine.SealedHeader(1)
	r.check(err)
	r.guardianReverts(2, &parent.Header)
	r.awaitHalt(command.ScopeAnchoring)
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitSettled()
	r.proveAll() // or the proven head stalls
	r.awaitConsistent()
}
