package layer1_test

import (
	"context"
	"errors"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// rigWithAdapter has three committed batches on a contract whose adapter is created by this code.
func rigWithAdapter(t *testing.T, code string) *rig {
	t.Helper()
	r := newRig(t)
	whileMining(t, r.chain, func(ctx context.Context) error {
		adapter, err := layer1.Transact(ctx, r.client, devSigner(t, ownerKey), nil, nil, common.FromHex(code))
		if err != nil {
			return err
		}
		p := deployParams()
		p.Verifier = adapter.Contract
		d, err := layer1.Deploy(ctx, r.client, devSigner(t, ownerKey), p)
		r.contract = d.Contract
		return err
	})
	r.reset()
	r.rep.seal(t, 3)
	r.mustCommit(1, 3)
	r.settle("committed", committed(3))
	return r
}

// A verifier may need more than the allowance, for example after a fork. The estimate raises the limit of the rehearsed
// anchor and of those behind it, so none fails on L1.
func TestLimitFollowsTheEstimate(t *testing.T) {
	t.Parallel()
	r := rigWithAdapter(t, "0x66620983A05150005f5260076019f3") // takes every proof, and 800,000 gas for its memory
	for n := uint64(1); n <= 3; n++ {
		if err := r.verify(n, n); err != nil {
			t.Fatal(err)
		}
	}
	r.settle("verified", func(h cursor.Heads) bool { return h.Proven == 3 })
	if got := r.nonce(proverKey); got != 3 {
		t.Errorf("%d transactions for 3 verifications", got)
	}
}

// A verification that no transaction has enough gas for would fail on L1 each time, and pay for that. It is not sent.
func TestTooLittleGasIsNotPaidFor(t *testing.T) {
	t.Parallel()
	r := rigWithAdapter(t, "0x6662FFFFFF5150005f5260076019f3") // 500 million gas for its memory
	for range 4 {
		var answer *layer1.AnswerError
		if err := r.verify(1, 1); !errors.As(err, &answer) {
			t.Errorf("verify: %v", err)
		}
		r.mine(1 + depth)
		r.poll()
	}
	if got := r.nonce(proverKey); got != 0 {
		t.Errorf("%d verifications failed on L1", got)
	}
}

// Anchors that were signed under Osaka land under Amsterdam, the first commit among them, and so do later ones. No
// transaction fails.
func TestAnchoringCrossesAmsterdam(t *testing.T) {
	t.Parallel()
	const fork = 40
	for name, commit := range map[string]func(r *rig, first, last uint64) error{
		"blobs": (*rig).commitBlobs,
		"call data": func(r *rig, first, last uint64) error {
			envelopes := make([]da.Envelope, last-first+1)
			for i := range envelopes {
				envelopes[i] = da.Envelope{Codec: da.CodecRaw, Size: 20_000, Data: make([]byte, 20_000)}
			}
			cargo, err := da.LoadCalldata(envelopes, 120_000)
			return errors.Join(err, r.commits.Commit(r.t.Context(), r.rep.cursors().Epoch().Counter, r.rep.headers[first-1:last], cargo))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRigFor(t, embedded.Config{SafeDepth: safeDepth, FinalizedDepth: finalizedDepth, AmsterdamBlock: fork}, 2)
			r.blobs(nil)
			r.mineEmpty(fork - 1 - int(r.chain.Head().Number))
			r.poll()
			r.rep.seal(t, 4)
			if err := errors.Join(commit(r, 1, 1), commit(r, 2, 2)); err != nil {
				t.Fatal(err)
			}
			r.settle("committed across the fork", committed(2))
			if err := errors.Join(commit(r, 3, 4), r.verify(1, 1), r.verify(2, 2)); err != nil {
				t.Fatal(err)
			}
			r.settle("anchored after the fork", func(h cursor.Heads) bool { return h.Committed == 4 && h.Proven == 2 })
			if commits, verifications := r.nonce(submitterKey), r.nonce(proverKey); commits != 3 || verifications != 2 {
				t.Errorf("%d commits and %d verifications were paid for", commits, verifications)
			}
			r.noAlarms()
		})
	}
}

// Under Amsterdam a long commit needs more gas than a transaction may have under Osaka.
func TestLongCommitsUnderAmsterdam(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, configFor(t, cost.Amsterdam))
	r.rep.seal(t, 151)
	r.mustCommit(1, 1)
	r.mustCommit(2, 151) // behind another, so without a rehearsal
	r.settle("committed", committed(151))
	if got := r.nonce(submitterKey); got != 2 {
		t.Errorf("%d transactions for 2 commits", got)
	}
}
