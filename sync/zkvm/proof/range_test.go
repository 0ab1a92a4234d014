package proof_test

import (
	"bytes"
	"context"
	"flag"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

//nolint:gochecknoglobals // a flag
var update = flag.Bool("update", false, "write the range's input anew, which must then be proved again")

// kept returns a file of the range: its input, or a result of proving it.
func kept(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata/range", name))
	must(t, err)
	return content
}

// proved is a proof of the range, and what verifies it.
type proved struct {
	registry *proof.Registry
	verifier proof.OnChain
	program  [32]byte
	proof    []byte
}

func programKey(t *testing.T, version uint32) [32]byte {
	t.Helper()
	text, err := zkvm.SP1Key(version)
	must(t, err)
	return common.HexToHash(text)
}

// The last step of `make prove-groth16`.
func TestProofUnderThePublishedKey(t *testing.T) {
	keyFile, proofFile := os.Getenv("HOLDFAST_GROTH16_KEY"), os.Getenv("HOLDFAST_GROTH16_PROOF")
	if proofFile == "" {
		t.Skip("needs SP1's proving key; run `make prove-groth16`")
	}
	file, err := os.ReadFile(keyFile)
	must(t, err)
	key := proof.Key{System: proof.SP1, File: file}
	versions, err := key.OnChain()
	must(t, err)
	p := proved{verifier: versions[0], program: programKey(t, rangeProgram)}
	p.registry, err = proof.NewRegistry(embedded.DefaultChainID, key)
	must(t, err)
	p.proof, err = os.ReadFile(proofFile)
	must(t, err)
	newRollup(t, p.verifier, p.program).finalize(p)
}

// finalize starts a cluster on the batches, and gives it the proof as a prover does. Bob is paid then, and not before.
func (r *rollup) finalize(p proved) {
	t, ctx := r.t, r.t.Context()
	if *update {
		must(t, os.WriteFile("testdata/range/range.input", r.input, 0o600))
		t.Skip("the range's input is written; prove it next")
	}
	if !bytes.Equal(r.input, kept(t, "range.input")) {
		t.Fatal("the rollup's batches are not those of testdata/range, which were proved")
	}
	leader, provers := r.startCluster(p)
	var job queue.Assignment
	lease := func() (ok bool) {
		var err error
		job, err = provers.AssignProof(queue.Request{Prover: "prover", Ranges: true})
		return err == nil
	}
	r.eventually("the range is committed, and wants a proof", lease)
	if journal := r.journal(); job.Program != p.program || !bytes.Equal(job.Public, journal.Append(nil)) {
		t.Fatalf("the cluster wants another proof: %+v", job)
	}
	if r.claim() == nil {
		t.Fatal("the withdrawal is paid without a proof")
	}
	_, _, err := provers.SubmitProof(ctx, job.ID, p.proof)
	must(t, err)
	r.eventually("both batches are final", func() bool { return leader.Machine.Cursor().Heads().Finalized == 2 })

	before, err := r.client.Balance(ctx, embedded.DevAddress(bob), layer1.Latest)
	must(t, err)
	must(t, r.claim())
	after, err := r.client.Balance(ctx, embedded.DevAddress(bob), layer1.Latest)
	must(t, err)
	if paid := after.Sub(after, before); paid.Cmp(big.NewInt(bought*gwei)) != 0 {
		t.Errorf("bob was paid %s wei, want %d", paid, bought*gwei)
	}
}

// claim has somebody else than bob claim his withdrawal.
func (r *rollup) claim() error {
	withdrawals, err := r.batches[1].Withdrawals()
	must(r.t, err)
	path, err := batch.ProveWithdrawal(withdrawals, 0)
	must(r.t, err)
	w := withdrawals[0]
	_, err = r.contract.Claim(r.t.Context(), r.signer(alice), r.batches[1].Header, w, path, w.Address)
	return err
}

// startCluster starts one replica with all duties, which begins with the rollup's state.
func (r *rollup) startCluster(p proved) (*inprocess.Replica, *manager.Prover) {
	t, ctx := r.t, r.t.Context()
	archive := da.Config{Primary: da.ProviderArchive, Codec: da.CodecZstd, ArchiveURL: "file://" + t.TempDir()}
	providers, err := da.Open(ctx, archive, r.contract, kzg.NewProver().Hash)
	must(t, err)
	t.Cleanup(func() { must(t, providers.Close()) })
	executor, err := zkvm.Open(ctx, zkvm.Config{CacheDir: zkvm.SharedCache(ctx)})
	must(t, err)
	t.Cleanup(func() { must(t, executor.Close(context.WithoutCancel(ctx))) })
	store, err := inputs.Open(t.TempDir(), 0)
	must(t, err)

	var m *manager.Manager
	nodes, err := inprocess.Start(inprocess.Options{
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
		Configure: func(c *cluster.Config) {
			c.Cluster = "range"
			seed := storage.SeedConfig{
				Cluster: c.Cluster, Lineage: r.batches[0].Header.Lineage, Peers: c.Peers, Index: r.index, Term: 1,
			}
			must(t, storage.Seed(c.DataDir, seed, r.writeSnapshot))
		},
		Attach: func(on *inprocess.Replica) (detach func(), err error) {
			m, err = manager.New(manager.Config{
				NodeID: on.ID, Interval: time.Second,
				Seal: manager.SealPolicy{MaxTransitions: 100, MaxBytes: 1 << 20, MaxAge: time.Hour},
				Proofs: &manager.ProofsConfig{
					System: cursor.ProofSP1, Programs: map[uint32][32]byte{rangeProgram: p.program},
					Verifier: p.registry, Inputs: store,
					Lease: time.Hour, Ranges: manager.RangePolicy{MaxAge: 1<<63 - 1, MaxTransitions: rangeSize},
				},
				L1: &manager.L1Config{
					Client: r.client, Contract: r.at.Contract, Submitter: r.signer(submitter), Prover: r.signer(prover),
					PollInterval: 50 * time.Millisecond, Depth: 1,
				},
			}, manager.Parts{
				Machine: on.Machine, Cluster: on.Node, Executor: executor, DA: providers, Logger: on.Logger,
				Evidence: evidence.NewStore(filepath.Join(on.Dir, "evidence"), evidence.Limits{}),
			})
			if err != nil {
				return nil, err
			}
			on.Node.RunDuties(m.Duties, timeout)
			watch, stop := context.WithCancel(ctx)
			var watching sync.WaitGroup
			watching.Go(func() { m.Watch(watch) })
			return func() { stop(); watching.Wait() }, nil
		},
	})
	must(t, err)
	t.Cleanup(func() { must(t, nodes.Close()) })
	return nodes.Replicas[0], m.Prover
}
