//go:build wasip1

package main

import (
	"unsafe"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// These functions are in the host module "holdfast". Pointers and lengths refer to this program's linear memory.
// The host keeps no pointer after the call, and does not call back.

//go:wasmimport holdfast input_size
func hostInputSize() uint32

//go:wasmimport holdfast input_read
func hostInputRead(dst unsafe.Pointer)

//go:wasmimport holdfast sha256_blocks
func hostSHA256Blocks(digests, blocks unsafe.Pointer, n uint32)

//go:wasmimport holdfast pulse
func hostPulse()

//go:wasmimport holdfast output
func hostOutput(src unsafe.Pointer, size uint32)

//go:wasmimport holdfast refuse
func hostRefuse(code uint32, message unsafe.Pointer, size uint32)

var execute = guest.Run

func readInput() ([]byte, error) {
	input := make([]byte, hostInputSize())
	if len(input) > 0 {
		hostInputRead(unsafe.Pointer(unsafe.SliceData(input)))
	}
	return input, nil
}

func writeOutput(output []byte) error {
	hostOutput(unsafe.Pointer(unsafe.SliceData(output)), uint32(len(output)))
	return nil
}

func refuse(err error) {
	message := err.Error()
	hostRefuse(uint32(guest.CodeOf(err)), unsafe.Pointer(unsafe.StringData(message)), uint32(len(message)))
}

func pulse() { hostPulse() }

// hasher has the host hash the tree. A block would take this program 3 µs.
func hasher() tree.Hasher {
	return func(digests, blocks []byte) {
		n := len(blocks) / 64
		if n == 0 {
			return
		}
		_ = digests[:n*32] // the host writes these bytes
		hostSHA256Blocks(unsafe.Pointer(unsafe.SliceData(digests)), unsafe.Pointer(unsafe.SliceData(blocks)), uint32(n))
	}
}
