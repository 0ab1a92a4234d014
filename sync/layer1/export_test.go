package layer1

import (
	"context"
	"math"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// BlobTransactionForTest returns an unsigned transaction as the manager makes it: a blob transaction if it has hashes.
func BlobTransactionForTest(chainID, nonce uint64, hashes []common.Hash, data []byte) *types.Transaction {
	c := Content{To: common.Address{1}, Data: data, Gas: 100_000, Hashes: hashes}
	return c.Transaction(new(big.Int).SetUint64(chainID), nonce, Bid{Tip: big.NewInt(2), Fee: big.NewInt(3), Blob: big.NewInt(4)})
}

// SetTimeoutForTest changes the timeout of requests. No request may be under way.
func (c *Client) SetTimeoutForTest(timeout time.Duration) {
	c.router.timeout, c.router.stall = timeout, timeout
}

// Refused is definitelyRefused.
var Refused = definitelyRefused

// EndRestForTest makes the next call of Head ask the endpoints, even if no slot is due.
func (c *Client) EndRestForTest() { c.heads.saw(Block{Number: math.MaxUint64}) }

// CommitsFrom is a search that the contract's exported methods make.
var CommitsFrom = (*Contract).commitsFrom

// History reads every batch that the contract holds at a block.
func (c *Contract) History(ctx context.Context, at Tag) (History, error) {
	seen, err := c.Inspect(ctx, 0, at)
	if err != nil {
		return History{}, err
	}
	return c.HistoryAfter(ctx, seen, 0)
}

// Deposits is the search of [Contract.Entries] alone, for chains that have only events.
func (c *Contract) Deposits(
	ctx context.Context, first, end, floor, head uint64,
) (all []cursor.Deposit, err error) {
	err = c.client.Explained(func() (failed error) {
		all, failed = c.depositLogs(ctx, first, end, floor, head)
		return failed
	})
	return all, err
}
