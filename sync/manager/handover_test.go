package manager_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// host is what one replica reaches the outside through.
type host struct {
	endpoint *quirk.Endpoint
	signer   *flakySigner
	mount    string // a link to the shared archive
}

// Every host has the fault at first, so leadership stays. Then one follower is repaired, and takes over.
func TestLeaderHandsOverToAReplicaThatCanWork(t *testing.T) {
	t.Parallel()
	r, hosts := &rig{t: t}, map[string]*host{}
	r.clientOf = func(id string) *layer1.Client {
		hosts[id] = &host{
			quirk.Before(t, r.chain.URL()), &flakySigner{Signer: r.signer(submitterKey)},
			filepath.Join(t.TempDir(), "archive"),
		}
		return r.dialL1(5*time.Second, hosts[id].endpoint.URL)
	}
	r.ownParts = func(id string) (layer1.Signer, *da.Set) {
		r.check(os.Symlink(r.archiveDir, hosts[id].mount))
		config := da.Config{Primary: r.primary, Codec: da.CodecZstd, ArchiveURL: "file://" + hosts[id].mount}
		set, err := da.Open(t.Context(), config, r.l1Contract(), r.prover.Hash)
		r.check(err)
		t.Cleanup(func() { r.check(set.Close()) })
		return hosts[id].signer, set
	}
	startRig(r)
	for _, fault := range []struct {
		name  string
		cause func(*host) (repair func())
	}{
		{"L1", func(h *host) func() {
			down := func(quirk.Request) *quirk.Answer { return quirk.Error(-32000, "down") }
			return h.endpoint.With(quirk.Instead(down))
		}},
		{"the signer", func(h *host) func() {
			h.signer.down.Store(true)
			return func() { h.signer.down.Store(false) }
		}},
		{"the archive", func(h *host) func() {
			point := func(target string) {
				r.check(os.Symlink(target, h.mount+".new"))
				r.check(os.Rename(h.mount+".new", h.mount))
			}
			point(h.mount) // a loop
			return func() { point(r.archiveDir) }
		}},
	} {
		first, repairs := r.leader(), map[string]func(){}
		for id, h := range hosts {
			repairs[id] = fault.cause(h)
		}
		searched := r.searches.Load()
		r.submit(5)
		r.eventually("a search for a replica with "+fault.name, func() bool { return r.searches.Load() > searched })
		if r.leader() != first {
			t.Fatalf("leadership moved, although nobody has %s", fault.name)
		}
		able := r.replicas[(slices.Index(r.replicas, first)+2)%3]
		repairs[able.id]()
		delete(repairs, able.id)
		r.eventually("the replica with "+fault.name+" leads", func() bool { return r.leading() == able })
		r.awaitFinal()
		for _, repair := range repairs {
			repair()
		}
	}
}
