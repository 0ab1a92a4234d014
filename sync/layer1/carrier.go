package layer1

// A carrier is the transaction on the canonical chain that committed a batch. It is found by the contract's state and the commit's
// event.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Carrier returns the transaction that committed the batch of this header; it makes a Contract a da.Chain. The error is
// da.ErrAbsent if the contract does not hold this header at the latest block, and ErrNoEvent if the endpoint has pruned the
// commit's event.
func (c *Contract) Carrier(ctx context.Context, header batch.Header) (da.Carrier, error) {
	sealed := func(context.Context, uint64, [32]byte) (int64, bool) { return header.SealTimeMs, true }
	c = c.Hinted(sealed)
	key := commitKey{c.address, header.Number}
	if known, _ := c.client.commits.Peek(key); known.HeaderHash != header.Hash() {
		c.client.commits.Remove(key) // it may have been reverted a moment ago
	}
	event, err := c.CommitOfBatch(ctx, header.Number)
	if errors.Is(err, ErrUncommitted) || err == nil && event.HeaderHash != header.Hash() {
		return da.Carrier{}, fmt.Errorf("%w: batch %d is not committed with header %x", da.ErrAbsent, header.Number, header.Hash())
	}
	if err != nil {
		return da.Carrier{}, err
	}
	return c.CarrierOf(ctx, event)
}

// CarrierOf returns the transaction of a commit whose event is known.
func (c *Contract) CarrierOf(ctx context.Context, event CommitEvent) (da.Carrier, error) {
	tx, block, err := c.transactionOf(ctx, event)
	if err != nil {
		return da.Carrier{}, err
	}
	recommit := func(ctx context.Context) (da.Carrier, cursor.Ref, error) {
		seen, err := c.Inspect(ctx, event.Number, Latest)
		if err != nil {
			return da.Carrier{}, cursor.Ref{}, err
		}
		from, hinted := c.earliest(ctx, event.Number, event.HeaderHash, 1, event.Block)
		if seen.HeaderHash = event.HeaderHash; !hinted {
			from = event.Block
		}
		commits, err := c.commitsFrom(ctx, seen, min(from, event.Block))
		if err != nil || len(commits) < 2 {
			return da.Carrier{}, cursor.Ref{}, cmp.Or(err, da.ErrAbsent)
		}
		newest := commits[len(commits)-1]
		carrier, err := c.CarrierOf(ctx, newest)
		return carrier, newest.Ref, err
	}
	return da.Carrier{
		TxHash: event.TxHash, Block: block.Ref(), Hashes: tx.blobs, Input: tx.input, Recommit: recommit,
	}, nil
}

// cachedCarriers covers the batches of the leader's census.
const cachedCarriers = 256

// transactionOf reads the transaction of a commit, and the canonical block that holds it.
func (c *Contract) transactionOf(ctx context.Context, event CommitEvent) (minedTx, Block, error) {
	tx, err := c.client.transaction(ctx, event)
	if err != nil {
		return minedTx{}, Block{}, err
	}
	block, err := c.client.Block(ctx, ViewOf(cursor.BlockRef{Number: event.Block, Hash: tx.block}))
	if err != nil {
		return minedTx{}, Block{}, fmt.Errorf("transaction %x: %w", event.TxHash, err)
	}
	return tx, block, nil
}

// minedTx has the fields of a mined transaction that are read.
type minedTx struct {
	block [32]byte // hash of its block
	from  [20]byte
	input []byte
	blobs [][32]byte // versioned hashes
}

// transaction reads the transaction of a commit. Nodes drop old transactions from their index, so it also looks into
// the commit's block, if that is known.
func (c *Client) transaction(ctx context.Context, commit CommitEvent) (minedTx, error) {
	hash, block := commit.TxHash, commit.Block
	if tx, known := c.carriers.Get(hash); known && tx.block == commit.BlockHash {
		return tx, nil
	}
	tx, err := agreed(ctx, c.router, question[minedTx]{
		method: "eth_getTransactionByHash", at: AtNumber(block),
		key: func(tx minedTx) string {
			return fmt.Sprintf("%x %x %x %x", sha256.Sum256(tx.input), tx.block, tx.from, tx.blobs)
		},
		ask: func(ctx context.Context, e *endpoint) (minedTx, error) {
			ask := c.router.oneEndpoint(ctx, e)
			tx, err := readTransaction(hash, ask, "eth_getTransactionByHash", common.Hash(hash))
			if !IsRefusal(err) || block == 0 {
				return tx, err
			}
			var in struct {
				Hash         common.Hash   `json:"hash"`
				Transactions []common.Hash `json:"transactions"`
			}
			unread := ask(&in, "eth_getBlockByNumber", AtNumber(block), false)
			if i := slices.Index(in.Transactions, hash); i >= 0 {
				return readTransaction(hash, ask, "eth_getTransactionByBlockHashAndIndex", in.Hash, hexutil.Uint(i))
			}
			return tx, cmp.Or(unread, err)
		},
	})
	if IsPruned(err) {
		err = fmt.Errorf("%w: %s", err, historyAdvice)
	} else if err == nil && c.router.quorum > 1 && c.HasSlots() { // one endpoint's false answer must not last
		c.carriers.Add(hash, tx)
	}
	return tx, err
}

func readTransaction(hash [32]byte, ask requester, method string, args ...any) (minedTx, error) {
	var raw *struct {
		Hash      common.Hash    `json:"hash"`
		From      common.Address `json:"from"`
		BlockHash *common.Hash   `json:"blockHash"`
		Input     *hexutil.Bytes `json:"input"`
		Blobs     []common.Hash  `json:"blobVersionedHashes"`
	}
	if err := ask(&raw, method, args...); err != nil {
		return minedTx{}, fmt.Errorf("read transaction %x: %w", hash, err)
	}
	switch {
	case raw == nil || raw.BlockHash == nil:
		return minedTx{}, fmt.Errorf("read transaction %x: %w", hash, ErrNotFound)
	case raw.Input == nil || raw.Hash != hash:
		return minedTx{}, fmt.Errorf("read transaction %x: %w", hash, errMalformedAnswer)
	case len(raw.Blobs) > da.MaxBlobs:
		return minedTx{}, fmt.Errorf("read transaction %x: %d blobs are too many for a commit", hash, len(raw.Blobs))
	}
	tx := minedTx{block: *raw.BlockHash, from: raw.From, input: *raw.Input}
	for _, h := range raw.Blobs {
		tx.blobs = append(tx.blobs, h)
	}
	return tx, nil
}

// blobSearch is how many blocks RecentBlob looks at.
const blobSearch = 16

// RecentBlob returns the versioned hash of anybody's blob in one of the 16 blocks up to last, with its block. The error
// is [ErrNotFound] if they have none.
func (c *Client) RecentBlob(ctx context.Context, last uint64) (Block, [32]byte, error) {
	for n := last; n > 0 && n+blobSearch > last; n-- {
		var body struct {
			Transactions []struct {
				Hashes []common.Hash `json:"blobVersionedHashes"`
			} `json:"transactions"`
		}
		if err := c.router.call(ctx, &body, "eth_getBlockByNumber", AtNumber(n), true); err != nil {
			return Block{}, [32]byte{}, fmt.Errorf("read the transactions of block %d: %w", n, err)
		}
		for _, tx := range body.Transactions {
			if len(tx.Hashes) > 0 {
				b, err := c.Block(ctx, AtNumber(n))
				return b, tx.Hashes[0], err
			}
		}
	}
	return Block{}, [32]byte{}, fmt.Errorf("a blob in the %d blocks up to %d: %w", blobSearch, last, ErrNotFound)
}
