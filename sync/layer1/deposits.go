package layer1

// Deposits are read from the logs, and the contract's own length and rolling hash show whether some are missing.

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// ErrInboxLogs means that the endpoint's logs lack deposits that the contract's
// state counts.
var ErrInboxLogs = errors.New("L1: the logs lack deposits that the contract has queued")

// Inbox is the contract's queue at a block.
type Inbox struct {
	Length uint64
	Hash   [32]byte // rolling hash after that many deposits; zero after none
}

// InboxAt reads the length of the queue at a block, and the rolling hash after
// length deposits, or after all if it has fewer.
func (c *Contract) InboxAt(ctx context.Context, length uint64, at Tag) (Inbox, error) {
	seen, err := c.Inspect(ctx, 0, at)
	in := Inbox{Length: seen.State.InboxLength}
	if n := min(length, in.Length); n > 0 {
		in.Hash, err = read(ctx, c, seen.Block.View(), c.binding.PackInboxHashes(n), c.binding.UnpackInboxHashes)
	}
	if err != nil {
		return Inbox{}, fmt.Errorf("read the L1 queue: %w", err)
	}
	return in, nil
}

// AssetOf returns the asset id under which the contract lists a token; 0 if it does
// not list the token. A listing never changes.
func (c *Contract) AssetOf(ctx context.Context, token [20]byte, at Tag) (uint32, error) {
	asset, err := read(ctx, c, at, c.binding.PackAssetOf(token), c.binding.UnpackAssetOf)
	if err != nil {
		return 0, fmt.Errorf("read the asset of token %x: %w", token, err)
	}
	return asset, nil
}

// depositLogs returns the queue's entries from first up to, but not including, end, without the deposits' assets and
// the blocks' times. Their events must lie in blocks floor to head. It searches backwards, because callers want the
// newest entries. The error is ErrInboxLogs if some are missing.
func (c *Contract) depositLogs(ctx context.Context, first, end, floor, head uint64) ([]cursor.Deposit, error) {
	found := make([]cursor.Deposit, end-first)
	missing := end - first
	m := markReader{of: func(state contract.InspectOutput) mark {
		return mark{number: min(max(state.State.InboxLength, first), end)}
	}}
	q := query{from: floor, to: head, newestFirst: true, topics: []any{inboxTopics()}}
	err := c.search(ctx, q, m, func(logs []types.Log) (bool, error) {
		deposits, err := c.depositsIn(logs)
		for _, d := range deposits {
			if d.Index >= first && d.Index < end && found[d.Index-first].Hash == ([32]byte{}) {
				found[d.Index-first] = d.Deposit
				missing--
			}
		}
		return missing == 0, err
	})
	if err != nil {
		return nil, fmt.Errorf("read deposits of blocks %d to %d: %w", floor, head, err)
	}
	if missing > 0 {
		return nil, fmt.Errorf("deposits %d to %d in blocks %d to %d, %d missing: %w", first, end-1, floor, head, missing, ErrInboxLogs)
	}
	return found, nil
}

// inboxTopics returns the first topics of the events that extend the queue.
func inboxTopics() []common.Hash {
	return []common.Hash{
		topicOf("Deposited(uint64,address,address,uint64,bytes32)"),
		topicOf("ExitRequested(uint64,address,uint64,uint32,uint64,bytes32)"),
	}
}

// depositLog is an event that extends the queue.
type depositLog struct {
	cursor.Deposit
	tx common.Hash
}

// depositsIn returns the Deposited and ExitRequested events among logs.
func (c *Contract) depositsIn(logs []types.Log) ([]depositLog, error) {
	var out []depositLog
	for i := range logs {
		d, err := c.entryOf(&logs[i])
		if errors.Is(err, bind.ErrEventSignatureMismatch) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read deposits of block %d: %w", logs[i].BlockNumber, err)
		}
		d.Block = cursor.BlockRef{Number: logs[i].BlockNumber, Hash: logs[i].BlockHash}
		out = append(out, depositLog{d, logs[i].TxHash})
	}
	return out, nil
}

func (c *Contract) entryOf(log *types.Log) (cursor.Deposit, error) {
	d, err := c.binding.UnpackDepositedEvent(log)
	if err == nil {
		return cursor.Deposit{
			Index: d.Index, Token: command.Address(d.Token), Address: command.Address(d.Account), Amount: d.Amount,
			Hash: d.InboxHash,
		}, nil
	}
	if !errors.Is(err, bind.ErrEventSignatureMismatch) {
		return cursor.Deposit{}, err
	}
	e, err := binding2().UnpackExitRequestedEvent(log)
	if err != nil {
		return cursor.Deposit{}, err
	}
	return cursor.Deposit{
		Index: e.Index, Asset: e.Asset, Address: command.Address(e.Sender), Account: e.Account, Hash: e.InboxHash,
		DeadlineMs: int64(min(e.Deadline, math.MaxInt64/1000)) * 1000,
	}, nil
}
