package solvency

import (
	"context"
	"errors"
	"fmt"
	"math/big"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// reading is what one L1 block says about money.
type reading struct {
	seen     layer1.Inspection // of the last verified batch
	consumed layer1.Inbox      // the queue's position after that batch
	frozen   bool
	reserves []layer1.Reserve
}

// behindError says that the rollup lacks a batch that L1 has verified, as a replica does while it catches up.
type behindError struct{ verified, local uint64 }

func (e behindError) Error() string {
	return fmt.Sprintf("L1 has verified batch %d, and the local state is at batch %d", e.verified, e.local)
}

// readL1 reads the contract at a block, and checks that the rollup has the batch that it had verified.
func (m *Monitor) readL1(ctx context.Context, block layer1.Block) (*reading, error) {
	at := block.View()
	seen, err := m.contract.Inspect(ctx, 0, at)
	if err == nil {
		seen, err = m.contract.Inspect(ctx, seen.State.LastVerified, at)
	}
	if err != nil {
		return nil, err
	}
	l1 := &reading{seen: seen}
	if l1.consumed, err = verifiedInbox(m.config.Rollup, seen); err != nil {
		return nil, err
	}
	if l1.reserves, l1.frozen, err = m.reserves.Read(ctx, block); err != nil {
		return nil, err
	}
	return l1, nil
}

// verifiedInbox returns the queue's position after the verified batch, if the rollup has that very batch.
func verifiedInbox(r Rollup, seen layer1.Inspection) (layer1.Inbox, error) {
	if seen.Number == 0 {
		return layer1.Inbox{}, nil
	}
	own, err := r.SealedHeader(seen.Number)
	switch {
	case errors.Is(err, fsm.ErrUnknownBatch):
		return layer1.Inbox{}, behindError{verified: seen.Number, local: r.Position().Batch}
	case err != nil:
		return layer1.Inbox{}, fmt.Errorf("the L1 endpoint is behind: it has verified only %w", err)
	case own.Hash != seen.HeaderHash:
		return layer1.Inbox{}, fmt.Errorf("L1 has verified another batch %d than the local one", seen.Number)
	}
	return layer1.Inbox{Length: own.Header.InboxTo, Hash: own.Header.InboxHash}, nil
}

// unclaimedDeposits returns all deposits of an asset less all its claims, as the contract has counted them. That is
// negative if funds have paid for claims.
func unclaimedDeposits(r *layer1.Reserve) *big.Int {
	return minus(plus(wide(r.Held), wide(r.Released)), wide(r.Funded))
}
