package layer1

// The follower turns blocks, receipts and logs into cursor events, each with its
// evidence. The follow point and its ring are in the cursor, so any replica can go
// on from there. The follower itself keeps nothing that a new leader needs.
//
// The chain is polled by number. A new block must name the one before as its
// parent. If the follow point is not canonical, it goes back to the newest
// canonical block of the ring. An endpoint whose head lies behind the follow
// point on the same chain lags: that is no reorganization.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Record commits an event through Raft and returns when this replica has applied it.
type Record func(ctx context.Context, ev cursor.Event) error

// Cursors returns the newest local cursor, an immutable copy.
type Cursors func() *cursor.Cursor

// FollowerConfig of a follower.
type FollowerConfig struct {
	// Contract whose state must agree before an anchor counts as included.
	Contract [20]byte
	// Depth is how many blocks must follow an anchor's block before it counts.
	Depth uint64
	// StallAfter is how long the head may stand still before the alarm; 0
	// means one minute.
	StallAfter time.Duration
	// Readable, if set, fetches and decodes the payloads that a commit carried. The
	// follower calls it before the commit counts as at depth. After an error the
	// commit stays included, with an alarm, and the next poll tries again.
	Readable func(ctx context.Context, a cursor.Anchor) error
	// Counters are added to; nil makes some.
	Counters *Counters
	// Failpoint is called at each step; for tests.
	Failpoint Failpoint
	// Alarm is called with every condition that an operator must see; it must
	// not block. nil: logged only.
	Alarm func(error)
	// Now is the clock of the watchdog; nil means time.Now.
	Now func() time.Time
	// Logger; nil discards.
	Logger *slog.Logger
}

// Validate reports everything that is wrong with the configuration.
func (c *FollowerConfig) Validate() error {
	var errs []error
	if c.Contract == ([20]byte{}) {
		errs = append(errs, errors.New("no contract address"))
	}
	if c.StallAfter < 0 {
		errs = append(errs, errors.New("the stall limit must not be negative"))
	}
	return errors.Join(errs...)
}

// StalledError is a chain whose head has not moved for longer than allowed.
type StalledError struct {
	Block uint64
	For   time.Duration
}

func (e *StalledError) Error() string {
	return fmt.Sprintf("L1 head stands at block %d for %s", e.Block, e.For)
}

// DisagreementError is a receipt that says success while the contract's state
// does not.
type DisagreementError struct {
	TxHash [32]byte
	Batch  uint64
}

func (e *DisagreementError) Error() string {
	return fmt.Sprintf("L1 receipt of %x says success, but the contract does not hold batch %d as it should", e.TxHash, e.Batch)
}

// FollowerStatus is the result of a follower's last poll.
type FollowerStatus struct {
	Latest   Block     // of the last poll that was answered
	Progress time.Time // when the head last moved
	Stalled  bool
	Err      error // of the last poll
}

// Follower follows the chain for one contract. Poll is for one goroutine; Status
// may be called from any.
type Follower struct {
	cfg      FollowerConfig
	client   *Client
	contract *Contract
	cursors  Cursors
	record   Record
	log      *slog.Logger

	// Poll alone uses these.
	termsRead  cursor.BlockRef // block at which the cursor has the contract's terms
	version1   bool            // the contract has no terms
	inboxRead  cursor.BlockRef // block up to which the cursor has the whole L1 queue
	unreadable uint64          // lowest batch whose commit this poll could not read back; 0 for none
	rotated    bool            // this poll left an endpoint because of its nonces

	mu      sync.Mutex // guards the fields below
	status  FollowerStatus
	alarmed time.Time // last alarm about a stalled head
}

// NewFollower makes a follower; it sends nothing yet.
func NewFollower(cfg FollowerConfig, client *Client, cursors Cursors, record Record) (*Follower, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("L1 follower configuration: %w", err)
	}
	cfg.StallAfter = cmp.Or(cfg.StallAfter, time.Minute)
	cfg.Counters = cmp.Or(cfg.Counters, &Counters{})
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	f := &Follower{
		cfg: cfg, client: client, contract: NewContract(client, cfg.Contract), cursors: cursors, record: record,
		log: orDiscard(cfg.Logger),
	}
	f.status.Progress = cfg.Now()
	return f, nil
}

// Status returns the result of the last poll.
func (f *Follower) Status() FollowerStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

