package layer1_test

import (
	"sync"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// A survey finds the limits of each make of endpoint, and does not mistake a rate limit for a missing method.
func TestSurvey(t *testing.T) {
	t.Parallel()
	chain, err := embedded.Start(t.Context(), embedded.Config{SafeDepth: 1, FinalizedDepth: 2})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	if _, err = chain.Mine(300); err != nil {
		t.Fatal(err)
	}
	most := map[string]uint64{"alchemy-free": 10, "infura": 100, "quicknode-free": 5}
	var all sync.WaitGroup
	for _, p := range quirk.Profiles() {
		before := quirk.Before(t, chain.URL())
		before.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
			if q.Method == "web3_clientVersion" { // the embedded chain does not state any
				return quirk.Result(`"` + p.Make + `/1"`)
			}
			return nil
		}))
		for _, q := range p.Quirks() {
			before.With(q)
		}
		c := newClient(t, chain.ChainID(), before.URL)
		all.Go(func() {
			s := c.Survey(t.Context(), [20]byte{1})[0]
			limit, limited := most[p.Make]
			if s.LogBlocks == 0 || limited && (s.LogBlocks > limit || 2*s.LogBlocks < limit) || !limited && s.LogBlocks < 128 {
				t.Errorf("%s: logs of %d blocks, the limit is %d", p.Make, s.LogBlocks, limit)
			}
			if s.Err != nil || s.Version != p.Make+"/1" || s.Safe == nil || s.Finalized == nil || s.Finalized.Number != 298 || !s.BlobFees {
				t.Errorf("%s: %+v", p.Make, s)
			}
			if s.States != 64 { // the chain keeps the newest 128
				t.Errorf("%s: states of %d blocks", p.Make, s.States)
			}
		})
	}
	all.Wait()
}
