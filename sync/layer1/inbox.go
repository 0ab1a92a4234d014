package layer1

// The follower records deposits without a gap, or not at all. The contract's own
// length and rolling hash at the same block show whether some are missing, because
// an endpoint may leave logs out. Each deposit is recorded with the block of its
// event, which must be canonical.

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// maxInboxRead is how many deposits one poll reads at most; a longer queue takes
// several polls.
const maxInboxRead = 4 * cursor.MaxDeposits

// ErrInboxLogs means that the endpoint's logs lack deposits that the contract's
// state counts.
var ErrInboxLogs = errors.New("L1: the logs lack deposits that the contract has queued")

// InboxForkError means that the contract's queue differs from the recorded one,
// although the follower saw no reorganization and the newest entry is at depth.
type InboxForkError struct {
	Length         uint64 // number of deposits after which the two hashes were compared
	Recorded, Held [32]byte
}

func (e *InboxForkError) Error() string {
	return fmt.Sprintf("L1 contract holds %x after %d deposits, %x was recorded", e.Held, e.Length, e.Recorded)
}

// Inbox is the contract's queue at a block.
type Inbox struct {
	Length uint64
	Hash   [32]byte // rolling hash after that many deposits; zero after none
}

// InboxAt reads the length of the queue at a block, and the rolling hash after
// length deposits, or after all if it has fewer.
func (c *Contract) InboxAt(ctx context.Context, length uint64, at Tag) (Inbox, error) {
	out, err := c.client.Call(ctx, c.address, c.binding.PackInboxLength(), at)
	if err != nil {
		return Inbox{}, fmt.Errorf("read the L1 queue's length: %w", err)
	}
	if len(out) == 0 {
		return Inbox{}, fmt.Errorf("read the L1 queue's length: %w", ErrNoContract)
	}
	n, err := c.binding.UnpackInboxLength(out)
	if err != nil {
		return Inbox{}, fmt.Errorf("read the L1 queue's length: %w: %w", ErrNoContract, err)
	}
	in := Inbox{Length: n}
	if out, err = c.client.Call(ctx, c.address, c.binding.PackInboxHashes(min(length, n)), at); err != nil {
		return Inbox{}, fmt.Errorf("read the L1 queue's hash: %w", err)
	}
	if in.Hash, err = c.binding.UnpackInboxHashes(out); err != nil {
		return Inbox{}, fmt.Errorf("read the L1 queue's hash: %w: %w", ErrNoContract, err)
	}
	return in, nil
}

// AssetOf returns the asset id under which the contract lists a token; 0 if it does
// not list the token. A listing never changes.
func (c *Contract) AssetOf(ctx context.Context, token [20]byte, at Tag) (uint32, error) {
	out, err := c.client.Call(ctx, c.address, c.binding.PackAssetOf(token), at)
	if err != nil {
		return 0, fmt.Errorf("read the asset of token %x: %w", token, err)
	}
	asset, err := c.binding.UnpackAssetOf(out)
	if err != nil {
		return 0, fmt.Errorf("read the asset of token %x: %w: %w", token, ErrNoContract, err)
	}
	return asset, nil
}

// Deposits returns the queue's entries from first up to, but not including, end, with its exit requests. Their
// events must lie in blocks floor to head. The result lacks the deposits' assets and the blocks'
// times. Deposits searches backwards, because callers want the newest entries. The error
// is ErrInboxLogs if some are missing.
func (c *Contract) Deposits(ctx context.Context, first, end, floor, head uint64) ([]cursor.Deposit, error) {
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
		c.client.router.rotate()
		return nil, fmt.Errorf("deposits %d to %d in blocks %d to %d, %d missing: %w", first, end-1, floor, head, missing, ErrInboxLogs)
	}
	return found, nil
}

