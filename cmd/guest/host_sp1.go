//go:build sp1

package main

// In SP1, a zkVM, the input is the hint and the journal the public values. SP1's precompiles hash the tree. `go generate
// ./sync/zkvm` builds the program with this file. sync/zkvm/build/SOUNDNESS.md says which values the prover can choose.

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"unsafe"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// SP1's calls.
const (
	callWrite          = 0x02
	callCommit         = 0x10
	callCommitDeferred = 0x1A
	callHintLen        = 0xF0
	callHintRead       = 0xF1
	callSHAExtend      = 0x00_30_01_05

	fdStderr       = 2
	fdPublicValues = 13
	fdHint         = 14
)

// Memory that nothing else uses: above the program and its image, and below the memory of mmap
// (sync/zkvm/build/sp1/runtime.s). A restart leaves it as it is.
const (
	keptBase  = 0x8800_0000
	inputBase = 0x9000_0000
)

// kept is all that the program knows after a restart.
type kept struct {
	restarted uint64 // the program's entry writes 0, and a restart 1; until then the other fields are unwritten
	size      uintptr
	progress  guest.Range
}

func at[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

//go:noescape
func ecall(number, a0, a1, a2 uintptr) uintptr

// restart begins the program again with the variables that it was loaded with. It does not return.
func restart()

// readInput takes the input from SP1 in the first run. The prover chooses its length, so the length is bounded.
func readInput() ([]byte, error) {
	k := at[kept](keptBase)
	if k.restarted == 0 {
		*k = kept{size: ecall(callHintLen, 0, 0, 0)}
		if k.size > guest.MaxInput {
			return nil, fmt.Errorf("an input of %d bytes is too long; at most %d are taken", k.size, guest.MaxInput)
		}
		ecall(callHintRead, inputBase, k.size, 0)
	}
	return unsafe.Slice(at[byte](inputBase), k.size), nil
}

// execute restarts the program after each batch of a range but the last. Nothing frees memory in SP1, so that is how
// every batch comes to use the same.
func execute(input []byte, host guest.Host) ([]byte, error) {
	if !guest.IsRange(input) {
		return guest.Run(input, host)
	}
	output, err := at[kept](keptBase).progress.Step(input, host)
	if output == nil && err == nil {
		restart()
	}
	return output, err
}

// writeOutput commits to the journal alone, because the contract rebuilds the public values and has no diff. The diff goes
// to SP1's queue of hints, which no proof covers and only tests read.
func writeOutput(output []byte) error {
	journal := output[:min(len(output), guest.JournalSize)] // a range's is shorter, and has no diff
	write(fdPublicValues, journal)
	write(fdHint, output[len(journal):])
	digest := sha256.Sum256(journal)
	for i := range uintptr(8) {
		ecall(callCommit, i, uintptr(binary.LittleEndian.Uint32(digest[4*i:])), 0)
		ecall(callCommitDeferred, i, 0, 0) // the program verified no proofs
	}
	return nil
}

func refuse(err error) { write(fdStderr, []byte(err.Error()+"\n")) }

func write(fd uintptr, data []byte) {
	ecall(callWrite, fd, uintptr(unsafe.Pointer(unsafe.SliceData(data))), uintptr(len(data)))
}

func pulse() {}

// SP1's SHA-256 takes and returns 32-bit numbers, each in a 64-bit word.
var (
	initial = [8]uint64{
		0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
	}
	padding = [64]uint64{0: 1 << 31, 15: 512} // the second block of a message of 64 bytes
)

// ecallSHA256 hashes a block, which must be aligned to 8 bytes, in three calls.
//
//go:noescape
func ecallSHA256(digest *[32]byte, block *[64]byte)

// hasher hashes the tree with SP1's precompiles. tree.FromWitness promises it one aligned block at a time.
func hasher() tree.Hasher {
	ecall(callSHAExtend, uintptr(unsafe.Pointer(&padding)), 0, 0)
	return func(digest, block []byte) {
		if len(block) != 64 {
			panic("guest: the hasher takes one block")
		}
		ecallSHA256((*[32]byte)(digest), (*[64]byte)(block))
	}
}
