package layer1_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// stuckAt answers like a node that stopped at a head which a reorganization has replaced since.
func stuckAt(head uint64) quirk.Quirk {
	return func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			if q.Method != "eth_getBlockByNumber" {
				return next(ctx, q)
			}
			n, tagged := map[string]uint64{"latest": head, "safe": head - 2, "finalized": head - finalizedDepth}[q.Param(0)]
			if !tagged {
				n = hexutil.MustDecodeUint64(q.Param(0))
			}
			if n > head {
				return quirk.Result("null")
			}
			q.Params = []json.RawMessage{json.RawMessage(strconv.Quote(string(layer1.AtNumber(n)))), q.Params[1]}
			a := next(ctx, q)
			if a != nil && n == head {
				a.Result = withHash(a.Result, [32]byte{byte(n)})
			}
			return a
		}
	}
}

// An endpoint that is stuck on an abandoned branch causes no reorganization and no alarm, whether or not the blocks
// that replaced its own are final. The follower turns to the next endpoint.
func TestEndpointOnAnAbandonedBranchIsLeft(t *testing.T) {
	t.Parallel()
	for _, behind := range []uint64{2, finalizedDepth} {
		t.Run(fmt.Sprint(behind, " blocks behind"), func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.mine(3 * finalizedDepth)
			r.poll()
			stuck := quirk.Before(t, r.chain.URL())
			stuck.With(stuckAt(r.chain.Head().Number - behind))
			r.useEndpoints(1, stuck.URL, r.proxy.URL)
			r.poll()
			r.mine(1)
			r.poll()
			if at := r.rep.cursors().Follow().Latest; at.Hash != r.chain.Head().Hash || r.rep.reorgs != 0 {
				t.Errorf("followed to block %d of %d, with %d reorgs", at.Number, r.chain.Head().Number, r.rep.reorgs)
			}
			r.noAlarms()
		})
	}
}
