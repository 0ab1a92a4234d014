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
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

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
	event, err := c.CommitOfBatch(ctx, header.Number)
	if errors.Is(err, errUncommitted) || err == nil && event.HeaderHash != header.Hash() {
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
		commits, err := c.commitsOfHeader(ctx, event)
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

// commitsOfHeader returns the commits of the header that one event names, in the chain's order. A revert and a second
// commit of the same header leave no trace in the contract's state, so a search may find either commit. This function
// reads the logs of all blocks from the batch's seal, or else from the known commit, up to the batch's verification.
func (c *Contract) commitsOfHeader(ctx context.Context, one CommitEvent) (commits []CommitEvent, _ error) {
	seen, err := c.Inspect(ctx, one.Number, Latest)
	if err != nil {
		return nil, err
	}
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil {
		return nil, err
	}
	q := query{from: one.Block, to: seen.Block.Number, topics: []any{append(verifyTopics(), commitTopic())}}
	if sealed, ok := c.earliest(ctx, one.Number, one.HeaderHash, min(created, one.Block), one.Block); ok {
		q.from = min(sealed, one.Block)
	}
	err = c.scan(ctx, q, func(logs []types.Log) (verified bool, _ error) {
		events, malformed := c.commitsWith(one.HeaderHash, logs)
		commits = append(commits, events...)
		for i := 0; i < len(logs) && !verified && malformed == nil; i++ {
			verified, malformed = c.verifies(&logs[i], seen)
		}
		return verified, malformed
	})
	return commits, err
}

// commitsWith returns the commits of a header hash among logs.
func (c *Contract) commitsWith(headerHash [32]byte, logs []types.Log) ([]CommitEvent, error) {
	events, err := c.commitsIn(logs)
	return slices.DeleteFunc(events, func(e CommitEvent) bool { return e.HeaderHash != headerHash }), err
}

func commitTopic() common.Hash {
	return crypto.Keccak256Hash([]byte("BatchCommitted(uint64,bytes32,bytes32,(uint8,uint8,bytes32,uint32,bytes))"))
}

// transactionOf reads the transaction of a commit, and the canonical block that holds it.
func (c *Contract) transactionOf(ctx context.Context, event CommitEvent) (minedTx, Block, error) {
	tx, err := c.client.transaction(ctx, event.TxHash, event.Block)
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

// transaction reads a mined transaction. Nodes drop old transactions from their index, so it also looks into the block
// of a number, unless that is 0.
func (c *Client) transaction(ctx context.Context, hash [32]byte, block uint64) (minedTx, error) {
	tx, err := agreed(ctx, c.router, question[minedTx]{
		method: "eth_getTransactionByHash", at: AtNumber(block),
		key: func(tx minedTx) string {
			return fmt.Sprintf("%x %x %x %x", sha256.Sum256(tx.input), tx.block, tx.from, tx.blobs)
		},
		ask: func(ctx context.Context, e *endpoint) (minedTx, error) {
			ask := c.router.oneEndpoint(ctx, e)
			tx, err := readTransaction(hash, ask, "eth_getTransactionByHash", common.Hash(hash))
			if !refusal(err) || block == 0 {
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
	if pruned(err) {
		err = fmt.Errorf("%w: %s", err, historyAdvice)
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
