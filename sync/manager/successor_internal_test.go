package manager

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

func TestTheFenceWithAnL1ThatHangs(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	endpoint := quirk.Before(t, "")
	endpoint.With(quirk.Silent)
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{endpoint.URL}, ChainID: 1337, Timeout: time.Hour,
	})
	check(err)
	t.Cleanup(client.Close)
	signer, err := layer1.NewKeySigner(embedded.DevKey(0))
	check(err)
	_, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"}, fsm.Version)
	m.l1 = &l1Reader{config: L1Config{Client: client}, contract: layer1.NewContract(client, [20]byte{})}
	f := newSuccessorFence(m.replica)
	check(f.board().Write(t.Context(), signer, [16]byte{1}, layer1.Block{Number: 10}))
	if why := f.refusal(); why != "" {
		t.Fatalf("without a successor: %s", why)
	}

	check(f.board().Write(t.Context(), signer, [16]byte{2}, layer1.Block{Number: 11}))
	f.fromArchive.Load().asked = time.Now().Add(-maxLookAge)
	if f.refusal() == "" {
		t.Fatal("a process that was suspended does not look again")
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if f.readArchive(ended, time.Hour); f.fromArchive.Load().err == nil || f.refusal() == "" {
		t.Fatalf("after a failed reading: %+v", f.fromArchive.Load())
	}
	check(f.board().Archive.Remove(t.Context(), f.board().Name([16]byte{2})))
	if f.readArchive(t.Context(), time.Hour); f.refusal() != "" {
		t.Error("a notice counts after an operator has removed it")
	}
}
