package manager_test

// These tests end a leadership at every failpoint. A test fails if a duty reaches a place that the tables below lack, or never
// reaches a listed one. So a new duty must add its places.

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// death ends a leadership at a place: the first duty that gets there goes no further until its leadership has ended.
type death struct {
	mu    sync.Mutex // guards the fields below
	armed string
	died  chan struct{} // closed when a duty died
	seen  map[string]bool
}

func (d *death) at(ctx context.Context, place string) error {
	d.mu.Lock()
	d.seen[place] = true
	dies := place == d.armed
	if dies {
		d.armed = ""
		close(d.died)
	}
	d.mu.Unlock()
	if !dies {
		return nil
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

func (d *death) arm(place string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.armed, d.died = place, make(chan struct{})
}

// disarm removes the armed place, and says whether a duty died there.
func (d *death) disarm() (died bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	died = d.armed == ""
	d.armed = ""
	return died
}

func (d *death) has() bool {
	select {
	case <-d.died:
		return true
	default:
		return false
	}
}

// walk is a cluster whose leaders die, one at each place.
type walk struct {
	*rig
	deaths int
}

// dieAt calls bringAbout, waits until a duty reaches a place, and ends the leadership there: by a transfer, or every third time
// by a restart of the replica.
func (w *walk) dieAt(place string, bringAbout func()) {
	w.t.Helper()
	w.dieInTurn([]string{place}, bringAbout)
}

// dieInTurn is dieAt for places on one way: each leader goes on from where the one before it died.
func (w *walk) dieInTurn(places []string, bringAbout func()) {
	w.t.Helper()
	w.dieAlong(places, bringAbout, w.end)
}

// killInTurn is dieInTurn where each leader's replica ends.
func (r *rig) killInTurn(places []string, bringAbout func()) {
	r.t.Helper()
	r.dieAlong(places, bringAbout, r.failover)
}

func (r *rig) dieAlong(places []string, bringAbout, end func()) {
	r.t.Helper()
	r.death.arm(places[0])
	bringAbout()
	for i, place := range places {
		r.eventually("a duty at "+place, r.death.has)
		if i+1 < len(places) {
			r.death.arm(places[i+1])
		}
		end()
	}
}

// end ends a leadership.
func (w *walk) end() {
	w.t.Helper()
	w.deaths++
	if w.deaths%3 == 0 {
		w.failover()
		return
	}
	w.transfer(w.leader())
}

// transfer ends a leadership. It may have ended by itself.
func (r *rig) transfer(from *replica) {
	r.t.Helper()
	term := from.node.Term()
	r.eventually("the end of a leadership", func() bool {
		ctx, cancel := context.WithTimeout(r.t.Context(), 10*time.Second)
		defer cancel()
		return from.node.TransferLeadership(ctx, "") == nil || !from.node.IsLeader() || from.node.Term() > term
	})
}

// depose has another replica lead. One transfer may not be enough: the old leader can win the election.
func (r *rig) depose(old *replica) {
	r.t.Helper()
	for r.leader() == old {
		r.transfer(old)
	}
}

// checkPlaces checks that everything is final, that duties reached these places, and that they reached no unlisted one.
func (w *walk) checkPlaces(places []string) {
	w.t.Helper()
	w.awaitFinalAndConsistent()
	w.death.mu.Lock()
	defer w.death.mu.Unlock()
	for p := range w.death.seen {
		if !slices.Contains(allPlaces(), p) {
			w.t.Errorf("a duty was at %s, where none ever died: have the walk end a leadership there", p)
		}
	}
	for _, p := range places {
		if !w.death.seen[p] {
			w.t.Errorf("nothing ever got to %s", p)
		}
	}
}

// checkCommittedOnce checks that L1 took each batch once, in order, with the replicas' headers.
func (r *rig) checkCommittedOnce() {
	r.t.Helper()
	events := r.commitEvents()
	if sealed := r.heads().Sealed; uint64(len(events)) != sealed {
		r.t.Errorf("%d commits on L1 for %d batches", len(events), sealed)
	}
	for i, e := range events {
		if e.Number != uint64(i)+1 {
			r.t.Errorf("commit %d on L1 is of batch %d", i+1, e.Number)
		}
		for _, x := range r.replicas {
			if sealed, err := x.machine.SealedHeader(e.Number); err == nil && sealed.Hash != e.HeaderHash {
				r.t.Errorf("%s: batch %d is %x, on L1 %x", x.id, e.Number, sealed.Hash, e.HeaderHash)
			}
		}
	}
}

// placesAround returns the two places before and after each command.
func placesAround(facts ...string) (places []string) {
	for _, f := range facts {
		places = append(places, f+manager.Unrecorded, f+manager.Recorded)
	}
	return places
}

// Places, grouped by the event that brings a duty there.
var (
	placesOfLoad = slices.Concat(
		placesAround("cut", "seal", "published", "executed", "replica_root", "l1_observed", "intent", "included", "at_depth"),
		[]string{"commit/chosen", "commit/fenced", "commit/sent", "verify/chosen", "verify/fenced", "verify/sent"},
	)
	placesOfLeaders  = placesAround("epoch")
	placesOfOutages  = placesAround("verdict")
	placesOfReorgs   = placesAround("l1_reorg")
	placesOfDeposits = placesAround("deposited", "credit")
	placesOfOrders   = placesAround("ordered", "replaced")
	placesOfRefusals = placesAround("failed")
	placesOfGaps     = placesAround("filler")
	placesOfProofs   = placesAround("proved")
	// In the order in which a foreign batch that an operator accepts gets there.
	placesOfHalts     = placesAround("halt")
	placesOfAdoptions = placesAround("planned", "stepped", "rollback", "adopt", "resume")
	placesOfHeld      = placesAround("held") // the follower gets there beside the plan's last steps
	placesOfReverts   = placesAround("taken_back")
	placesOfConsents  = placesAround("released")
	placesOfNotes     = placesAround("revert_seen")
)

func allPlaces() []string {
	return slices.Concat(placesOfLoad, placesOfLeaders, placesOfOutages, placesOfReorgs, placesOfDeposits, placesOfOrders,
		placesOfRefusals, placesOfGaps, placesOfProofs, placesOfHalts, placesOfAdoptions, placesOfHeld, placesOfReverts,
		placesOfNotes, placesOfConsents)
}

func newWalk(t *testing.T, r *rig) *walk {
	t.Helper()
	r.t, r.death = t, &death{seen: map[string]bool{}}
	return &walk{rig: startRig(r)}
}

// Invariant 5: after a crash between any two steps the next leader goes on from the cursor, and each batch becomes final once.
func TestLeadersDieAtEveryPlace(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a minute")
	}
	for name, run := range map[string]func(t *testing.T){
		"load": walkLoad, "leaders and the chain": walkChain, "deposits": walkDeposits, "orders and gaps": walkOrders,
		"proofs": walkProofs, "adoption": walkAdoption, "guardian": walkRevert,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t)
		})
	}
}

