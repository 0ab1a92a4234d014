package recovery

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// headerChain lists the batches that lead to a recovery's target, by their header hashes. The hashes come from L1, or without
// an L1 from the archive. Every state that the recovery loads or rebuilds is compared with them.
type headerChain struct {
	wanted  []Wanted // batches unknown+1 to the target's
	unknown uint64   // batches whose commits are not read yet or, without an L1, whose headers are lost
	genesis [32]byte // root that batch 1 follows: zero, or a book's
}

// last returns the number of the target's batch.
func (c *headerChain) last() uint64 { return c.unknown + uint64(len(c.wanted)) }

// after returns the wanted batches above batch n, which is not below c.unknown.
func (c *headerChain) after(n uint64) []Wanted { return c.wanted[n-c.unknown:] }

// hashOf returns the header hash of a wanted batch.
func (c *headerChain) hashOf(n uint64) [32]byte { return c.after(n - 1)[0].HeaderHash }

// checkStart returns an error if the replay cannot begin at a checkpoint: its batch must be one of the chain's.
func (c *headerChain) checkStart(l archive.Listed) error {
	switch m := l.Manifest; {
	case m == nil:
		return l.Err
	case m.Batch == 0 && c.genesis == ([32]byte{}):
		return fmt.Errorf("it holds no batch")
	case m.Batch == 0 && m.Root != c.genesis:
		return fmt.Errorf("%w: it holds the book of root %x, the history began with %x", ErrUnanchored, m.Root, c.genesis)
	case m.Batch == 0:
		return nil
	case m.Batch > c.last():
		return fmt.Errorf("its batch %d is above the target", m.Batch)
	case m.Batch <= c.unknown:
		return fmt.Errorf("the archive lacks batch %d, which comes after its batch %d", c.unknown+1, m.Batch)
	case c.hashOf(m.Batch) != m.HeaderHash:
		return fmt.Errorf("%w: batch %d has header %x, L1 holds %x", ErrUnanchored, m.Batch, m.HeaderHash, c.hashOf(m.Batch))
	}
	return nil
}

// checkEnd compares the rebuilt state with the chain's last batch, and returns that batch.
func (c *headerChain) checkEnd(state *fsm.Replayer) (*fsm.SealedBatch, error) {
	number, root := state.Newest()
	if len(c.wanted) == 0 && number == 0 && root == c.genesis { // batch 0 has no header
		g := state.Genesis()
		return &fsm.SealedBatch{Header: batch.Header{
			PostRoot: root, LastSequence: state.Sequence(), PayloadKind: batch.PayloadKind(g.PayloadKind), ProgramVersion: g.ProgramVersion,
		}}, nil
	}
	newest, err := state.Sealed(number)
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	if want := c.wanted[len(c.wanted)-1]; number != want.Number || newest.Hash != want.HeaderHash || root != newest.Header.PostRoot {
		return nil, fmt.Errorf("%w: rebuilt batch %d, header %x; wanted %d, %x", ErrUnanchored, number, newest.Hash, want.Number, want.HeaderHash)
	}
	return newest, nil
}
