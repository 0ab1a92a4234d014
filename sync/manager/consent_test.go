package manager_test

import (
	"context"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// consentTo gives an order as an operator does who accepts every payout.
func consentTo(ctx context.Context, m *manager.Manager, o reconcile.Order) (manager.Reconciled, error) {
	for {
		got, err := m.Reconcile(ctx, o, false, nil)
		if err != nil || got.Payout == nil || got.Decision.Verb != reconcile.Stop || got.Payout.Consent == o.Consent {
			return got, err
		}
		o.Consent = got.Payout.Consent
	}
}

// resumeEvents returns the events that end both halts of a kind that raises a doubt.
func resumeEvents(cur *cursor.Cursor, kind cursor.HaltKind) []cursor.Event {
	kinds := []cursor.HaltKind{kind}
	newest, _ := cur.Batch(cur.Heads().Sealed)
	consent := cursor.Released{Doubts: cur.Doubts(), Batch: newest.Number, HeaderHash: newest.HeaderHash, Kinds: kinds}
	return append(cur.Release(consent), cursor.Resuming{Scope: command.ScopeIntake, Kinds: kinds})
}

// Invariant 17. L1 has committed the recovered batches, and would verify them.
func TestAClosedClusterSendsNothingToL1(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins})
	r.submitAndCommit(50)
	r.awaitFinal()
	r.chain.Stall(true)
	r.submit(50)
	nonce, committed := r.awaitPendingCommit(), r.heads().Committed
	r.eventually("the commit is in the pool", func() bool {
		next, err := r.client.Nonce(t.Context(), r.signer(submitterKey).Address(), "pending")
		return err == nil && next > nonce
	})
	r.loseAllReplicas()
	r.chain.Stall(false)
	r.eventually("the commit has landed", func() bool { return r.onL1(committed + 1).Committed() })
	r.recoverDirectories(recovery.Target{Kind: recovery.ToLatest}, "", r.signer(guardianKey))
	for _, x := range r.replicas {
		r.open(x)
	}
	r.followSomeBlocks()
	r.followSomeBlocks()
	n := r.heads().Sealed
	if r.onL1(n).Verified() || len(r.cursor().Anchors(cursor.Verify)) > 0 {
		t.Fatalf("the closed cluster has sent %+v", r.cursor().Anchors(cursor.Verify))
	}
	for _, e := range resumeEvents(r.cursor(), cursor.HaltRecovered) {
		r.propose(command.TypeCursor, cursor.Append(nil, e))
	}
	r.eventually("the batch is verified", func() bool { return r.onL1(n).Verified() })
}

// The order waits for a revert to reach its depth, and a reorg drops that revert.
func TestAWaitingOrderKeepsNoRevertedBatch(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true, finalized: 100, anchorDepth: 2})
	r.submitAndCommit(100)
	keep := r.heads().Sealed
	r.submitAndCommit(50)
	r.chain.Stall(true)
	before, c := r.chain.Head().Number, r.l1Contract()
	r.mineAlone(guardianKey, func() error {
		_, err := c.Send(t.Context(), r.signer(guardianKey), c.RevertOrder(keep+1, r.sealedHeader(keep).Header.Append(nil)))
		return err
	})
	r.awaitHalt(command.ScopeAnchoring)
	waits, decided := make(chan struct{}, 1), make(chan reconcile.Decision)
	go func() {
		got, _ := r.leader().manager.Reconcile(t.Context(), reconcile.Order{Who: "test"}, false,
			func(stage string, _, _ uint64, _ string) {
				if stage == "wait" && len(waits) == 0 {
					waits <- struct{}{}
				}
			})
		decided <- got.Decision
	}()
	<-waits
	r.reorgAndStall(before + 1)
	r.chain.DropPending()
	r.chain.Stall(false)
	if d := <-decided; d.Verb != reconcile.Stop || d.Finding != cursor.Reverted {
		t.Errorf("the order ends with %+v", d)
	}
	r.awaitRevertRemedy(keep + 1)
}

func TestAnOrderReleasesNothingWithoutItsConsent(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(r *rig) reconcile.Order{
		"foreign batches": func(r *rig) reconcile.Order {
			r.haltByForeignCommit(r.rival(r.sealUnanchored(100)).seal(2000))
			return reconcile.Order{AcceptForeign: true}
		},
		"reverted batches": func(r *rig) reconcile.Order {
			n := r.heads().Sealed
			r.submitAndCommit(2000)
			r.guardianReverts(n+1, &r.sealedHeader(n).Header)
			r.awaitHalt(command.ScopeAnchoring)
			return reconcile.Order{Reanchor: true}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true})
			r.submitAndCommit(200)
			order := stop(r)
			order.Who = "test"
			var shown manager.Reconciled
			r.eventually("a plan", func() bool { shown = r.order(order, true); return shown.Decision.Verb == reconcile.Act })
			want := 0
			for n := uint64(1); n <= shown.Decision.Plan.To; n++ {
				b, err := r.leader().machine.Sealed(n)
				r.check(err)
				paid, err := b.Withdrawals()
				r.check(err)
				want += len(paid)
			}
			for _, paid := range shown.Payout.Assets {
				want -= int(paid.Count)
			}
			if want >= 0 {
				t.Fatalf("the payout lacks the withdrawals after batch %d: %+v", shown.Decision.Plan.To, shown.Payout)
			}
			for _, order.Consent = range []string{"", "1-0123456789abcdef"} {
				got, err := r.leader().manager.Reconcile(t.Context(), order, false, nil)
				if _, planned := r.cursor().Reconciliation(); err != nil || planned || got.Decision.Verb != reconcile.Stop {
					t.Fatalf("with the consent %q: %+v, %v", order.Consent, got, err)
				}
			}
			order.Consent = shown.Payout.Consent
			if got, err := r.leader().manager.Reconcile(t.Context(), order, false, nil); got.Record.Outcome != cursor.Done {
				t.Errorf("with the dry run's consent: %+v, %v", got, err)
			}
		})
	}
}
