package anchoring

// The follower turns blocks, receipts and logs into cursor events, each with its
// evidence. The follow point and its ring are in the cursor, so any replica can go
// on from there. The follower itself keeps nothing that a new leader needs.
//
// Each poll reads one view, of the head that the client has chosen. If that head does not continue the follow point,
// the follow point goes back to the newest block of the ring that it continues.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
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
	Latest   layer1.Block // of the last poll that was answered
	Progress time.Time    // when the head last moved
	Stalled  bool
	Err      error // of the last poll
}

// Follower follows the chain for one contract. Poll is for one goroutine; Status
// may be called from any.
type Follower struct {
	cfg      FollowerConfig
	client   *layer1.Client
	contract *layer1.Contract
	cursors  Cursors
	record   Record
	log      *slog.Logger

	// Poll alone uses these.
	finalityRead   uint64   // number of the head at which the finality tags were last read
	version1       bool     // the contract has no terms
	unreadable     uint64   // lowest batch whose commit this poll could not read back; 0 for none
	rotated        bool     // this poll left an endpoint because of its nonces
	inheritedStand bool     // the inclusions that a recovery recorded are on the followed branch
	noted          [32]byte // the block of the newest revert that this follower has opened
	searched       [32]byte // the block at which pending anchors were last looked for
	reported       window   // the block and the fold up to which recordReverts has come

	window atomic.Pointer[window] // the events that were read last
	idleAt atomic.Uint64          // a block below which no revert is news; 0 if none is known

	mu      sync.Mutex // guards the fields below
	status  FollowerStatus
	alarmed time.Time // last alarm about a stalled head
}

// NewFollower makes a follower; it sends nothing yet.
func NewFollower(cfg FollowerConfig, client *layer1.Client, cursors Cursors, record Record) (*Follower, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("L1 follower configuration: %w", err)
	}
	cfg.StallAfter = cmp.Or(cfg.StallAfter, time.Minute)
	cfg.Counters = cmp.Or(cfg.Counters, &Counters{})
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	f := &Follower{
		cfg: cfg, client: client, contract: layer1.NewContract(client, cfg.Contract), cursors: cursors, record: record,
		log: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)),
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
	head, err := f.client.Head(ctx, f.cursors().Follow().Latest)
	f.watchProgress(head, err)
	if err == nil {
		err = f.follow(ctx, head)
	}
	err = f.asAnotherChain(ctx, head, err)
	if errors.Is(err, layer1.ErrBehind) || errors.Is(err, layer1.ErrReorged) { // if it lasts, the follow point ages visibly
		f.log.Debug("L1 poll ends early", "reason", err)
		return nil
	}
	if err != nil {
		votes, ok := errors.AsType[*layer1.QuorumError](err)
		if ok && votes.Split || errors.Is(err, ErrFinalityReorg) || errors.Is(err, ErrDeepReorg) {
			f.alarm(err)
		}
		return err
	}
	// One block is enough: if the newest one below the ring that holds an anchor or a deposit is canonical, so are all below it.
	if err = f.checkBuried(ctx, f.cursors().Buried(), head); err != nil {
		return f.asAnotherChain(ctx, head, err)
	}
	err = errors.Join(f.recordContract(ctx), f.recordDeposits(ctx, head), f.trackAnchors(ctx),
		f.recordHeld(ctx, cursor.Commit), f.recordHeld(ctx, cursor.Verify))
	return f.asAnotherChain(ctx, head, err)
}

// watchProgress is the watchdog on progress. While the head stands still, it alarms once per limit.
func (f *Follower) watchProgress(head layer1.Block, err error) {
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
	}
}

func (f *Follower) alarm(err error) {
	f.log.Error("L1 alarm", "error", err)
	if f.cfg.Alarm != nil {
		f.cfg.Alarm(err)
	}
}

