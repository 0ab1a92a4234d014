package layer1_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// onChain asserts that every block in the cursor is canonical: the follow point, the ring, and the block of every anchor and
// inclusion.
func (r *rig) onChain() {
	r.t.Helper()
	cur := r.rep.cursors()
	if cur.Follow().Latest.Hash != r.chain.Head().Hash {
		r.t.Errorf("follow point at block %d, head %d", cur.Follow().Latest.Number, r.chain.Head().Number)
	}
	canonical := func(what string, b cursor.BlockRef) {
		if b == (cursor.BlockRef{}) {
			return
		}
		if want, err := r.chain.BlockAt(b.Number); err != nil || want.Hash != b.Hash {
			r.t.Errorf("%s names block %d as %x, the chain as %x (%v)", what, b.Number, b.Hash, want.Hash, err)
		}
	}
	for _, b := range cur.Ring() {
		canonical("ring", b)
	}
	for _, a := range cur.InFlight() {
		canonical("anchor", a.Block)
	}
	h := cur.Heads()
	for n := h.Finalized + 1; n <= h.Sealed; n++ {
		if b, ok := cur.Batch(n); ok {
			for _, in := range []*cursor.Inclusion{b.Commit, b.Verify} {
				if in != nil {
					canonical("batch", in.Block)
				}
			}
		}
	}
}

// Reorganizations have every depth up to finality, lead to longer and to shorter branches, and drop the transactions or include
// them again. One poll takes the cursor back, and every batch lands again.
func TestReorgOfEveryDepth(t *testing.T) {
	t.Parallel()
	const final = 12
	r := newRigOn(t, embedded.Config{SafeDepth: final / 2, FinalizedDepth: final})
	r.mine(final)
	for depth := uint64(1); depth <= final; depth++ {
		r.rep.seal(t, 2)
		for range depth {
			r.advance()
		}
		r.poll()
		length, fill := int(depth)+1, depth%2 == 0
		if depth%3 == 0 && depth > 3 {
			length = int(depth) - 1
		}
		if err := r.switchBranch(depth, length, fill); err != nil {
			t.Fatal(err)
		}
		if !fill {
			r.chain.DropPending()
		}
		before := r.rep.reorgs
		r.poll()
		if r.rep.reorgs != before+1 {
			t.Fatalf("depth %d: %d reorganizations recorded in one poll", depth, r.rep.reorgs-before)
		}
		r.onChain()
		r.finish()
	}
	if alarm, ok := alarmed[*anchoring.DisagreementError](r); ok {
		t.Error(alarm)
	}
}

// switchBranch replaces the newest depth blocks by a branch. With fill, the branch takes transactions from the pool, if the L1
// can build side branches.
func (r *rig) switchBranch(depth uint64, length int, fill bool) error {
	if r.chain.Kind() == counterpart.Anvil {
		_, err := r.chain.Reorg(depth, length)
		return err
	}
	tip, err := r.chain.Fork(r.chain.Head().Number-depth, length, fill)
	if err != nil {
		return err
	}
	return r.chain.Adopt(tip.Hash)
}

// One poll rewinds a reorganization of depth 30. The manager sends again within three blocks, and all batches are committed
// again at the chain's own rate. The test logs the figures.
func TestReorgOfDepth30(t *testing.T) {
	t.Parallel()
	const depth = 30
	r := newRigOn(t, embedded.Config{SafeDepth: 32, FinalizedDepth: 40})
	r.mine(40)
	r.poll()
	start := r.chain.Head().Number
	for range depth {
		r.rep.seal(t, 1)
		r.advance()
	}
	r.poll()
	if h := r.rep.cursors().Heads(); h.Committed < depth/2 {
		t.Fatalf("heads %+v before the reorganization", h)
	}
	polls := r.proxy.Asked("eth_getBlockByNumber")
	if _, err := r.chain.Reorg(r.chain.Head().Number-start, depth+1); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.poll()
	polls = r.proxy.Asked("eth_getBlockByNumber") - polls
	r.onChain()
	for _, a := range r.rep.cursors().InFlight() {
		if a.Status != cursor.StatusPending {
			t.Errorf("nonce %d has status %s after the rewind", a.Nonce, a.Status)
		}
	}
	if h := r.rep.cursors().Heads(); h.Committed != 0 || h.Proven != 0 {
		t.Errorf("heads %+v after the rewind", h)
	}
	began, done := 0, 0
	for blocks := 1; done == 0; blocks++ {
		if blocks > 60 {
			t.Fatalf("not committed again: heads %+v, %s", r.rep.cursors().Heads(), describe(r.rep.cursors()))
		}
		r.advance()
		r.poll()
		if began == 0 && r.nonce(submitterKey) > 0 {
			began = blocks
		}
		if r.rep.cursors().Heads().Committed == depth {
			done = blocks
		}
	}
	t.Logf("rewound in one poll (%d block reads); resubmission in block %d, all %d batches committed again after %d", polls, began, depth, done)
	if began > 3 {
		t.Errorf("resubmission began after %d blocks", began)
	}
	r.finish()
}