func walkLoad(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{})
	for _, p := range placesOfLoad {
		w.dieAt(p, func() { w.submit(40) })
	}
	w.checkPlaces(placesOfLoad)
	w.checkCommittedOnce()
}

func walkChain(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{})
	for _, p := range placesOfLeaders {
		w.dieAt(p, func() { w.transfer(w.leader()) })
	}
	for _, p := range placesOfOutages {
		w.eventually("L1 and local agree", func() bool {
			v, ok := w.cursor().LastVerdict(cursor.LocalL1)
			return ok && v.Finding == cursor.Consistent
		})
		w.dieAt(p, func() { w.chain.SetFault(embedded.FaultRefuse) })
		w.chain.SetFault(embedded.FaultNone)
	}
	w.awaitContractFinal()
	// One reorganization serves both places: the first leader dies before it records it.
	w.dieInTurn(placesOfReorgs, func() {
		w.submit(40)
		w.chain.Stall(true)
		head := w.chain.Head().Number
		w.eventually("the chain is followed", func() bool { return w.cursor().Follow().Latest.Number >= head })
		_, err := w.chain.Reorg(2, 3)
		w.check(err)
		w.chain.Stall(false)
	})
	w.checkPlaces(slices.Concat(placesOfLeaders, placesOfOutages, placesOfReorgs))
	w.checkCommittedOnce()
}

