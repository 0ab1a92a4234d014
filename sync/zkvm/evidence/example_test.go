package evidence_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
)

// An executor stated a wrong root. The file alone shows later that the replica was right.
func Example() {
	ctx := context.Background()
	dir := must(os.MkdirTemp("", "holdfast-example"))
	defer func() { _ = os.RemoveAll(dir) }()
	task := newTask() // in a node: zkvm.Prepare
	result := must(honest{}.Execute(ctx, task.Input))
	result.Journal.PostRoot[0] ^= 1

	name := must(evidence.NewStore(dir, evidence.Limits{}).Write(evidence.Of(task, result, nil, "node2", 1000)))

	mismatch := must(evidence.Read(filepath.Join(dir, name)))
	replayed := must(evidence.Replay(ctx, honest{}, mismatch))
	fmt.Println("executed by", mismatch.Node, "- right side:", replayed.Right)
	// Output: executed by node2 - right side: replica
}
