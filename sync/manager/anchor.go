package manager

// What must hold here: this leadership sends no new anchor before it has an epoch above the contract's, and has looked after
// the transactions that earlier leaders left in flight.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// L1Config says where and how batches are anchored.
type L1Config struct {
	Client   *layer1.Client
	Contract [20]byte
	// Submitter signs commits, Prover verifications: two accounts, the same on every voter.
	Submitter, Prover layer1.Signer
	PollInterval      time.Duration
	Depth             uint64   // blocks that must follow an anchor's block
	MaxFeePerGas      *big.Int // wei; nil means the transaction manager's default
	MaxTipPerGas      *big.Int // wei; nil means the transaction manager's default
	DailyBudget       *big.Int // wei that both accounts may spend in a day; nil for any sum
	AnchorsInFlight   int      // of one kind; 0 means the transaction manager's default
	// BatchesPerAnchor bounds how many batches one transaction carries; 0 means 8.
	BatchesPerAnchor int
	// CommitWait is how long after its seal a batch waits for others to share its commit; 0 for no wait.
	CommitWait       time.Duration
	MaxBlobFeePerGas *big.Int // wei per blob gas; nil means the transaction manager's default
	// Wait bounds the wait for cheaper blobs; its zero value never waits.
	Wait cost.Limits
	// Sidecars computes and caches the sidecars of blob transactions; nil makes one.
	Sidecars *kzg.Prover
}

const defaultBatchesPerAnchor = 8

// Anchorer follows L1, credits its deposits, and commits and verifies batches there. Without an L1 it is nil, and its exported
// methods say so.
type Anchorer struct {
	*replica
	prover            *Prover // nil where finality needs no proofs
	commits, verifies *anchoring.TxManager
	alarms            atomic.Uint64
	counters          anchoring.Counters

	// unreadable is why a commit could not be read back in the last poll, or nil. Only the follow duty uses it.
	unreadable error

	// Of the anchor duty alone:
	claimed    uint64                 // term in which the epoch was claimed
	checked    map[cursor.Kind]uint64 // term in which this replica was found able to make anchors of a kind
	maintained time.Time              // when the duty last looked after the anchors in flight
	cancelled  time.Time              // when the duty last cancelled rolled-back anchors while anchoring was halted
	waiting    time.Time              // until when a commit waits for cheaper blobs; the market is not asked before
	offChain   uint64                 // the last batch that was reported as too large for L1
	ready      struct {               // the next batch to commit, and when this replica first found it ready
		batch uint64
		since time.Time
	}
	head    uint64 // the newest L1 block at the last poll
	awaited uint64 // the block that the next commit waits for the follower to reach; 0 for none

	mailbox  mailbox // of the anchor duty
	costs    costs
	readBack readBack
	funds    funds
	another  atomic.Bool // the last poll found another chain than the one that was followed
}

func newAnchorer(r *replica, payloads *publisher, prover *Prover) (*Anchorer, error) {
	config := r.l1.config
	a := &Anchorer{replica: r, prover: prover, mailbox: make(mailbox), checked: map[cursor.Kind]uint64{}}
	alarm := func(error) { a.alarms.Add(1) } // the follower and the managers log it themselves
	a.readBack.read = payloads.confirmReadable
	readable := func(ctx context.Context, commit cursor.Anchor) error {
		read, err := a.readBack.outcome(ctx, commit)
		if !read && err == nil {
			return anchoring.ErrStillReading
		}
		if err != nil && a.unreadable == nil {
			a.unreadable = fmt.Errorf("batches %d to %d do not count as committed: %w", commit.First, commit.Last, err)
		}
		return err
	}
	var err error
	r.l1.follower, err = anchoring.NewFollower(anchoring.FollowerConfig{
		Contract: config.Contract, Depth: config.Depth,
		Readable: readable, Counters: &a.counters, Alarm: alarm, Logger: r.log,
	}, config.Client, r.parts.Machine.Cursor, a.recordFollowed)
	if err != nil {
		return nil, err
	}
	tx := anchoring.TxConfig{
		Kind: cursor.Commit, Contract: config.Contract, MaxInFlight: config.AnchorsInFlight,
		MaxFeePerGas: config.MaxFeePerGas, MaxTipPerGas: config.MaxTipPerGas, MaxBlobFeePerGas: config.MaxBlobFeePerGas, Depth: config.Depth,
		Blobs: payloads.blobs, Prover: cmp.Or(config.Sidecars, kzg.NewProver()), Counters: &a.counters, Alarm: alarm, Logger: r.log,
		Failpoint: r.anchorSteps(cursor.Commit),
	}
	if a.commits, err = anchoring.NewTxManager(tx, config.Client, config.Submitter, r.parts.Machine.Cursor, r.record, r.fence); err != nil {
		return nil, err
	}
	tx.Kind, tx.Failpoint = cursor.Verify, r.anchorSteps(cursor.Verify)
	if a.verifies, err = anchoring.NewTxManager(tx, config.Client, config.Prover, r.parts.Machine.Cursor, r.record, r.fence); err != nil {
		return nil, err
	}
	return a, nil
}

