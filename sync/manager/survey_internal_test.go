package manager

import (
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// The contract checks proofs of the cluster's program, version 1. That says nothing about a batch of another version.
func TestProofsCountByTheProgramOfEachBatch(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, address := t.Context(), embedded.DevAddress
	chain, err := embedded.Start(ctx, embedded.Config{Interval: 50 * time.Millisecond})
	check(err)
	t.Cleanup(func() { check(chain.Close()) })
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID()})
	check(err)
	t.Cleanup(client.Close)
	owner, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	verifier, err := layer1.DeployDevelopmentVerifier(ctx, client, owner, [32]byte{31: 7})
	check(err)
	deployed, err := layer1.Deploy(ctx, client, owner, layer1.DeployParams{
		Owner: address(0), Submitter: address(1), Prover: address(2), Guardian: address(3),
		ProgramVersion: 1, Verifier: verifier,
	})
	check(err)
	_, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
	m.l1 = &l1Reader{contract: layer1.NewContract(client, deployed.Contract)}
	for versions, want := range map[[3]uint32]bool{
		{1, 1, 1}: true, {2, 1, 1}: false, {1, 2, 1}: false, {1, 1, 2}: false,
	} {
		s, above := m.newSurvey(nil), make([]reconcile.Held, len(versions))
		for i, version := range versions {
			above[i].HeaderHash, above[i].Verified = cursor.Hash{byte(i)}, true
			s.known[above[i].HeaderHash] = &fetchedBatch{header: batch.Header{ProgramVersion: version}}
		}
		if got, failed := s.checksProofs(ctx, above); failed != nil || got != want {
			t.Errorf("verified batches of the programs %v: %t, %v", versions, got, failed)
		}
	}
}
