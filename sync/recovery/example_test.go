package recovery_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A cluster is lost, and its archive is left. The recovery executes the archived batch again and makes a data directory.
func Example() {
	ctx := context.Background()
	dir := must(os.MkdirTemp("", "holdfast-example"))
	defer func() { _ = os.RemoveAll(dir) }()
	providers := must(da.Open(ctx, da.Config{Primary: da.ProviderArchive, ArchiveURL: "file://" + dir}, nil, nil))
	defer func() { _ = providers.Close() }()
	genesis := command.Genesis{Lineage: [16]byte{1}, ProgramVersion: 1, PayloadKind: 1, Limits: command.DefaultLimits(), TimeMs: 1}
	sealed := sealOneBatch(genesis)
	must(providers.Archive().Publish(ctx, sealed.Header, sealed.Payload))

	config := recovery.Config{
		Set: providers, Genesis: genesis, Directory: filepath.Join(dir, "data"),
		Cluster: storage.SeedConfig{
			Cluster: "holdfast", LogStore: storage.StoreBoltDB, Peers: []cluster.Peer{{ID: "node1", Addr: "127.0.0.1:7101"}},
		},
	}
	plan := must(recovery.PlanDA(ctx, config, sealed.Header.PostRoot)) // with an L1: PlanL1
	report := must(plan.Run(ctx))
	fmt.Println("batch", report.Batch, "from", report.From, "under a new lineage:", report.Lineage != report.OldLineage)
	// Output: batch 1 from genesis under a new lineage: true
}

// sealOneBatch plays the lost cluster.
func sealOneBatch(genesis command.Genesis) *fsm.SealedBatch {
	m := fsm.New(fsm.Config{})
	defer m.Close()
	apply := func(kind command.Type, body []byte) *fsm.Result {
		return m.Apply(&raft.Log{Index: m.AppliedIndex() + 1, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result)
	}
	apply(command.TypeGenesis, genesis.Append(nil))
	session := apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "s", TimeMs: 2}.Append(nil)).Session
	apply(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{TimeMs: 3, Submissions: []command.Submission{
		{Session: session, Sequence: 1, Transition: command.Transition{Kind: command.RegisterAsset, Asset: 1}},
	}}))
	apply(command.TypeSeal, command.Seal{Number: 1, TimeMs: 4, ProgramVersion: 1}.Append(nil))
	return must(m.Sealed(1))
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