// Alarms returns how many alarms the L1 duties have raised. Each is a condition that an operator must see, and the log names
// it.
func (a *Anchorer) Alarms() uint64 {
	if a == nil {
		return 0
	}
	return a.alarms.Load()
}

// AnotherChain says whether the L1 endpoints serve another chain than the one that this cluster followed. Only the leader
// looks; it is false on the other replicas.
func (a *Anchorer) AnotherChain() bool {
	return a != nil && a.another.Load() && a.leading.Load() != nil
}

// L1Counters counts this replica's calls and transactions on L1 since it started; nil without an L1.
func (a *Anchorer) L1Counters() *anchoring.Counters {
	if a == nil {
		return nil
	}
	return &a.counters
}

// followStep looks at the chain once. Errors that a retry cannot fix cause a halt. A commit that cannot be read
// back does not fail the poll, but it stalls every head on L1, so it fails the step and thus shows in the status.
func (a *Anchorer) followStep(ctx context.Context) (bool, error) {
	a.unreadable = nil
	err := a.l1.follower.Poll(ctx)
	another, is := errors.AsType[*anchoring.AnotherChainError](err)
	a.another.Store(is)
	if is { // a reconciliation ends the halt once the endpoints serve the chain again
		h := halting(command.ScopeAnchoring, cursor.HaltAnotherChain, another.Error())
		return false, errors.Join(err, a.halt(ctx, h))
	}
	queue, fork := errors.AsType[*anchoring.InboxForkError](err)
	if cur := a.parts.Machine.Cursor(); fork && inheritedEarly(cur, a.parts.Machine.Status().Genesis.DepositDepth) {
		reason := "an L1 reorganization around the recovery took back deposits that are credited: " + queue.Error()
		return false, errors.Join(err, a.halt(ctx, halting(bothScopes, cursor.HaltOrphanedDeposits, reason)))
	}
	if fork || errors.Is(err, anchoring.ErrFinalityReorg) || errors.Is(err, anchoring.ErrDeepReorg) {
		scopes := command.ScopeAnchoring
		if a.config.Strategy != consistency.AlertOnly { // further transitions might spend deposits that L1 no longer has
			scopes |= command.ScopeIntake
		}
		return false, errors.Join(err, a.halt(ctx, halting(scopes, cursor.HaltFinalityReorg, err.Error())))
	}
	if err != nil {
		return false, err
	}
	head := a.l1.follower.Status()
	a.parts.Cluster.HearL1(head.Latest.TimeMs, head.Progress)
	return false, errors.Join(a.unreadable, a.measure(ctx))
}

// inheritedEarly reports whether the state has deposits that a lost cluster may have credited before they were final.
// The cursor lacks their blocks, so no rollback follows an ordinary reorg that removes them.
func inheritedEarly(cur *cursor.Cursor, genesisDepth uint32) bool {
	depth, _ := cur.Setting(cursor.SettingDepositDepth, uint64(genesisDepth))
	final, _ := cur.Batch(cur.ValidHeads().Finalized) // none after a recovery without L1
	return depth > 0 && cur.Inbox().From > final.InboxTo
}

// creditStep consumes the entries of the L1 queue that are deep enough. A deposit that waits for its asset blocks those
// behind it, because the queue has one order; the step's error then names the remedy.
func (a *Anchorer) creditStep(ctx context.Context) (bool, error) {
	c := a.parts.Machine.Creditable()
	if c.Orphaned { // the state machine halts only once for that, at the reorg
		reason := fmt.Sprintf("an L1 reorganization took back deposits below index %d, which are credited", c.From)
		return false, a.halt(ctx, halting(bothScopes, cursor.HaltOrphanedDeposits, reason))
	}
	if a.parts.Machine.Cursor().Halted(command.ScopeIntake) {
		return false, nil
	}
	lease := a.parts.Machine.Status().Lease
	if leftToHolder := lease.Cooperates() || lease.Checked() && !c.Forced; leftToHolder || c.To == c.From {
		return false, c.Blocked
	}
	credit := command.Credit{From: c.From, To: c.To, TimeMs: a.parts.Cluster.TimeMs()}
	err := a.propose(ctx, command.TypeCredit, credit.Append(nil))
	if err != nil && !errors.Is(err, fsm.ErrStaleCredit) { // stale: these deposits are credited already
		return false, fmt.Errorf("credit deposits %d to %d: %w", c.From, c.To-1, err)
	}
	return true, nil
}

