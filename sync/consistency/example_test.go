package consistency_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
)

// replica has a cursor and keeps no headers, which only the checks of DA read.
type replica struct{ cursor *cursor.Cursor }

func (r replica) Cursor() *cursor.Cursor { return r.cursor }

func (replica) SealedHeader(uint64) (*fsm.SealedBatch, error) { return nil, fsm.ErrVersionReleased }

// The zkVM layer states another root for batch 1 than the replica sealed.
func Example() {
	local := replica{cursor.New()} // in a node: *fsm.Machine
	header := cursor.Hash{1}
	local.cursor.Seal(cursor.Batch{Number: 1, HeaderHash: header, Root: cursor.Hash{2}, FirstSequence: 1, LastSequence: 9})
	checker := consistency.New(consistency.Config{Local: local})
	fmt.Println(checker.Check(context.Background()).Worst().Finding)

	wrong := cursor.Executed{Batch: 1, Sealed: header, Root: cursor.Hash{3}, HeaderHash: header, Node: "node2"}
	if err := local.cursor.Apply(wrong, cursor.Context{}); err != nil {
		panic(err)
	}
	worst := checker.Check(context.Background()).Worst()
	fmt.Println(worst.Pair, worst.Finding, "at batch", worst.Batch, "stops anchoring:", worst.Finding.Stops())
	// Output:
	// consistent
	// local_zkvm divergent at batch 1 stops anchoring: true
}