// follow brings the follow point to head.
func (f *Follower) follow(ctx context.Context, head layer1.Block) error {
	cur := f.cursors()
	if err := f.checkFirstHead(ctx, cur, head); err != nil {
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
	stand, stray, err := f.checkInherited(ctx, cur, head)
	if err != nil {
		return err
	}
	f.noteIdle(cur)
	if err = f.recordReverts(ctx, cur, head); err != nil {
		return err
	}
	was := cur.Follow()
	ev := cursor.L1Observed{Latest: head.Ref(), Safe: was.Safe, Finalized: was.Finalized, Ring: ring}
	if stand {
		if ev.Safe, ev.Finalized, err = f.finality(ctx, cur, head); err != nil {
			return err
		}
	}
	if err = f.recordObserved(ctx, ev, was); err != nil {
		return err
	}
	if f.inheritedStand = stand; stray == 0 { // from here on, parent hashes show a reorganization
		return nil
	}
	below, err := f.client.Ancestor(ctx, head.Ref(), stray-1)
	if err == nil {
		err = f.recordReorg(ctx, below.Ref(), head)
	}
	return cmp.Or(err, layer1.ErrReorged)
}

// recordObserved moves the follow point, if that changes it.
func (f *Follower) recordObserved(ctx context.Context, ev cursor.L1Observed, was cursor.Follow) error {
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
func (f *Follower) recordReorg(ctx context.Context, ancestor cursor.BlockRef, head layer1.Block) error {
	tip := f.cursors().Follow().Latest
	f.log.Warn("L1 reorganization", "ancestor", ancestor.Number, "taken_back", tip.Number-ancestor.Number, "head", head.Number)
	if err := f.record(ctx, cursor.L1Reorg{Ancestor: ancestor, Head: head.Ref()}); err != nil {
		return fmt.Errorf("record reorganization: %w", err)
	}
	return f.cfg.Failpoint.at(StepReorged)
}

// checkFinalized refuses a chain that contradicts the finalized block.
func (f *Follower) checkFinalized(ctx context.Context, cur *cursor.Cursor, head layer1.Block) error {
	final := cur.Follow().Finalized
	if final == (cursor.BlockRef{}) {
		return nil
	}
	if head.Number < final.Number {
		return shorterChain(cur.Follow().Latest, head)
	}
	gone, err := f.client.Replaced(ctx, final, false)
	if layer1.IsPruned(err) {
		return f.sameHistory(ctx, cur, head)
	}
	if !gone {
		return err
	}
	if err = f.client.CheckKept(ctx, final); !errors.Is(err, layer1.ErrReorged) {
		return cmp.Or(err, layer1.ErrBehind) // other endpoints still have the block, and are preferred from now on
	}
	// A branch that has finalized nothing in that place may be an abandoned one. Without tags, all blocks count as final.
	if theirs, err := f.client.Block(ctx, layer1.Finalized); !errors.Is(err, layer1.ErrNoFinality) && theirs.Number < final.Number {
		return cmp.Or(err, shorterChain(cur.Follow().Latest, head))
	}
	return fmt.Errorf("block %d was finalized as %x, and differs now: %w", final.Number, final.Hash, ErrFinalityReorg)
}

// sameHistory replaces the comparison of the finalized block's hash where no
// endpoint has that block: the contract must hold the newest finalized batch.
func (f *Follower) sameHistory(ctx context.Context, cur *cursor.Cursor, head layer1.Block) error {
	n := cur.Heads().Finalized
	record, ok := cur.Batch(n)
	if !ok {
		return nil // no batch is final yet
	}
	seen, err := f.contract.Inspect(ctx, n, head.View())
	if err != nil {
		return err
	}
	if seen.HeaderHash != record.HeaderHash {
		return fmt.Errorf("the contract holds batch %d as %x, it was finalized as %x: %w", n, seen.HeaderHash, record.HeaderHash, ErrFinalityReorg)
	}
	return nil
}

// ancestor returns the newest observed block that head continues. If the ring has none, or no endpoint has blocks that
// old, it returns the finalized block. The follower then finds the anchors above it again by their receipts.
func (f *Follower) ancestor(ctx context.Context, cur *cursor.Cursor, head layer1.Block) (cursor.BlockRef, error) {
	tip, final := cur.Follow().Latest, cur.Follow().Finalized
	if head.Hash == tip.Hash || head.ParentHash == tip.Hash {
		return tip, nil
	}
	ring := cur.Ring()
	if err := f.checkFinalized(ctx, cur, head); err != nil || len(ring) == 0 {
		return tip, err
	}
	if head.Number < ring[0].Number && final == (cursor.BlockRef{}) {
		return tip, shorterChain(tip, head)
	}
	if final != (cursor.BlockRef{}) && final.Number < ring[0].Number {
		ring = slices.Concat([]cursor.BlockRef{final}, ring)
	}
	missing, near := false, head.Number <= tip.Number+layer1.MaxNewBlocks
	if !near { // the client has not compared the two branches
		if gone, err := f.client.Replaced(ctx, tip, false); !gone && !layer1.IsPruned(err) {
			return tip, err
		}
	}
	for _, r := range slices.Backward(ring) {
		if r.Number > head.Number {
			continue
		}
		b, err := f.client.Ancestor(ctx, head.Ref(), r.Number)
		switch {
		case layer1.IsPruned(err) && !near:
			missing = true
		case err != nil:
			return tip, err
		case missing || r.Hash == head.Hash:
			return tip, fmt.Errorf("%w: it has block %d and not the ones above", layer1.ErrBehind, r.Number)
		case b.Hash == r.Hash:
			return r, nil
		case r.Number <= final.Number:
			return tip, fmt.Errorf("%w: its head is on a branch without the finalized block", layer1.ErrBehind)
		}
	}
	if final != (cursor.BlockRef{}) {
		return final, nil
	}
	return tip, fmt.Errorf("none of blocks %d to %d is canonical: %w", ring[0].Number, tip.Number, ErrDeepReorg)
}

// ancestorAcrossGap returns the ancestor when no parent hash links the new blocks to the followed ones. Then only one backend's
// word says that the followed blocks are canonical, and that backend may be stuck on an abandoned branch. So the follower reads
// the contract at the new head. Along one chain the contract never loses verified batches or deposits: if some are missing, the
// followed blocks are not canonical.
func (f *Follower) ancestorAcrossGap(ctx context.Context, cur *cursor.Cursor, head layer1.Block) (cursor.BlockRef, error) {
	follow, in, proven := cur.Follow(), cur.Inbox(), cur.Heads().Proven
	if follow.Latest == (cursor.BlockRef{}) || in.To == 0 && proven == 0 {
		return follow.Latest, nil
	}
	held, err := f.contract.InboxAt(ctx, in.To, head.View())
	if err != nil {
		return cursor.BlockRef{}, err
	}
	seen, err := f.contract.Inspect(ctx, 0, head.View())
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

// newBlocks reads the blocks above ancestor up to head, linked by parent hashes.
func (f *Follower) newBlocks(ctx context.Context, ancestor cursor.BlockRef, head layer1.Block) ([]cursor.BlockRef, error) {
	if head.Number == 0 {
		return nil, fmt.Errorf("%w: the chain has no block but its genesis", layer1.ErrBehind)
	}
	// Without an ancestor the first block is 1: the genesis block has no transactions.
	from := max(ancestor.Number, head.Number-min(head.Number, layer1.MaxNewBlocks)) + 1
	var refs []cursor.BlockRef
	for n, child := head.Number, head.Ref(); n >= from; n-- {
		b, err := f.client.Ancestor(ctx, child, n)
		if err != nil {
			return nil, err
		}
		if n == ancestor.Number+1 && ancestor != (cursor.BlockRef{}) && b.ParentHash != ancestor.Hash {
			return nil, fmt.Errorf("block %d does not follow block %d: %w", n, ancestor.Number, layer1.ErrReorged)
		}
		child = b.Ref()
		refs = append(refs, child)
	}
	slices.Reverse(refs)
	return refs, nil
}

// finality returns the safe and the finalized block of head's branch.
func (f *Follower) finality(
	ctx context.Context, cur *cursor.Cursor, head layer1.Block,
) (safe, final cursor.BlockRef, err error) {
	safe, final = cur.Follow().Safe, cur.Follow().Finalized
	if !f.client.FinalityDue(f.finalityRead, head) {
		return safe, final, nil
	}
	if safe, err = f.finalityBlock(ctx, layer1.Safe, safe, head); err == nil {
		final, err = f.finalityBlock(ctx, layer1.Finalized, final, head)
	}
	if final.Number > safe.Number {
		safe = final
	}
	if err == nil {
		f.finalityRead = head.Number
	}
	return safe, final, err
}

// finalityBlock reads the block of a finality tag. It returns the former one if the tag moved back, and head if the tag has
// passed it since head was read: on a chain that finalizes faster than a poll reads, every poll finds it so.
func (f *Follower) finalityBlock(ctx context.Context, tag layer1.Tag, was cursor.BlockRef, head layer1.Block) (cursor.BlockRef, error) {
	b, err := f.client.Block(ctx, tag)
	switch {
	case errors.Is(err, layer1.ErrNoFinality):
		return was, nil
	case err != nil:
	case min(b.Number, head.Number) <= was.Number && was != (cursor.BlockRef{}):
		return was, nil
	case b.Number > head.Number:
		b, err = f.client.BlockOf(ctx, b.Ref(), head.Number, head.Hash)
	default:
		b, err = f.client.BlockOf(ctx, head.Ref(), b.Number, b.Hash)
	}
	return b.Ref(), err
}