func walkDeposits(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{})
	b := newBridgeOn(w.rig)
	var last uint64
	for i, p := range placesOfDeposits {
		w.dieAt(p, func() { last, _ = b.deposit(aliceKey, ether, int64(i+1)*gwei) })
	}
	b.awaitCredited(last)
	if got := b.balance(aliceKey); got != 10*gwei {
		t.Errorf("alice has %d, deposited 10 gwei in 4 deposits", got)
	}
	w.checkPlaces(placesOfDeposits)
	w.checkCommittedOnce()
	b.checkConserved()
}

func walkOrders(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{finalized: 8})
	for _, p := range placesOfOrders {
		w.cancelAt(p)
	}
	for _, p := range placesOfRefusals {
		w.refuseAt(p)
	}
	for _, p := range placesOfGaps {
		w.gapAt(p)
	}
	w.checkPlaces(slices.Concat(placesOfOrders, placesOfRefusals, placesOfGaps))
	w.checkCommittedOnce()
}

func walkProofs(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{proofs: true})
	for i, p := range placesOfProofs {
		w.submit(40)
		ctx, cancel := context.WithCancel(t.Context())
		w.dieAt(p, func() {
			x, a := w.lease("mortal", byte(10+i))
			proof := w.makeProof(a)
			go func() { _, _, _ = x.manager.Prover.SubmitProof(ctx, a.ID, proof) }() // dies with its leader
		})
		cancel()
	}
	w.proveAll()
	w.checkPlaces(placesOfProofs)
	w.checkCommittedOnce()
}

// walkAdoption has leaders die on the whole way from a foreign batch to its adoption by an operator's order.
func walkAdoption(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{strategy: consistency.L1Wins})
	w.submitAndCommit(100)
	before := w.sealUnanchored(60)
	v := w.rival(before)
	foreign := []*fsm.SealedBatch{v.seal(50), v.seal(50)}
	w.dieInTurn(placesOfHalts, func() { w.commit(foreign...) })
	w.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	w.dieAt(placesOfAdoptions[0], w.accept) // nothing is recorded: the operator has to say it again
	w.failing.Store(&placesOfHeld[0])
	w.dieInTurn(placesOfAdoptions[1:], w.accept)
	w.dieInTurn(placesOfHeld, func() { w.failing.Store(nil) })
	w.submitter.down.Store(false)
	w.awaitSettled()
	for _, b := range foreign {
		if mine, err := w.leader().machine.SealedHeader(b.Header.Number); err != nil || mine.Hash != b.Hash {
			t.Errorf("batch %d is %+v, %v", b.Header.Number, mine, err)
		}
	}
	if got := len(w.cursor().Rollbacks()); got != 1 {
		t.Errorf("%d rollbacks", got)
	}
	w.accepted = 0 // some of it was rolled back
	w.submit(50)
	w.checkPlaces(slices.Concat(placesOfHalts, placesOfAdoptions, placesOfHeld))
	w.checkCommittedOnce()
}

// accept has an operator accept L1's batches. It does not wait for the answer, because the leader may die first.
func (w *walk) accept() { w.orderOnce(reconcile.Order{Who: "walk", AcceptForeign: true}) }

// orderOnce gives the leader an order, again if the order fails while that one leads: L1 may not have answered in time.
func (w *walk) orderOnce(o reconcile.Order) {
	leader := w.leader()
	node, leads := leader.manager, leader.node.IsLeader
	go func() {
		for w.t.Context().Err() == nil && leads() {
			if _, err := consentTo(w.t.Context(), node, o); err == nil {
				return
			}
			time.Sleep(poll)
		}
	}()
}