// After a reorganization that is deeper than the ring and above finality, the follower goes back to the finalized block.
func TestReorgBeyondTheRing(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, embedded.Config{SafeDepth: 80, FinalizedDepth: 90})
	r.mine(100)
	r.poll() // the ring holds 64 blocks, finality is below it
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	if _, err := r.chain.Reorg(75, 76); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.poll()
	r.onChain()
	if r.rep.reorgs != 1 || r.rep.cursors().Heads().Committed != 0 {
		t.Errorf("%d reorganizations, heads %+v", r.rep.reorgs, r.rep.cursors().Heads())
	}
	r.finish()
	if r.nonce(submitterKey) != 1 {
		t.Errorf("%d transactions for one batch", r.nonce(submitterKey))
	}
}

// followBlindly records the present head with a ring that is not linked to the followed blocks. A poll does so after a long
// outage, if its requests see two branches in turn.
func (r *rig) followBlindly() {
	r.t.Helper()
	f := r.rep.cursors().Follow()
	blind := cursor.L1Observed{Safe: f.Safe, Finalized: f.Finalized}
	for n := r.chain.Head().Number - 63; n <= r.chain.Head().Number; n++ {
		b, err := r.chain.BlockAt(n)
		if err != nil {
			r.t.Fatal(err)
		}
		blind.Latest = cursor.BlockRef{Number: n, Hash: b.Hash, TimeMs: b.TimeMs}
		blind.Ring = append(blind.Ring, blind.Latest)
	}
	if err := r.rep.record(r.t.Context(), blind); err != nil {
		r.t.Fatal(err)
	}
}

// If an outage is so long that the ring begins anew, no parent hash shows a reorganization during it. The follower detects it
// by an anchor's own block.
func TestReorgDuringALongOutage(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, embedded.Config{SafeDepth: 150, FinalizedDepth: 150})
	r.mine(150)
	r.poll()
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	if _, err := r.chain.Reorg(r.chain.Head().Number-r.anchorBlock(1)+1, 90); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.followBlindly()
	if r.rep.cursors().Heads().Committed != 1 {
		t.Fatal("the reorganization was not missed")
	}
	if err := r.follower.Poll(t.Context()); err == nil || r.rep.reorgs != 1 || r.rep.cursors().Heads().Committed != 0 {
		t.Fatalf("poll: %v, %d reorganizations, heads %+v", err, r.rep.reorgs, r.rep.cursors().Heads())
	}
	r.finish()
	r.onChain()
	if r.nonce(submitterKey) != 1 {
		t.Errorf("%d transactions for one batch", r.nonce(submitterKey))
	}
}

// L1 may finalize nothing for days. A poll does not read the block of every commit that waits for finality or cannot be read
// back, because there would soon be too many.
func TestPollsWithoutFinality(t *testing.T) {
	t.Parallel()
	for name, unreadable := range map[string]error{"committed": nil, "unreadable": errors.New("the server is gone")} {
		t.Run(name, func(t *testing.T) {
			r := newRigOn(t, embedded.Config{SafeDepth: 1000, FinalizedDepth: 1000})
			r.follower = r.newFollowerWith(func(c *anchoring.FollowerConfig) {
				c.Readable = func(context.Context, cursor.Anchor) error { return unreadable }
			})
			const batches = 12
			r.rep.seal(t, batches)
			for n := range uint64(batches) {
				r.mustCommit(n+1, n+1)
				r.mine(1)
				r.poll()
			}
			for range cursor.MaxRing/50 + 1 {
				r.mine(50)
				r.poll()
			}
			before := r.proxy.Asked("eth_getBlockByNumber")
			r.poll()
			if got := r.proxy.Asked("eth_getBlockByNumber") - before; got > 8 {
				t.Errorf("a poll reads %d blocks while %d commits wait", got, batches)
			}
			r.onChain()
			// A poll also survives an endpoint that refuses old blocks. Anvil is left out, because its first block is final.
			if unreadable == nil && r.chain.Kind() != counterpart.Anvil {
				r.prune(r.proxy, r.rep.cursors().Ring()[0].Number, quirk.Error(-32000, "header not found"))
				r.rep.seal(t, 1)
				r.mustCommit(batches+1, batches+1)
				r.settle("committed", committed(batches+1))
			}
		})
	}
}