// Poll looks at the chain once and records the changes. After an error the caller polls
// again: an L1 that cannot be read, or that serves a wrong chain, may come back. A retry
// cannot fix a reorganization below finality or beyond the ring.
func (f *Follower) Poll(ctx context.Context) error {
	head, err := f.client.Block(ctx, Latest)
	f.watchProgress(head, err)
	if err != nil {
		if split, ok := errors.AsType[*QuorumError](err); ok && split.Split {
			f.alarm(split)
		}
		return f.asAnotherChain(ctx, head, err)
	}
	if err := f.follow(ctx, head); err != nil {
		err = f.asAnotherChain(ctx, head, err)
		if wait, ok := errors.AsType[*waitError](err); ok {
			f.log.Debug("L1 poll ends early", "reason", wait.reason)
			if wait.lags {
				f.client.router.rotate()
			}
			return nil
		}
		if errors.Is(err, ErrFinalityReorg) || errors.Is(err, ErrDeepReorg) {
			f.alarm(err)
		}
		return err
	}
	// One block is enough: if the newest one below the ring that holds an anchor or a deposit is canonical, so are all below it.
	if err := f.checkBuried(ctx, f.cursors().Buried()); err != nil {
		return err
	}
	return f.asAnotherChain(ctx, head, errors.Join(f.recordContract(ctx), f.recordDeposits(ctx), f.trackAnchors(ctx)))
}

// waitError ends a poll early without a failure: the next poll goes on.
type waitError struct {
	reason string
	lags   bool // the endpoint is behind: another one may not be
}

func (e *waitError) Error() string { return e.reason }

// watchProgress is the watchdog on progress. While the head stands still, it alarms once per limit, and turns to the next
// endpoint each time.
func (f *Follower) watchProgress(head Block, err error) {
	now := f.cfg.Now()
	f.mu.Lock()
	s := &f.status
	s.Err = err
	if err == nil && head.Hash != s.Latest.Hash {
		if s.Stalled {
			f.log.Info("L1 head moves again", "block", head.Number)
		}
		s.Latest, s.Progress, s.Stalled = head, now, false
	}
	still := now.Sub(s.Progress)
	alarm := still > f.cfg.StallAfter && (!s.Stalled || now.Sub(f.alarmed) > f.cfg.StallAfter)
	if alarm {
		s.Stalled, f.alarmed = true, now
	}
	block := s.Latest.Number
	f.mu.Unlock()
	if alarm {
		f.alarm(&StalledError{Block: block, For: still})
		f.client.router.rotate()
	}
}

func (f *Follower) alarm(err error) {
	f.log.Error("L1 alarm", "error", err)
	if f.cfg.Alarm != nil {
		f.cfg.Alarm(err)
	}
}

// follow brings the follow point to head.
func (f *Follower) follow(ctx context.Context, head Block) error {
	cur := f.cursors()
	if err := f.checkFinalized(ctx, cur, head); err != nil {
		return err
	}
	ancestor, err := f.ancestor(ctx, cur, head)
	if err != nil {
		return err
	}
	ring, err := f.newBlocks(ctx, ancestor, head) // before recordReorg: a poll that saw two branches records nothing
	if err != nil {
		return err
	}
	if len(ring) > 0 && ring[0].Number > ancestor.Number+1 && ancestor == cur.Follow().Latest {
		if ancestor, err = f.ancestorAcrossGap(ctx, cur, head); err != nil {
			return err
		}
	}
	if ancestor != cur.Follow().Latest {
		if err = f.recordReorg(ctx, ancestor, head); err != nil {
			return err
		}
		cur = f.cursors()
	}
	safe, err := f.finalityBlock(ctx, Safe, cur.Follow().Safe, head)
	if err != nil {
		return err
	}
	finalized, err := f.finalityBlock(ctx, Finalized, cur.Follow().Finalized, head)
	if err != nil {
		return err
	}
	if finalized.Number > safe.Number {
		safe = finalized
	}
	ev := cursor.L1Observed{Latest: head.Ref(), Safe: safe, Finalized: finalized, Ring: ring}
	was := cur.Follow()
	if ev.Latest == was.Latest && ev.Safe == was.Safe && ev.Finalized == was.Finalized {
		return nil
	}
	if err := f.record(ctx, ev); err != nil {
		return fmt.Errorf("record observation: %w", err)
	}
	return f.cfg.Failpoint.at(StepObserved)
}