// walkRevert has leaders die while they record a revert of the guardian's and anchor the batches again.
func walkRevert(t *testing.T) {
	t.Helper()
	w := newWalk(t, &rig{strategy: consistency.L1Wins, proofs: true})
	w.submitAndCommit(100)
	w.submitAndCommit(60)
	keep := w.heads().Sealed - 1
	parent := w.sealedHeader(keep)
	w.dieInTurn(placesOfNotes, func() { w.guardianReverts(keep+1, &parent.Header) })
	w.awaitHalt(command.ScopeAnchoring)
	w.dieInTurn(placesOfReverts, func() { w.orderOnce(reconcile.Order{Who: "walk", Reanchor: true}) })
	w.awaitSettled()
	for _, place := range placesOfConsents { // a consent that is lost with its leader has to be given again
		w.guardianReverts(keep+1, &parent.Header)
		w.awaitHalt(command.ScopeAnchoring)
		w.dieInTurn([]string{place}, func() { w.orderOnce(reconcile.Order{Who: "walk", Reanchor: true}) })
		w.eventually("the plan has ended", func() bool { _, runs := w.cursor().Reconciling(); return !runs })
		if _, open := w.cursor().OpenRevert(); open {
			w.awaitHalt(command.ScopeAnchoring)
			w.order(reconcile.Order{Reanchor: true}, false)
		}
		w.awaitSettled()
	}
	w.submit(50)
	w.proveAll()
	w.checkPlaces(placesOfReverts)
}

// resume ends halts as an operator does.
func (r *rig) resume(scopes command.Scope) {
	r.t.Helper()
	r.eventually("resumed", func() bool {
		body := command.Resume{Scope: scopes, Reason: "mended", TimeMs: time.Now().UnixMilli()}.Append(nil)
		result, err := r.leader().node.Propose(r.t.Context(), command.TypeResume, body)
		return err == nil && result.Err == nil
	})
}

// cancelAt has an operator cancel a commit, and the leader die at a place of that.
func (w *walk) cancelAt(place string) {
	w.t.Helper()
	w.submit(40)
	w.awaitFinal()
	w.chain.Stall(true)
	w.submit(40)
	nonce := w.awaitPendingCommit()
	ctx, cancel := context.WithCancel(w.t.Context())
	var ordering sync.WaitGroup
	w.dieAt(place, func() {
		leader := w.leader().manager
		ordering.Go(func() { _ = leader.Anchorer.CancelAnchor(ctx, cursor.Commit, nonce, "walk") }) // dies with its leader
	})
	cancel()
	ordering.Wait()
	w.chain.Stall(false)
}

// refuseAt has the contract refuse a commit that was valid when it was sent: L1 moves to a branch on which the contract is
// paused.
func (w *walk) refuseAt(place string) {
	w.t.Helper()
	w.submit(40)
	w.awaitFinal()
	bank := w.l1Contract()
	w.mineAlone(guardianKey, func() error {
		_, err := bank.Send(w.t.Context(), w.signer(guardianKey), bank.PauseOrder())
		return err
	})
	paused := w.chain.Head()
	_, err := w.chain.Reorg(1, 2)
	w.check(err)
	w.chain.DropPending()
	w.submit(40)
	w.awaitPendingCommit()
	w.dieAt(place, func() {
		w.check(w.chain.Adopt(paused.Hash))
		w.chain.Stall(false)
	})
	_, err = bank.Send(w.t.Context(), w.signer(ownerKey), bank.UnpauseOrder())
	w.check(err)
}

// gapAt uses a nonce of the submitter outside the cluster. Once a commit waits above that nonce, a reorganization takes the
// transaction back, so the leader must fill the gap.
func (w *walk) gapAt(place string) {
	w.t.Helper()
	w.awaitFinal()
	self := embedded.DevAddress(submitterKey)
	w.mineAlone(submitterKey, func() error {
		_, err := layer1.Transact(w.t.Context(), w.client, w.signer(submitterKey), &self, nil, nil)
		return err
	})
	_, err := w.chain.Mine(2)
	w.check(err)
	w.submit(40)
	w.awaitPendingCommit()
	_, err = w.chain.Reorg(3, 4)
	w.check(err)
	w.chain.DropPending()
	w.dieAt(place, func() { w.chain.Stall(false) })
}