// If a poll's requests reach backends on two branches, it records neither the new head nor a reorganization. A false
// reorganization would take back anchors and deposits.
func TestBackendsOnTwoBranches(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(5)
	r.poll()
	forked := r.chain.Head().Number - 1
	r.mine(2)
	before := r.rep.index
	r.proxy.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		n, err := hexutil.DecodeUint64(q.Param(0))
		if err != nil || n < forked {
			return block
		}
		return withHash(block, [32]byte{byte(n)})
	}))
	r.poll()
	if r.rep.index != before {
		t.Errorf("%d events of a poll that saw two branches, %d reorganizations", r.rep.index-before, r.rep.reorgs)
	}
	r.proxy.Mend()
	r.poll()
	r.onChain()
}

// A backend that has the finalized block and none of the ring's blocks lags far behind. That is no reorganization.
func TestBackendBehindTheRing(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, embedded.Config{SafeDepth: 80, FinalizedDepth: 90})
	r.mine(100)
	r.poll() // the ring holds 64 blocks, finality is below it
	r.proxy.With(noBlocksAbove(r.rep.cursors().Ring()[0].Number - 1))
	r.mine(1)
	r.poll()
	if r.rep.reorgs != 0 {
		t.Errorf("%d reorganizations recorded on one chain", r.rep.reorgs)
	}
	r.proxy.Mend()
	r.poll()
	r.onChain()
}

// The follower leaves an endpoint whose head lies below the finalized block, on whichever branch it is.
func TestEndpointBelowFinality(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(10)
	r.poll()
	astray := quirk.Before(t, r.chain.URL())
	r.pinHead(astray, r.rep.cursors().Follow().Finalized.Number-1)
	astray.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		if q.Param(0) != "latest" {
			return block
		}
		return withHash(block, [32]byte{7})
	}))
	r.useEndpoints(1, astray.URL, r.proxy.URL)
	r.mine(1)
	r.poll()
	r.poll()
	r.onChain()
}

// A leader dies right after a reorganization has emptied the ring. The next leader leaves an endpoint whose head lies below the
// finalized block.
func TestEndpointBehindWhatALeaderTookBack(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, embedded.Config{SafeDepth: 80, FinalizedDepth: 90})
	r.mine(200)
	r.poll()
	if _, err := r.chain.Reorg(75, 76); err != nil {
		t.Fatal(err)
	}
	r.follower = r.newFollowerWith(func(c *anchoring.FollowerConfig) {
		c.Failpoint = func(s anchoring.Step) error {
			if s == anchoring.StepReorged {
				return errCrash
			}
			return nil
		}
	})
	if err := r.follower.Poll(t.Context()); !errors.Is(err, errCrash) || len(r.rep.cursors().Ring()) != 0 {
		t.Fatalf("poll: %v, a ring of %d blocks", err, len(r.rep.cursors().Ring()))
	}
	behind := quirk.Before(t, r.chain.URL())
	r.pinHead(behind, r.rep.cursors().Follow().Finalized.Number-1)
	r.useEndpoints(1, behind.URL, r.proxy.URL)
	r.poll()
	r.poll()
	r.onChain()
}

