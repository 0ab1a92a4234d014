package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

// ErrNoHeader says that L1 does not have the header of a batch.
var ErrNoHeader = errors.New("no header on L1")

// HeaderOf reads the header of batch n from the call data of its commit, so it needs no replica.
func (c *Contract) HeaderOf(ctx context.Context, n uint64) (batch.Header, error) {
	seen, err := c.Inspect(ctx, n, Latest)
	if err != nil {
		return batch.Header{}, err
	}
	if !seen.Committed() {
		return batch.Header{}, fmt.Errorf("%w: L1 holds no batch %d: its last is %d", ErrNoHeader, n, seen.State.LastCommitted)
	}
	held, err := c.Committal(ctx, seen)
	if err != nil {
		return batch.Header{}, err
	}
	if held.Header == nil {
		return batch.Header{}, fmt.Errorf("%w: another contract sent the commit of batch %d", ErrNoHeader, n)
	}
	return *held.Header, nil
}
