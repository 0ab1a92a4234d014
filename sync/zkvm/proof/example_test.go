package proof_test

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// A proof holds for its own statement and for no other. The development system stands in for SP1, whose key is an operator's
// file.
func Example() {
	registry, err := proof.NewRegistry(1337, develop.Key())
	if err != nil {
		panic(err)
	}
	statement := proof.Statement{Program: [32]byte{1}, Public: []byte("the journal")}
	p, err := develop.Prove(statement)
	if err != nil {
		panic(err)
	}
	fmt.Println(registry.Verify(proof.Development, statement, p))

	statement.Public = []byte("another journal")
	fmt.Println(errors.Is(registry.Verify(proof.Development, statement, p), proof.ErrPairing))
	// Output:
	// <nil>
	// true
}
