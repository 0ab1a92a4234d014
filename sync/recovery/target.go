package recovery

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Errors about targets.
var (
	// ErrTarget: the text names no target.
	ErrTarget = errors.New("recovery: want latest, finalized, batch N, block N or root 0x")
	// ErrNotOnL1: L1 holds no such batch.
	ErrNotOnL1 = errors.New("recovery: not on L1")
)

// TargetKind says how a Target names its state.
type TargetKind uint8

// Kinds of targets.
const (
	ToLatest    TargetKind = 1 + iota // newest batch that L1 holds
	ToFinalized                       // newest whose commit is in a finalized block
	ToBatch
	ToBlock // newest that was committed at or below an L1 block
	ToRoot  // the batch that ends at a root
)

// Target names the state to recover.
type Target struct {
	Kind   TargetKind
	Number uint64 // batch or block number
	Root   [32]byte
}

// ParseTarget reads "latest", "finalized", "batch N", "block N" or "root 0x…"; a colon may stand for the space.
func ParseTarget(text string) (Target, error) {
	word, rest, _ := strings.Cut(strings.ReplaceAll(text, ":", " "), " ")
	number, notNumber := strconv.ParseUint(rest, 10, 64)
	root, notHex := hex.DecodeString(strings.TrimPrefix(rest, "0x"))
	switch {
	case word == "latest" && rest == "":
		return Target{Kind: ToLatest}, nil
	case word == "finalized" && rest == "":
		return Target{Kind: ToFinalized}, nil
	case word == "batch" && notNumber == nil:
		return Target{Kind: ToBatch, Number: number}, nil
	case word == "block" && notNumber == nil:
		return Target{Kind: ToBlock, Number: number}, nil
	case word == "root" && notHex == nil && len(root) == 32:
		return Target{Kind: ToRoot, Root: [32]byte(root)}, nil
	}
	return Target{}, fmt.Errorf("%w; got %q", ErrTarget, text)
}

// String writes the target as ParseTarget reads it.
func (t Target) String() string {
	switch t.Kind {
	case ToLatest:
		return "latest"
	case ToFinalized:
		return "finalized"
	case ToBatch:
		return fmt.Sprintf("batch %d", t.Number)
	case ToBlock:
		return fmt.Sprintf("block %d", t.Number)
	case ToRoot:
		return fmt.Sprintf("root 0x%x", t.Root)
	}
	return "no target"
}

// choose finds the target's batch in a history. finalized is how many batches were committed in finalized blocks.
// A root needs the whole history, and a block the history back to a commit at or before it.
func (t Target) choose(h layer1.History, finalized uint64) (uint64, error) {
	last := h.State.LastCommitted
	switch t.Kind {
	case ToLatest:
		return last, nil
	case ToFinalized:
		return min(finalized, last), nil
	case ToBatch:
		if t.Number > last {
			return 0, fmt.Errorf("%w: batch %d, the newest is %d", ErrNotOnL1, t.Number, last)
		}
		return t.Number, nil
	case ToBlock:
		if t.Number > h.Block.Number {
			return 0, fmt.Errorf("%w: block %d, the newest is %d", ErrNotOnL1, t.Number, h.Block.Number)
		}
		for n := last; n > h.After; n-- {
			if h.Commit(n).Block <= t.Number {
				return n, nil
			}
		}
		return 0, nil
	case ToRoot:
		for n := last; n > 0; n-- { // several batches may end at one root: the newest counts
			if h.Commit(n).PostRoot == t.Root {
				return n, nil
			}
		}
		if t.Root == h.GenesisRoot && t.Root != ([32]byte{}) {
			return 0, nil // the book
		}
		return 0, fmt.Errorf("%w: no batch ends at root %x", ErrNotOnL1, t.Root)
	}
	return 0, ErrTarget
}
