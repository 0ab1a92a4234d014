package layer1

// The transactions of batches are found by the contract's events, and their fees by their receipts. Nodes drop old
// receipts from their index before they drop the events, so a transaction may be known without its fee.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
)

// Anchorings are the transactions on which a batch stands. The archive stores them as JSON.
type Anchorings struct {
	HeaderHash common.Hash `json:"header_hash"`
	Commit     *Anchoring  `json:"commit"`
	Verify     *Anchoring  `json:"verify"` // nil while the batch is not verified
}

// Anchoring is a transaction that has committed or verified batches.
type Anchoring struct {
	TxHash    common.Hash `json:"transaction"`
	Block     uint64      `json:"block"`
	BlockHash common.Hash `json:"block_hash"`
	TimeMs    int64       `json:"time_ms,omitzero"` // of the block; 0 if it is unknown
	Cost      *Cost       `json:"cost,omitzero"`    // nil if it is unknown
}

// Cost is what a whole transaction has cost its sender.
type Cost struct {
	Sender  common.Address `json:"sender"`
	Gas     uint64         `json:"gas"`
	BlobGas uint64         `json:"blob_gas"`
	Wei     *big.Int       `json:"wei"` // for both kinds of gas
}

// AnchoringsOf reads those of the batches from first to last, which the contract holds at the latest block. Batches of
// one transaction share its Anchoring, which has no time or cost yet. [IsExpired] says whether an error means that the events are gone.
func (c *Contract) AnchoringsOf(ctx context.Context, first, last uint64) ([]Anchorings, error) {
	seen, err := c.Inspect(ctx, 0, Latest)
	if err != nil {
		return nil, err
	}
	if last > seen.State.LastCommitted {
		return nil, fmt.Errorf("batch %d is %w: L1 is at %d", last, ErrUncommitted, seen.State.LastCommitted)
	}
	var read *reading
	fold, err := c.fold(ctx, seen, func(r *reading) error {
		read, r.until = r, last
		return r.beginAt(ctx, first, true)
	})
	if _, stands := fold.Commit(first); err == nil && !stands {
		err = ErrNoEvent
	}
	if err != nil {
		return nil, fmt.Errorf("read the transactions of batches %d to %d: %w", first, last, err)
	}
	all := make([]Anchorings, last-first+1)
	byHash := map[[32]byte]*Anchoring{}
	// note records that the batches from one number to that of an event stand on the event's transaction.
	note := func(e history.Log, from uint64, field func(*Anchorings) **Anchoring) {
		if byHash[e.TxHash] == nil {
			byHash[e.TxHash] = &Anchoring{TxHash: e.TxHash, Block: e.Block, BlockHash: e.BlockHash}
		}
		for n := max(from, first); n <= min(e.Number, last); n++ {
			*field(&all[n-first]) = byHash[e.TxHash]
		}
	}
	for _, e := range fold.Standing {
		note(e, e.Number, func(b *Anchorings) **Anchoring { b.HeaderHash = e.HeaderHash; return &b.Commit })
	}
	for _, e := range read.verifications {
		note(e.Log, e.First, func(b *Anchorings) **Anchoring { return &b.Verify })
	}
	return all, nil
}

// Price adds the time and the cost to the transactions that lack them, as far as the endpoints still have them. It
// takes two requests for each that this client has not seen mined.
func (c *Contract) Price(ctx context.Context, all []Anchorings) error {
	unpriced := map[*Anchoring]bool{}
	for _, batch := range all {
		for _, a := range []*Anchoring{batch.Commit, batch.Verify} {
			if a != nil && a.Cost == nil {
				unpriced[a] = true
			}
		}
	}
	transactions := slices.SortedFunc(maps.Keys(unpriced), func(a, b *Anchoring) int {
		return cmp.Or(cmp.Compare(a.Block, b.Block), a.TxHash.Cmp(b.TxHash))
	})
	each := func(ctx context.Context, i int) (struct{}, error) {
		a := transactions[i]
		block, known := c.client.blocks.Get(a.BlockHash)
		var err error
		if !known {
			block, err = c.client.Block(ctx, AtNumber(a.Block))
		}
		if a.TimeMs = cmp.Or(a.TimeMs, block.TimeMs); err != nil && !IsPruned(err) {
			return struct{}{}, err
		}
		r, err := c.client.paidReceipt(ctx, a.TxHash)
		if err == nil {
			a.Cost = &Cost{Sender: r.from, Gas: r.GasUsed, BlobGas: r.blobGas, Wei: r.wei}
		} else if IsPruned(err) {
			err = nil
		}
		return struct{}{}, err
	}
	for _, err := range ahead.Read(ctx, len(transactions), ahead.Width, each).All() {
		if err != nil {
			return err
		}
	}
	return nil
}