// Invariants 2 and 7: finalized never moves back, and no value is created. After a long outage, only one backend's word links
// the new blocks to the followed ones, and that backend may be stuck on an abandoned branch. A batch or deposit of that branch
// must not become final with the later blocks.
func TestStuckBackendAfterALongOutage(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(r *rig) uint64{ // returns the first block to be reorganized away
		"a verified batch": func(r *rig) uint64 {
			r.rep.seal(t, 1)
			r.mustCommit(1, 1)
			r.settle("committed", committed(1))
			if err := r.verify(1, 1); err != nil {
				t.Fatal(err)
			}
			r.settle("proven", func(h cursor.Heads) bool { return h.Proven == 1 })
			return r.anchorAt(0).Block.Number
		},
		"a deposit": func(r *rig) uint64 {
			r.deposit(r.listEther(), 5)
			r.poll()
			d, _ := r.rep.cursors().Deposit(0)
			return d.Block.Number
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRigOn(t, embedded.Config{SafeDepth: 20, FinalizedDepth: 20})
			r.mine(20)
			r.poll()
			from, tip := prepare(r), r.rep.cursors().Follow().Latest
			if _, err := r.chain.Reorg(r.chain.Head().Number-from+1, 100); err != nil {
				t.Fatal(err)
			}
			r.chain.DropPending()
			r.proxy.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
				if q.Param(0) != string(layer1.AtNumber(tip.Number)) {
					return block
				}
				return withHash(block, tip.Hash)
			}))
			r.poll()
			if cur := r.rep.cursors(); cur.Heads().Finalized != 0 || cur.Creditable(0) != 0 || cur.Follow().Latest.Hash != r.chain.Head().Hash {
				t.Fatalf("heads %+v, %d deposits creditable, and L1 is at batch %d", cur.Heads(), cur.Creditable(0), r.inspect(0).State.LastCommitted)
			}
			r.proxy.Mend()
			r.finish()
			r.onChain()
		})
	}
}

// An endpoint that lies about finalized blocks causes ErrFinalityReorg. Anchoring goes on once the operator removes that
// endpoint.
func TestAFinalityReorgEndsWithItsEndpoint(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(10)
	r.poll()
	liar := quirk.Before(t, r.chain.URL())
	liar.With(otherHashes(7))
	r.useEndpoints(1, liar.URL)
	if err := r.follower.Poll(t.Context()); !errors.Is(err, anchoring.ErrFinalityReorg) {
		t.Fatalf("poll: %v", err)
	}
	r.useEndpoints(1, r.proxy.URL) // the exit: the endpoint is taken out
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.finish()
}

// After an L1 outage of any length, anchoring resumes within two poll intervals.
func TestResumeAfterOutage(t *testing.T) {
	t.Parallel()
	for _, blocks := range []int{0, 1, 63, 64, 65, 300} {
		r := newRigOn(t, embedded.Config{SafeDepth: 3, FinalizedDepth: 6})
		r.rep.seal(t, 4)
		r.mustCommit(1, 1)
		r.mine(1)
		r.poll()
		r.mustCommit(2, 2) // in flight when L1 goes away
		r.chain.SetFault(embedded.FaultUnavailable)
		for range 5 {
			var silent *layer1.TransportError
			if err := r.follower.Poll(t.Context()); !errors.As(err, &silent) {
				t.Fatalf("poll in an outage: %v", err)
			}
			if err := r.commits.Maintain(t.Context()); err == nil {
				t.Fatal("maintained in an outage")
			}
			if err := r.commit(3, 3); err == nil {
				t.Fatal("committed in an outage")
			}
		}
		r.chain.DropPending()
		if blocks > 0 {
			r.mine(blocks)
		}
		r.chain.SetFault(embedded.FaultNone)
		resumed := 0
		for intervals := 1; resumed == 0; intervals++ {
			if intervals > 2 {
				t.Fatalf("outage of %d blocks: nothing goes out after two intervals", blocks)
			}
			sent := r.counters.Sent.Load()
			r.poll()
			r.maintain()
			if r.commit(3, 3) == nil && r.counters.Sent.Load() > sent {
				resumed = intervals
			}
		}
		t.Logf("outage of %3d blocks: anchoring resumed after %d poll interval(s)", blocks, resumed)
		r.finish()
	}
}

