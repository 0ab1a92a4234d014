package layer1_test

import (
	"encoding/json"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// The guardian reverts a batch, and somebody commits it again. Only the logs show that.
func TestTheFollowerHaltsForARevertThatNoStateShows(t *testing.T) {
	t.Parallel()
	for name, around := range map[string]func(r *rig, revert func()){
		"at once": func(_ *rig, revert func()) { revert() },
		"under the next leader": func(r *rig, revert func()) {
			revert()
			r.mine(3 * layer1.MaxReorg)
			r.failover(nil)
		},
		"in logs that come late": func(r *rig, revert func()) {
			r.mine(8)
			r.poll()
			revert()
			r.proxy.With(quirk.Edited("eth_getLogs", func(quirk.Request, []byte) []byte { return []byte("[]") }))
			r.poll()
			r.proxy.Mend()
			r.mine(1)
		},
		"right after logs that have expired": func(r *rig, revert func()) {
			r.mine(20)
			oldest := r.chain.Head().Number
			revert()
			r.mine(3 * layer1.MaxReorg)
			r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				var f struct{ FromBlock hexutil.Uint64 }
				if q.Method == "eth_getLogs" && json.Unmarshal(q.Params[0], &f) == nil && uint64(f.FromBlock) < oldest {
					return quirk.Error(4444, "pruned history unavailable")
				}
				return nil
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.rep.seal(t, 1)
			r.mustCommit(1, 1)
			var commit types.Transaction
			if err := commit.UnmarshalBinary(r.anchorAt(0).Attempts[0].RawTx); err != nil {
				t.Fatal(err)
			}
			r.settle("committed", committed(1))
			around(r, func() {
				r.foreignTx(guardianKey, r.contract, contract.NewHoldfast().PackRevertBatches(1, nil))
				r.mine(1)
				r.foreignTx(submitterKey, r.contract, commit.Data())
				r.mine(1)
			})
			r.poll()
			if revert, _ := r.rep.cursors().OpenRevert(); revert.First != 1 || !r.rep.cursors().Halted(cursor.ScopeAnchoring) {
				t.Errorf("halts: %+v", r.rep.cursors().Halts())
			}
		})
	}
}
