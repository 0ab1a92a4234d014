package manager_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// The leader's duties seal the accepted transitions, archive the batch, and have the zkVM program execute it again. Without an
// L1 they end there.
func Example() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	dir, err := os.MkdirTemp("", "holdfast-example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	replicas, err := inprocess.Start(inprocess.Options{})
	check(err)
	defer func() { check(replicas.Close()) }()
	machine, node, logger := replicas.Replicas[0].Machine, replicas.Replicas[0].Node, replicas.Replicas[0].Logger

	archive, err := da.Open(ctx, da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "file://" + dir}, nil, nil)
	check(err)
	defer func() { check(archive.Close()) }()
	executor, err := compiled() // zkvm.Open, once for all tests
	check(err)
	m, err := manager.New(manager.Config{
		NodeID: "node1", Interval: time.Second,
		Seal: manager.SealPolicy{MaxTransitions: 100, MaxBytes: 1 << 20, MaxAge: 50 * time.Millisecond},
	}, manager.Parts{Machine: machine, Cluster: node, Executor: executor, DA: archive, Logger: logger})
	check(err)
	node.ServeExecutions(m.Executions.Execute)
	node.RunDuties(m.Duties, patience) // whenever this node leads

	for len(m.Status()) == 0 { // until they run
		time.Sleep(time.Millisecond)
	}
	opened, err := node.Propose(ctx, command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "sequencer", TimeMs: node.TimeMs()}.Append(nil))
	check(err)
	_, _, err = node.Submit(ctx, []command.Submission{
		{Session: opened.Session, Sequence: 1, Transition: command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 6}},
	}, nil)
	check(err)
	_, err = m.Synchronize(ctx, manager.HeadPublished, nil) // the two duties run side by side
	check(err)
	heads, err := m.Synchronize(ctx, manager.HeadExecuted, nil)
	check(err)
	fmt.Println("sealed", heads.Sealed, "published", heads.Published, "executed", heads.Executed, "committed", heads.Committed)
	// Output:
	// sealed 1 published 1 executed 1 committed 0
}
