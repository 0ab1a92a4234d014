package kzg_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// A transaction names its blob by a versioned hash, and its sidecar has the blob with commitment and proof.
func Example() {
	ctx, blobs := context.Background(), make([]da.Blob, 1)
	prover := kzg.NewProver()
	hash, err := prover.Hash(&blobs[0])
	if err != nil {
		panic(err)
	}
	sidecar, err := prover.Sidecar(ctx, kzg.Version0, blobs)
	if err != nil {
		panic(err)
	}
	fmt.Printf("hash %x..., %d proof, the sidecar fits: %t\n", hash[:4], len(sidecar.Proofs), sidecar.BlobHashes()[0] == hash)
	// Output:
	// hash 010657f3..., 1 proof, the sidecar fits: true
}
