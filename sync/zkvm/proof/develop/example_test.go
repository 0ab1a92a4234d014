package develop_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// Any statement has a development proof, so only development chains take the key.
func Example() {
	statement := proof.Statement{Program: develop.Program([32]byte{0xff}), Public: []byte("anything at all")}
	p, err := develop.Prove(statement)
	fmt.Println(len(p), "bytes", err)

	registry, err := proof.NewRegistry(1337, develop.Key())
	if err != nil {
		panic(err)
	}
	fmt.Println(registry.Verify(proof.Development, statement, p))
	_, err = proof.NewRegistry(1, develop.Key())
	fmt.Println(err)
	// Output:
	// 260 bytes <nil>
	// <nil>
	// development verifying key: chain 1 is no development chain
}
