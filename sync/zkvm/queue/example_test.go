package queue_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// Two batches wait. Each prover gets the oldest free one, and the first prover submits its proof.
func Example() {
	waiting := []queue.Job{{Batch: 1, HeaderHash: [32]byte{1}, Ready: true}, {Batch: 2, HeaderHash: [32]byte{2}, Ready: true}}
	q := queue.New(queue.Config{Waiting: func() []queue.Job { return waiting }})
	q.Begin(7) // the leader's term
	defer q.End()

	first, err := q.Assign(queue.Request{Prover: "alice", Worker: queue.Worker{1}})
	fmt.Println("alice has batch", first.Job.Batch, err)
	second, err := q.Assign(queue.Request{Prover: "bob", Worker: queue.Worker{2}})
	fmt.Println("bob has batch", second.Job.Batch, err)

	claimed, err := q.Claim(first.ID)
	waiting = waiting[1:] // the caller has verified and recorded the proof
	q.Finish(claimed, queue.Recorded)
	fmt.Println("proved", q.State().Totals.Proved, err)
	// Output:
	// alice has batch 1 <nil>
	// bob has batch 2 <nil>
	// proved 1 <nil>
}
