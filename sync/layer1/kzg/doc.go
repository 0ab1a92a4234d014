// Package kzg makes the KZG commitments, versioned hashes and proofs of a blob transaction (EIP-4844, and the cell proofs of
// EIP-7594), with go-ethereum's pure-Go library.
//
//	prover := kzg.NewProver()
//	hash, err := prover.Hash(&blobs[0])                      // the transaction names the blob by it
//	sidecar, err := prover.Sidecar(ctx, kzg.Version0, blobs) // goes to the pool with the transaction
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Call [Warm] in a goroutine of its own at start. The first use of the library reads its trusted setup, which takes seconds.
//     After that a commitment costs tens of milliseconds of one core, a blob proof as much, and the cell proofs of one blob
//     several times that.
//   - Ask for the sidecar that the chain's fork needs: version 0 with one proof per blob before Osaka, and version 1 with 128
//     cell proofs per blob from Osaka on.
//   - Share one [Prover]; it may be used concurrently. It caches the commitments and proofs of the blobs that it saw last,
//     because a transaction is made, sent again and replaced with the same blobs.
package kzg