// recordReorg records that every block above ancestor is gone. The cursor then takes
// back all that it recorded by these blocks: their anchors are pending again.
func (f *Follower) recordReorg(ctx context.Context, ancestor cursor.BlockRef, head Block) error {
	tip := f.cursors().Follow().Latest
	f.log.Warn("L1 reorganization", "ancestor", ancestor.Number, "taken_back", tip.Number-ancestor.Number, "head", head.Number)
	if err := f.record(ctx, cursor.L1Reorg{Ancestor: ancestor, Head: head.Ref()}); err != nil {
		return fmt.Errorf("record reorganization: %w", err)
	}
	return f.cfg.Failpoint.at(StepReorged)
}

// checkFinalized refuses a chain that contradicts the finalized block.
func (f *Follower) checkFinalized(ctx context.Context, cur *cursor.Cursor, head Block) error {
	final := cur.Follow().Finalized
	if final == (cursor.BlockRef{}) {
		return nil
	}
	if head.Number < final.Number {
		if another := f.chainWasReset(ctx, cur, head); another != nil {
			return another
		}
		return &waitError{fmt.Sprintf("the endpoint's head %d lies below the finalized block %d", head.Number, final.Number), true}
	}
	b, err := f.client.Block(ctx, AtNumber(final.Number))
	if pruned(err) {
		return f.sameHistory(ctx, cur, head)
	}
	if err != nil {
		return err
	}
	switch {
	case b.Hash == final.Hash:
		return nil
	case f.finalityContradicted(ctx, final):
		return fmt.Errorf("block %d is %x, was finalized as %x: %w", final.Number, b.Hash, final.Hash, ErrFinalityReorg)
	}
	return cmp.Or[error](f.chainWasReset(ctx, cur, head), errAbandoned)
}

// sameHistory replaces the comparison of the finalized block's hash where no
// endpoint has that block: the contract must hold the newest finalized batch.
func (f *Follower) sameHistory(ctx context.Context, cur *cursor.Cursor, head Block) error {
	n := cur.Heads().Finalized
	record, ok := cur.Batch(n)
	if !ok {
		return nil // no batch is final yet
	}
	seen, err := f.contract.Inspect(ctx, n, AtNumber(head.Number))
	if err != nil {
		return err
	}
	if seen.HeaderHash != record.HeaderHash {
		return fmt.Errorf("the contract holds batch %d as %x, it was finalized as %x: %w", n, seen.HeaderHash, record.HeaderHash, ErrFinalityReorg)
	}
	return nil
}

// ancestor returns the newest observed block that is still canonical. If the ring
// has none, or no endpoint has blocks that old, it returns the finalized block, which
// checkFinalized has checked. The follower then finds the anchors above it again by
// their receipts.
func (f *Follower) ancestor(ctx context.Context, cur *cursor.Cursor, head Block) (cursor.BlockRef, error) {
	ring, final := cur.Ring(), cur.Follow().Finalized
	if len(ring) == 0 {
		return cur.Follow().Latest, nil
	}
	oldest, newest := ring[0], ring[len(ring)-1]
	if head.Number < newest.Number {
		seen, ok := cur.Block(head.Number)
		if !ok && head.Number < oldest.Number && final == (cursor.BlockRef{}) {
			if another := f.chainWasReset(ctx, cur, head); another != nil {
				return cursor.BlockRef{}, another
			}
		}
		if ok && seen.Hash == head.Hash || !ok && head.Number < oldest.Number {
			return cursor.BlockRef{}, &waitError{fmt.Sprintf("the endpoint's head %d lies behind the follow point %d", head.Number, newest.Number), true}
		}
		if f.served(ctx, newest) {
			return cursor.BlockRef{}, errAbandoned
		}
	}
	if final != (cursor.BlockRef{}) && final.Number < oldest.Number {
		ring = slices.Concat([]cursor.BlockRef{final}, ring)
	}
	missing := false
	for _, r := range slices.Backward(ring) {
		if r.Number > head.Number {
			continue
		}
		hash := head.Hash
		if r.Number < head.Number {
			b, err := f.client.Block(ctx, AtNumber(r.Number))
			if pruned(err) {
				missing = true
				continue
			}
			if err != nil {
				return cursor.BlockRef{}, err
			}
			hash = b.Hash
		}
		if missing {
			return cursor.BlockRef{}, &waitError{fmt.Sprintf("the endpoint has block %d and not the ones above: it lags", r.Number), true}
		}
		if hash == r.Hash {
			return r, nil
		}
	}
	if final != (cursor.BlockRef{}) {
		return final, nil
	}
	return cursor.BlockRef{}, fmt.Errorf("none of blocks %d to %d is canonical: %w", oldest.Number, newest.Number, ErrDeepReorg)
}