// A commit counts only after its payload was fetched and decoded.
func TestUnreadableCommitDoesNotCount(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	unreadable, asked := errors.New("the blob is not there"), 0
	r.follower = r.newFollowerWith(func(c *anchoring.FollowerConfig) {
		c.Readable = func(_ context.Context, a cursor.Anchor) error {
			asked++
			if a.First != 1 || a.Status != cursor.StatusIncluded {
				t.Errorf("asked about %+v", a)
			}
			return unreadable
		}
	})
	r.mustCommit(1, 1)
	for range depth + 3 {
		r.mine(1)
		r.poll()
	}
	if a := r.anchorAt(0); a.Status != cursor.StatusIncluded || r.rep.cursors().Heads().Committed != 0 {
		t.Fatalf("status %s, heads %+v", a.Status, r.rep.cursors().Heads())
	}
	if asked == 0 || len(r.alarms) != asked || !errors.Is(r.alarms[0], unreadable) {
		t.Errorf("asked %d times, alarms %v", asked, r.alarms)
	}
	unreadable = nil
	r.poll()
	if r.rep.cursors().Heads().Committed != 1 {
		t.Error("does not count although it can be read")
	}
}

// A DA provider that hangs delays a poll once, not once for each commit that waits to be read back. The same polls must find
// deposits and reorganizations.
func TestBehindAnUnreadableCommitNothingIsRead(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 3)
	unreadable, asked := errors.New("the server hangs"), []uint64{}
	r.follower = r.newFollowerWith(func(c *anchoring.FollowerConfig) {
		c.Readable = func(_ context.Context, a cursor.Anchor) error {
			asked = append(asked, a.First)
			return unreadable
		}
	})
	for n := range uint64(3) {
		r.mustCommit(n+1, n+1)
	}
	for len(asked) == 0 {
		r.mine(1)
		r.poll()
	}
	if !slices.Equal(asked, []uint64{1}) {
		t.Errorf("one poll asked for the batches %v", asked)
	}
	unreadable = nil
	r.poll()
	if r.rep.cursors().Heads().Committed != 3 {
		t.Errorf("heads %+v although all can be read", r.rep.cursors().Heads())
	}
}

// drain commits n batches, one in each anchor, with at most inFlight anchors pending (1 is stop-and-wait). It calls wait for
// each block, and returns the number of blocks.
func (r *rig) drain(n int, inFlight int, wait func()) (blocks int) {
	r.t.Helper()
	r.failover(func(c *anchoring.TxConfig) { c.MaxInFlight = inFlight })
	r.rep.seal(r.t, n)
	last := uint64(len(r.rep.headers))
	start := r.chain.Head().Number
	for r.rep.cursors().Heads().Committed < last {
		r.poll()
		r.maintain()
		for r.commits.Free() > 0 {
			next, _ := r.rep.cursors().NextAnchor(cursor.Commit)
			if next > last {
				break
			}
			r.mustCommit(next, next)
		}
		wait()
	}
	return int(r.chain.Head().Number - start)
}

// With archive DA, 16 commits in flight give at least 4 times the rate of stop-and-wait. Blocks are the clock. With
// HOLDFAST_PIPELINE=1 the chain builds one each second.
func TestPipelineAgainstStopAndWait(t *testing.T) {
	t.Parallel()
	cfg := embedded.Config{SafeDepth: safeDepth, FinalizedDepth: finalizedDepth}
	r := newRigOn(t, cfg)
	wait, batches := func() { r.mine(1) }, 16
	if os.Getenv("HOLDFAST_PIPELINE") != "" {
		cfg.Interval = time.Second
		r, batches = newRigOn(t, cfg), 8
		wait = func() {
			select {
			case <-time.After(250 * time.Millisecond):
			case <-t.Context().Done():
			}
		}
	}
	began := time.Now()
	single := r.drain(batches, 1, wait)
	singleTook := time.Since(began)
	began = time.Now()
	piped := r.drain(4*batches, 16, wait)
	took := time.Since(began)
	ratio := float64(4*single) / float64(piped)
	t.Logf("stop-and-wait: %d batches in %d blocks (%s); 16 in flight: %d batches in %d blocks (%s): %.1f times the rate in blocks, %.1f in time",
		batches, single, singleTook.Round(time.Millisecond), 4*batches, piped, took.Round(time.Millisecond),
		ratio, 4*singleTook.Seconds()/took.Seconds())
	if ratio < 4 {
		t.Errorf("16 in flight give %.1f times stop-and-wait, want 4", ratio)
	}
	r.checkContract(uint64(len(r.rep.headers)))
}
