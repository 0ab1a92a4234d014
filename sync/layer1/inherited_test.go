package layer1_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
)

// recoverAt gives the rig the cursor of a recovery that has found batch 1 finalized at a block.
func (r *rig) recoverAt(block uint64) {
	r.t.Helper()
	h := r.rep.headers[0]
	first := cursor.Batch{Number: 1, HeaderHash: h.Hash(), Root: h.PostRoot, FirstSequence: 1, LastSequence: 1}
	err := r.rep.cur.Renew(cursor.Standing{
		Lineage: [16]byte{0xee}, Batches: []cursor.Batch{first}, Applied: 1, Committed: 1, Proven: 1, Finalized: 1,
		Block: cursor.BlockRef{Number: block},
	}, cursor.Context{MinVersion: cursor.TypedHalts})
	if err != nil {
		r.t.Fatal(err)
	}
	r.follower = r.newFollower()
}

func TestFollowingBeginsAtTheRecoverysBlock(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.poll()
	r.mustCommit(1, 1)
	r.settle("committed", func(h cursor.Heads) bool { return h.Committed == 1 })
	awaited := r.chain.Head().Number + 1
	r.recoverAt(awaited)
	for _, want := range []uint64{0, awaited} {
		r.poll()
		if got := r.rep.cursors().Follow().Latest.Number; got != want {
			t.Errorf("at head %d the follow point is %d, want %d", r.chain.Head().Number, got, want)
		}
		r.mine(1)
	}
}

// A shorter chain without the contract, or with a new one at its address, does not pass for an endpoint that lags.
func TestRecoveredClusterOnAChainThatWasReset(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.recoverAt(1000)
	for _, contract := range [][20]byte{r.contract, {0xdd}} {
		err := r.newFollowerWith(func(c *anchoring.FollowerConfig) { c.Contract = contract }).Poll(t.Context())
		if _, another := errors.AsType[*anchoring.AnotherChainError](err); !another {
			t.Errorf("contract %x: %v, want another chain", contract, err)
		}
	}
}

// Before the first commit, only a missing contract shows a reset: a contract without batches is the expected one.
func TestRecoveredDepositsOnAChainThatWasReset(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	err := r.rep.cur.Renew(cursor.Standing{
		Lineage: [16]byte{0xee}, Applied: 1, InboxNext: 1, InboxHash: [32]byte{1}, Block: cursor.BlockRef{Number: 1000},
	}, cursor.Context{MinVersion: cursor.TypedHalts})
	if err != nil {
		t.Fatal(err)
	}
	if err = r.newFollower().Poll(t.Context()); err != nil {
		t.Errorf("an endpoint that lags: %v", err)
	}
	err = r.newFollowerWith(func(c *anchoring.FollowerConfig) { c.Contract = [20]byte{0xdd} }).Poll(t.Context())
	if _, another := errors.AsType[*anchoring.AnotherChainError](err); !another {
		t.Errorf("without the contract: %v, want another chain", err)
	}
}
