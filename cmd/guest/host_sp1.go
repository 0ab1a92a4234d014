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

// The input is in memory that nothing else uses: above the program, and below the memory of mmap
// (sync/zkvm/build/sp1/runtime.s). The prover chooses its length, so the length is bounded.
const (
	inputBase = 0x9000_0000
	maxInput  = 1 << 30
)

//go:noescape
func ecall(number, a0, a1, a2 uintptr) uintptr

func readInput() ([]byte, error) {
	size := ecall(callHintLen, 0, 0, 0)
	if size > maxInput {
		return nil, fmt.Errorf("an input of %d bytes is too long; at most %d are taken", size, maxInput)
	}
	ecall(callHintRead, inputBase, size, 0)
	base := uintptr(inputBase)
	return unsafe.Slice(*(**byte)(unsafe.Pointer(&base)), size), nil
}

// writeOutput commits to the journal alone, because the contract rebuilds the public values and has no diff. The diff goes
// to SP1's queue of hints, which no proof covers and only tests read.
func writeOutput(output []byte) error {
	journal := output[:guest.JournalSize]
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
