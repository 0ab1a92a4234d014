package layer1

// Spending is the sum of receipts' fees, so neither a top-up nor a stale balance changes it. The contract's events
// name the anchors that succeeded, so every replica finds the day's again after a restart. Cancelled and failed anchors
// leave no event, and are known only while the cursor has them.

import (
	"context"
	"errors"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	dayMs = int64(24 * time.Hour / time.Millisecond)
	// receiptsPerPoll leaves an endpoint's rate limit to anchoring.
	receiptsPerPoll = 8
	// scanEvery is after how many slots new events are read. Until then the cursor has the anchors.
	scanEvery = 64
	// maxMisses is in how many polls a receipt is looked for.
	maxMisses = 60
	// maxExpenses bounds the transactions that are kept: far more than a day of Ethereum's blocks has anchors.
	maxExpenses = 1 << 17
)

// Spending counts the fees of the anchors of the last day, by L1's clock. One goroutine uses it.
type Spending struct {
	contract *Contract
	seen     Inspection // at the last poll
	scanned  Inspection // events were read up to its block
	oldest   Block      // and back to this one
	whole    bool       // older blocks do not matter
	expenses map[[32]byte]*expense
	unread   []*expense // whose receipts are yet to be read
}

type expense struct {
	paidReceipt // only TxHash until the receipt is read
	timeMs      int64
	misses      int
}

// NewSpending returns a count that has not read anything yet.
func NewSpending(c *Contract) *Spending {
	return &Spending{contract: c, expenses: map[[32]byte]*expense{}}
}

// Spent returns the fees that an account has paid within the last day, in wei, and the time of the oldest.
func (s *Spending) Spent(account [20]byte) (wei *big.Int, sinceMs int64) {
	wei, sinceMs = new(big.Int), s.seen.Block.TimeMs
	for _, e := range s.expenses {
		if e.wei != nil && e.from == account {
			wei, sinceMs = wei.Add(wei, e.wei), min(sinceMs, e.timeMs)
		}
	}
	return wei, sinceMs
}

// Poll counts some further transactions up to an inspected block. more says that the next poll has work already.
func (s *Spending) Poll(ctx context.Context, now Inspection, cur *cursor.Cursor) (more bool, err error) {
	if s.seen.Block.Hash == ([32]byte{}) {
		s.seen, s.scanned, s.oldest = now, now, now.Block
	}
	for _, a := range slices.Concat(cur.Anchors(cursor.Commit), cur.Anchors(cursor.Verify)) {
		if a.Status != cursor.StatusPending && a.TxHash != (cursor.Hash{}) {
			s.note(a.TxHash, a.Block.TimeMs)
		}
	}
	if now.State == s.scanned.State {
		s.scanned = now
	} else if !s.contract.client.HasSlots() || now.Block.Number-s.scanned.Block.Number >= scanEvery {
		if err = s.find(ctx, s.scanned.Block, now.Block); err == nil {
			s.scanned = now
		}
	}
	if err == nil {
		s.seen, err = now, s.findOlder(ctx, now.Block)
	}
	maps.DeleteFunc(s.expenses, func(_ [32]byte, e *expense) bool { return now.Block.TimeMs-e.timeMs >= dayMs })
	err = errors.Join(err, s.readReceipts(ctx))
	return err == nil && (len(s.unread) > 0 || !s.whole), err
}

func (s *Spending) note(tx [32]byte, timeMs int64) {
	if s.expenses[tx] == nil && s.seen.Block.TimeMs-timeMs < dayMs && max(len(s.expenses), len(s.unread)) < maxExpenses {
		e := &expense{timeMs: timeMs}
		e.TxHash, s.expenses[tx], s.unread = tx, e, append(s.unread, e)
	}
}

// findOlder goes back by one query of logs.
func (s *Spending) findOlder(ctx context.Context, head Block) error {
	if s.whole {
		return nil
	}
	c := s.contract
	created, err := c.CreatedBlock(ctx, head)
	if err != nil {
		return err
	}
	back := min(s.oldest.Number, c.client.router.logSpan())
	from, err := c.client.Block(ctx, AtNumber(max(created, s.oldest.Number-back)))
	if err == nil {
		err = s.find(ctx, from, s.oldest)
	}
	if err == nil {
		s.oldest, s.whole = from, from.Number == created || head.TimeMs-from.TimeMs >= dayMs
	}
	return err
}

// find notes the anchors from one block to another. It interpolates their times, which saves reading their blocks.
func (s *Spending) find(ctx context.Context, from, to Block) error {
	q := query{from: from.Number, to: to.Number, topics: []any{[]common.Hash{committedTopic, verifiedTopic, rangeTopic}}}
	return s.contract.scan(ctx, q, func(logs []types.Log) (bool, error) {
		for i := range logs {
			passed, all := int64(logs[i].BlockNumber-from.Number), int64(max(to.Number-from.Number, 1))
			s.note(logs[i].TxHash, from.TimeMs+(to.TimeMs-from.TimeMs)*passed/all)
		}
		return false, nil
	})
}

func (s *Spending) readReceipts(ctx context.Context) error {
	for range min(len(s.unread), receiptsPerPoll) {
		e := s.unread[0]
		receipt, err := s.contract.client.paidReceipt(ctx, e.TxHash)
		if s.unread = s.unread[1:]; err == nil {
			e.paidReceipt = receipt
		} else if !errors.Is(err, ErrNotFound) {
			s.unread = append(s.unread, e)
			return err
		} else if e.misses++; e.misses < maxMisses { // the endpoint may lag, or the transaction may be mined again
			s.unread = append(s.unread, e)
		}
	}
	return nil
}
