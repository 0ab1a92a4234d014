package replay

import (
	"errors"
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// Errors of a replay.
var (
	// ErrUnanchored: the rebuilt state is not the one that L1 anchors.
	ErrUnanchored = errors.New("recovery: not the state that L1 anchors")
	// ErrNoBook: the history began with a book, and the archive does not hold it.
	ErrNoBook = errors.New("recovery: the archive does not hold the book that this history began with")
)

// Chain lists the batches that lead to a replay's target, by their header hashes. The hashes come from L1, or without
// an L1 from the archive. Every state that is loaded or rebuilt is compared with them.
type Chain struct {
	Wanted  []Wanted // batches Unknown+1 to the target's
	Unknown uint64   // batches whose commits are not read yet or, without an L1, whose headers are lost
	Genesis [32]byte // root that batch 1 follows: zero, or a book's
}

// Last returns the number of the target's batch.
func (c *Chain) Last() uint64 { return c.Unknown + uint64(len(c.Wanted)) }

// After returns the wanted batches above batch n, which is not below c.Unknown.
func (c *Chain) After(n uint64) []Wanted { return c.Wanted[n-c.Unknown:] }

// HashOf returns the header hash of a wanted batch.
func (c *Chain) HashOf(n uint64) [32]byte { return c.After(n - 1)[0].HeaderHash }

// CheckStart returns an error if the replay cannot begin at a checkpoint: its batch must be one of the chain's.
func (c *Chain) CheckStart(l archive.Listed) error {
	switch m := l.Manifest; {
	case m == nil:
		return l.Err
	case m.Batch == 0 && c.Genesis == ([32]byte{}):
		return fmt.Errorf("it holds no batch")
	case m.Batch == 0 && m.Root != c.Genesis:
		return fmt.Errorf("%w: it holds the book of root %x, the history began with %x", ErrUnanchored, m.Root, c.Genesis)
	case m.Batch == 0:
		return nil
	case m.Batch > c.Last():
		return fmt.Errorf("its batch %d is above the target", m.Batch)
	case m.Batch <= c.Unknown:
		return fmt.Errorf("the archive lacks batch %d, which comes after its batch %d", c.Unknown+1, m.Batch)
	case c.HashOf(m.Batch) != m.HeaderHash:
		return fmt.Errorf("%w: batch %d has header %x, L1 holds %x", ErrUnanchored, m.Batch, m.HeaderHash, c.HashOf(m.Batch))
	}
	return nil
}

// Load reads and closes a snapshot, which must be of the chain's batch want.
func (c *Chain) Load(config fsm.Config, snapshot io.ReadCloser, want uint64) (*fsm.Replayer, error) {
	defer snapshot.Close() //nolint:errcheck // read only
	state, err := fsm.ReplayFrom(config, snapshot)
	if err != nil {
		return nil, err
	}
	n, root := state.Newest()
	if n != want {
		return nil, fmt.Errorf("%w: it ends at batch %d, and its description says %d", archive.ErrDamaged, n, want)
	}
	if n == 0 {
		if root != c.Genesis {
			return nil, fmt.Errorf("%w: the book has root %x, the history began with %x", ErrUnanchored, root, c.Genesis)
		}
		return state, nil
	}
	b, err := state.Sealed(n)
	if err != nil {
		return nil, err
	}
	if hash := c.HashOf(n); b.Hash != hash {
		return nil, fmt.Errorf("%w: batch %d has header %x, want %x", ErrUnanchored, n, b.Hash, hash)
	}
	return state, nil
}

// CheckEnd compares the rebuilt state with the chain's last batch, and returns that batch.
func (c *Chain) CheckEnd(state *fsm.Replayer) (*fsm.SealedBatch, error) {
	number, root := state.Newest()
	if len(c.Wanted) == 0 && number == 0 && root == c.Genesis { // batch 0 has no header
		g := state.Genesis()
		return &fsm.SealedBatch{Header: batch.Header{
			PostRoot: root, LastSequence: state.Sequence(), PayloadKind: batch.PayloadKind(g.PayloadKind), ProgramVersion: g.ProgramVersion,
		}}, nil
	}
	newest, err := state.Sealed(number)
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	if want := c.Wanted[len(c.Wanted)-1]; number != want.Number || newest.Hash != want.HeaderHash || root != newest.Header.PostRoot {
		return nil, fmt.Errorf("%w: rebuilt batch %d, header %x; wanted %d, %x", ErrUnanchored, number, newest.Hash, want.Number, want.HeaderHash)
	}
	return newest, nil
}
