package server

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// finalMachine keeps only the state of its finalized batch.
type finalMachine struct {
	Machine
	final uint64
}

func (m *finalMachine) Status() fsm.Status {
	return fsm.Status{Heads: cursor.Heads{Finalized: m.final}, Versions: []uint64{m.final}}
}

// A read at a head succeeds although the head moves on and releases its batch. A read that names that batch fails.
func TestReadFollowsAHeadThatMoves(t *testing.T) {
	for exact, want := range map[uint64]error{0: nil, 4: fsm.ErrVersionReleased} {
		m := &finalMachine{final: 4}
		err := (&stateReader{machine: m}).atHead(pb.Head_HEAD_FINALIZED, exact, func(n uint64) error {
			if m.final = 5; n < m.final {
				return fsm.ErrVersionReleased
			}
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("batch %d: %v, want %v", exact, err, want)
		}
	}
}