// anchorStep claims the epoch, looks after the anchors in flight, and sends the next ones.
func (a *Anchorer) anchorStep(ctx context.Context) (bool, error) {
	if a.mailbox.run(ctx) {
		return true, nil
	}
	if a.parts.Machine.Cursor().AnchoringStopped() {
		if time.Since(a.cancelled) < a.l1.config.PollInterval {
			return false, nil
		}
		a.cancelled, a.awaited = time.Now(), 0
		if _, err := a.checkLineage(ctx); err != nil {
			return false, err
		}
		// Content that a rollback removed must not land while an operator looks for the cause of the halt.
		return false, errors.Join(a.commits.CancelStale(ctx), a.verifies.CancelStale(ctx))
	}
	if a.claimed != a.term.Load() || time.Since(a.maintained) >= a.l1.config.PollInterval {
		seen, err := a.checkLineage(ctx)
		if err != nil || a.claimed != a.term.Load() {
			a.awaited = 0
		}
		if err == nil {
			a.maintained, a.head = time.Time{}, seen.Block.Number
			err = a.claimEpoch(ctx, seen)
		}
		if err != nil {
			return false, err
		}
		if err := errors.Join(a.commits.Maintain(ctx), a.verifies.Maintain(ctx)); err != nil {
			return false, fmt.Errorf("look after anchors in flight: %w", err)
		}
		a.maintained = time.Now()
	}
	if err := a.checkBudget(ctx); err != nil {
		return false, err
	}
	committed, err := a.commitNext(ctx)
	if err != nil {
		err = fmt.Errorf("commit: %w", err)
	}
	verified, verr := a.verifyNext(ctx) // from an account of its own, so a commit that waits does not hold it up
	if verr != nil {
		err = errors.Join(err, fmt.Errorf("verify: %w", verr))
	}
	return committed || verified, err
}

// sender returns the transaction manager of a kind of anchors.
func (a *Anchorer) sender(kind cursor.Kind) *anchoring.TxManager {
	if kind == cursor.Verify {
		return a.verifies
	}
	return a.commits
}

// checkCanAnchor asks once in each term whether this replica can make anchors of a kind. The duty maintains anchors in flight
// whatever the answer.
func (a *Anchorer) checkCanAnchor(ctx context.Context, kind cursor.Kind) error {
	term := a.term.Load()
	if a.checked[kind] == term {
		return nil
	}
	if err := a.sender(kind).Check(ctx); err != nil {
		return fmt.Errorf("this replica cannot anchor: %w", err)
	}
	a.checked[kind] = term
	return nil
}

// commitNext sends one commit of the next batches that may go out, if there are any.
func (a *Anchorer) commitNext(ctx context.Context) (bool, error) {
	cur := a.parts.Machine.Cursor()
	first, limit := cur.NextAnchor(cursor.Commit)
	last := min(cur.Cleared(cursor.Commit), limit, first+uint64(a.l1.config.BatchesPerAnchor)-1)
	if first > last || a.commits.Free() == 0 || time.Now().Before(a.waiting) || a.waitsForMore(cur, first, last) {
		return false, nil
	}
	if err := a.checkCanAnchor(ctx, cursor.Commit); err != nil {
		return false, err
	}
	if may, err := a.mayCommit(ctx, cur); !may {
		return false, err
	}
	var headers []batch.Header
	var parcels []da.Parcel
	last = min(last, a.newestAgreed(cur))
	for n := first; n <= last; n++ {
		record, ok := cur.Batch(n)
		if !ok || !a.isPublished(record) {
			break
		}
		sealed, err := a.sealedWithContent(ctx, n)
		if err != nil {
			return false, err
		}
		headers, parcels = append(headers, sealed.Header), append(parcels, parcel(sealed, record.Refs))
	}
	if len(headers) == 0 {
		return false, nil
	}
	cargo, err := a.parts.DA.Load(parcels)
	if err != nil {
		return false, err
	}
	headers = headers[:len(cargo.Refs)]
	if err = a.checkOnL1(ctx, cur, headers[0], cargo); err != nil {
		return false, err
	}
	send, err := a.sendsNow(ctx, cur, headers, cargo)
	if err != nil || !send {
		return false, err
	}
	err = a.commits.Commit(ctx, cur.Epoch().Counter, headers, cargo)
	if errors.Is(err, anchoring.ErrPoolConflict) {
		return false, nil // the account's transactions in the other pool must land first
	}
	return err == nil, err
}

// mayCommit reports whether the follower has read the blocks that L1 had when the next commit became due, and has found
// no revert of the next batch in them.
func (a *Anchorer) mayCommit(ctx context.Context, cur *cursor.Cursor) (bool, error) {
	a.awaited = min(cmp.Or(a.awaited, a.head), a.head) // a reorg may shorten the chain
	if cur.Follow().Latest.Number < max(a.awaited, 1) {
		return false, nil
	}
	a.awaited = 0
	reverted, err := a.l1.follower.Reverted(ctx, cur)
	return err == nil && reverted == 0, err
}

// waitsForMore reports whether a commit of these batches waits for further ones, which would share its fixed gas. If
// execution lags, every batch is old when it is ready, and would go alone. So a commit also waits for batches that are
// sealed already, again for CommitWait at most.
func (a *Anchorer) waitsForMore(cur *cursor.Cursor, first, last uint64) bool {
	config := &a.l1.config
	if config.CommitWait == 0 || last-first+1 >= uint64(config.BatchesPerAnchor) || first <= a.hurriedCommit.Load() {
		return false
	}
	if a.ready.batch != first {
		a.ready.batch, a.ready.since = first, time.Now()
	}
	behind := last < cur.Heads().Sealed && time.Since(a.ready.since) < config.CommitWait
	return (behind || a.ageOf(cur, first) < config.CommitWait) && !cur.Urgent(cursor.Range{First: first, Last: last})
}
