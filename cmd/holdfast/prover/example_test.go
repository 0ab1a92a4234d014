package prover_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
)

// Any program can be a prover: it finds the job in its environment and on its standard input, and prints the proof.
func Example() {
	p := prover.Exec{Command: []string{"sh", "-c", `printf "proof of batch $HOLDFAST_BATCH from $(cat)"`}}
	proof, err := p.Prove(context.Background(), prover.Job{Batch: 7, Input: []byte("its input"), MaxProofBytes: 64})
	if err != nil {
		panic(err)
	}
	fmt.Println(string(proof))
	// Output: proof of batch 7 from its input
}
