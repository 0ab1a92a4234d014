package layer1_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// Without a quorum in its configuration, a client takes no block from the preferred endpoint alone.
func TestAMajorityOfEndpointsMustAgreeByDefault(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(3)
	liar, honest := quirk.Before(t, r.chain.URL()), quirk.Before(t, r.chain.URL())
	liar.With(otherHashes(1))
	head := r.chain.Head().Hash

	r.useEndpoints(1, liar.URL, honest.URL)
	if b, err := r.client.Block(t.Context(), layer1.Latest); err != nil || b.Hash == head {
		t.Fatalf("the first endpoint does not lie: block %x, %v", b.Hash, err)
	}
	r.useEndpoints(0, liar.URL, honest.URL, r.chain.URL())
	if b, err := r.client.Block(t.Context(), layer1.Latest); err != nil || b.Hash != head {
		t.Errorf("three endpoints: block %x, want %x: %v", b.Hash, head, err)
	}
	r.useEndpoints(0, liar.URL, honest.URL)
	if b, err := r.client.Block(t.Context(), layer1.Latest); !errors.As(err, new(*layer1.QuorumError)) {
		t.Errorf("two endpoints that differ: block %x, %v", b.Hash, err)
	}
	twice := layer1.ClientConfig{Endpoints: []string{liar.URL, liar.URL, honest.URL}, ChainID: r.chain.ChainID()}
	if twice.Validate() == nil {
		t.Error("an endpoint that is listed twice is a majority")
	}
}