// ancestorAcrossGap returns the ancestor when no parent hash links the new blocks to the followed ones. Then only one backend's
// word says that the followed blocks are canonical, and that backend may be stuck on an abandoned branch. So the follower reads
// the contract at the new head. Along one chain the contract never loses verified batches or deposits: if some are missing, the
// followed blocks are not canonical.
func (f *Follower) ancestorAcrossGap(ctx context.Context, cur *cursor.Cursor, head Block) (cursor.BlockRef, error) {
	follow, in, proven := cur.Follow(), cur.Inbox(), cur.Heads().Proven
	if follow.Latest == (cursor.BlockRef{}) || in.To == 0 && proven == 0 {
		return follow.Latest, nil
	}
	held, err := f.contract.InboxAt(ctx, in.To, AtNumber(head.Number))
	if err != nil {
		return cursor.BlockRef{}, err
	}
	seen, err := f.contract.Inspect(ctx, 0, AtNumber(head.Number))
	switch {
	case err != nil:
		return cursor.BlockRef{}, err
	case held.Length >= in.To && held.Hash == in.ToHash && seen.State.LastVerified >= proven:
		return follow.Latest, nil
	case follow.Finalized == (cursor.BlockRef{}):
		return cursor.BlockRef{}, fmt.Errorf("the contract lacks at block %d what was recorded up to %d: %w", head.Number, follow.Latest.Number, ErrDeepReorg)
	}
	return follow.Finalized, nil
}

// codePruned is the answer for history that a node does not keep (EIP-4444).
const codePruned = 4444

// pruned says whether err means that a node does not keep a block below the head:
// some nodes answer null, others an error.
func pruned(err error) bool {
	var answer *AnswerError
	return errors.Is(err, ErrNotFound) || errors.As(err, &answer) && answer.Code == codePruned
}

// maxNewBlocks is how many blocks one poll reads; a larger gap restarts the ring.
const maxNewBlocks = 64

// newBlocks reads the blocks above ancestor up to head, linked by parent hashes.
func (f *Follower) newBlocks(ctx context.Context, ancestor cursor.BlockRef, head Block) ([]cursor.BlockRef, error) {
	if head.Number == 0 {
		return nil, &waitError{reason: "the chain has no block but its genesis"}
	}
	// Without an ancestor the first block is 1: the genesis block has no transactions.
	from := max(ancestor.Number, head.Number-min(head.Number, maxNewBlocks)) + 1
	var refs []cursor.BlockRef
	parent := ancestor
	for n := from; n <= head.Number; n++ {
		b := head
		if n < head.Number {
			var err error
			if b, err = f.client.Block(ctx, AtNumber(n)); err != nil {
				return nil, err
			}
		}
		if parent.Number+1 == n && parent != (cursor.BlockRef{}) && b.ParentHash != parent.Hash {
			return nil, &waitError{reason: fmt.Sprintf("block %d does not follow block %d: the chain moves while it is read", n, parent.Number)}
		}
		parent = b.Ref()
		refs = append(refs, parent)
	}
	return refs, nil
}

// finalityBlock reads the block of a finality tag. It returns the former one if the tag moved back, and head if the tag has
// passed it since head was read: on a chain that finalizes faster than a poll reads, every poll finds it so.
func (f *Follower) finalityBlock(ctx context.Context, tag Tag, was cursor.BlockRef, head Block) (cursor.BlockRef, error) {
	b, err := f.client.Block(ctx, tag)
	switch {
	case errors.Is(err, ErrNoFinality):
		return was, nil
	case err != nil:
		return cursor.BlockRef{}, err
	case min(b.Number, head.Number) < was.Number:
		return was, nil
	case b.Number > head.Number:
		if b, err = f.client.Block(ctx, AtNumber(head.Number)); err != nil {
			return cursor.BlockRef{}, err
		}
	}
	switch {
	case b.Number == was.Number && b.Hash != was.Hash && was != (cursor.BlockRef{}):
		return cursor.BlockRef{}, &waitError{reason: fmt.Sprintf("%s block %d has another hash: the chain moves while it is read", tag, b.Number)}
	case b.Number == head.Number && b.Hash != head.Hash:
		return cursor.BlockRef{}, &waitError{reason: fmt.Sprintf("%s block %d is not the head that was read", tag, b.Number)}
	}
	return b.Ref(), nil
}