// inboxTopics returns the first topics of the events that extend the queue.
func inboxTopics() []common.Hash {
	return []common.Hash{
		crypto.Keccak256Hash([]byte("Deposited(uint64,address,address,uint64,bytes32)")),
		crypto.Keccak256Hash([]byte("ExitRequested(uint64,address,uint64,uint32,uint64,bytes32)")),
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

// recordDeposits records the deposits that the contract has queued up to the follow point.
func (f *Follower) recordDeposits(ctx context.Context) error {
	cur := f.cursors()
	head, in := cur.Follow().Latest, cur.Inbox()
	if f.inboxRead == head {
		return nil
	}
	held, err := f.contract.InboxAt(ctx, in.To, AtNumber(head.Number))
	if errors.Is(err, ErrNoContract) && in.To == 0 && cur.Heads().Committed == 0 {
		return nil // not deployed yet at this block
	}
	if err != nil {
		return err
	}
	if err = f.checkCanonical(ctx, head); err != nil {
		return err
	}
	if held.Length < in.To || held.Hash != in.ToHash {
		if last, waits := cur.Deposit(in.To - 1); waits && head.Number < last.Block.Number+f.cfg.Depth { // perhaps another branch's backend
			return fmt.Errorf("deposit %d at L1 block %d: %w", last.Index, head.Number, errReorged)
		}
		return &InboxForkError{Length: min(held.Length, in.To), Recorded: in.ToHash, Held: held.Hash}
	}
	if held.Length == in.To {
		f.inboxRead = head
		return nil
	}
	room := cursor.MaxInbox - (in.To - in.From)
	end := min(held.Length, in.To+min(maxInboxRead, room))
	if end == in.To {
		return nil // the cursor has room again when further batches are final
	}
	deposits, err := f.newDeposits(ctx, cur, in.To, end, head)
	if err != nil {
		return err
	}
	for len(deposits) > 0 {
		n := min(len(deposits), cursor.MaxDeposits)
		if err := f.record(ctx, cursor.InboxEvent(deposits[:n])); err != nil {
			return fmt.Errorf("record deposits from %d: %w", deposits[0].Index, err)
		}
		deposits = deposits[n:]
		if err := f.cfg.Failpoint.at(StepQueued); err != nil {
			return err
		}
	}
	return nil
}

// newDeposits reads entries of the queue with their assets and blocks.
func (f *Follower) newDeposits(ctx context.Context, cur *cursor.Cursor, first, end uint64, head cursor.BlockRef) ([]cursor.Deposit, error) {
	floor, err := f.inboxFloor(ctx, cur, first, head)
	if err != nil {
		return nil, err
	}
	deposits, err := f.contract.Deposits(ctx, first, end, floor, head.Number)
	if err != nil {
		return nil, err
	}
	blocks := map[uint64]cursor.BlockRef{head.Number: head}
	assets := map[command.Address]uint32{}
	for i := range deposits {
		d := &deposits[i]
		block, known := blocks[d.Block.Number]
		if !known {
			if block, known = cur.Block(d.Block.Number); !known {
				b, failed := f.client.Block(ctx, AtNumber(d.Block.Number))
				if failed != nil {
					return nil, failed
				}
				block = b.Ref()
			}
			blocks[d.Block.Number] = block
		}
		if block.Hash != d.Block.Hash {
			return nil, fmt.Errorf("deposit %d: block %d: %w", d.Index, block.Number, errReorged)
		}
		if d.Block = block; d.IsExit() {
			continue
		}
		asset, known := assets[d.Token]
		if !known {
			if asset, err = f.contract.AssetOf(ctx, d.Token, AtNumber(head.Number)); err != nil {
				return nil, err
			}
			assets[d.Token] = asset
		}
		d.Asset = asset
	}
	return deposits, f.checkCanonical(ctx, head)
}

// inboxFloor returns a block at or below that of the queue's next entry.
func (f *Follower) inboxFloor(ctx context.Context, cur *cursor.Cursor, next uint64, head cursor.BlockRef) (uint64, error) {
	if next > 0 {
		if last, ok := cur.Deposit(next - 1); ok {
			return last.Block.Number, nil
		}
	}
	return f.contract.createdBlock(ctx, Block{Number: head.Number})
}

// checkCanonical checks that the observed block is still canonical, so that reads by its number were reads of that block.
func (f *Follower) checkCanonical(ctx context.Context, block cursor.BlockRef) error {
	_, err := f.client.canonical(ctx, block.Number, block.Hash)
	return err
}
