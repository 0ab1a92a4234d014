package published

// The root of sorted records needs only the right edge of their tree. Package tree would build all of it, which a
// stranger's data must not make a reader do.

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

const (
	maxKey, maxValue = 31, 30
	leafLabel        = 0xFFFF
)

var errStopped = errors.New("its withdrawals are not those of their batches")

// hashing is a stream of records that can be ascended once, and then has their root.
type hashing struct {
	in   io.Reader
	edge []branch // that lack their right child, from the top
	tail [32]byte // commitment of the complete subtree to the right of the edge
	last [maxKey]byte
}

type branch struct {
	left  [32]byte
	label int
}

// Ascend implements state.Ascender. It always begins with the prefix's first record.
func (h *hashing) Ascend(prefix, _ []byte, fn func(key, value []byte) bool) error {
	return tree.Records(h.in, func(key, value []byte) error {
		if bytes.HasPrefix(key, prefix) && !fn(key, value) {
			return errStopped
		}
		return h.add(key, value)
	})
}

func (h *hashing) add(key, value []byte) error {
	if len(key) == 0 || len(key) > maxKey || len(value) > maxValue {
		return tree.ErrEncoding
	}
	var leaf [64]byte
	leaf[0], leaf[32], leaf[33] = byte(len(key)), 1, byte(len(value))
	copy(leaf[1:], key)
	copy(leaf[34:], value)
	padded := [maxKey]byte(leaf[1:32])
	if h.tail != ([32]byte{}) {
		i := 0
		for i < maxKey && padded[i] == h.last[i] {
			i++
		}
		if i == maxKey {
			return tree.ErrPrefixKey
		}
		split := 8*i + bits.LeadingZeros8(padded[i]^h.last[i])
		h.closeBelow(split)
		h.edge = append(h.edge, branch{h.tail, split})
	}
	h.tail, h.last = commitment(leafLabel, &leaf), padded
	return nil
}

// closeBelow completes the branches that split at a later bit.
func (h *hashing) closeBelow(label int) {
	for n := len(h.edge) - 1; n >= 0 && h.edge[n].label > label; n-- {
		var children [64]byte
		copy(children[:], h.edge[n].left[:])
		copy(children[32:], h.tail[:])
		h.tail, h.edge = commitment(h.edge[n].label, &children), h.edge[:n]
	}
}

func (h *hashing) root() [32]byte {
	h.closeBelow(-1)
	return h.tail
}

func commitment(label int, input *[64]byte) (c [32]byte) {
	digest := sha256.Sum256(input[:])
	binary.BigEndian.PutUint16(c[:], uint16(label))
	copy(c[2:], digest[:])
	return c
}
