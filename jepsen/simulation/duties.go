package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// The duties are a small sync/manager: each pass looks at the cursor and the chain and does the next step.
// Before each effect on the chain the log holds its intent, and a quorum confirms the leadership.

const dutyPause = 150 * time.Millisecond

var submitters = map[cursor.Kind]cursor.Account{cursor.Commit: {1}, cursor.Verify: {2}}

type leaderDuties struct {
	node    *cluster.Node
	machine *fsm.Machine
	chain   *l1
	random  *random
	fail    func(format string, args ...any)

	orphaned   *atomic.Int64 // deposits
	sequencers bool          // they compete for the lease, and an operator rolls back
}

// run is one leadership. Without L1 batches are sealed and executed, and
// anchoring waits: the epoch is taken when L1 answers.
func (d *leaderDuties) run(ctx context.Context, _ uint64) error {
	epoch := false
	for ctx.Err() == nil {
		rollbacks := d.operatorRollbacks()
		err := d.pass(ctx)
		if err == nil && !epoch {
			err = d.takeEpoch(ctx)
			epoch = err == nil
		}
		if err == nil {
			err = d.anchoring(ctx)
		}
		if err != nil && !retryable(err) && d.operatorRollbacks() == rollbacks {
			return err
		}
		harness.Sleep(ctx, dutyPause)
	}
	return ctx.Err()
}

// operatorRollbacks counts the rollbacks that the duties did not cause. A pass that one overtakes may be refused.
func (d *leaderDuties) operatorRollbacks() int {
	return countRollbacks(d.machine.Cursor().Rollbacks(), true)
}

// retryable errors are looked at again in the next pass.
func retryable(err error) bool {
	return errors.As(err, new(*cluster.NotLeaderError)) || errors.As(err, new(*cluster.UnknownOutcomeError)) ||
		errors.As(err, new(*cluster.OverloadError)) || errors.As(err, new(*cluster.DiskError)) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errL1Down) ||
		errors.Is(err, cluster.ErrClosed) || errors.Is(err, cluster.ErrNotApplied)
}

func (d *leaderDuties) propose(ctx context.Context, t command.Type, body []byte) error {
	r, err := d.node.Propose(ctx, t, body)
	if err != nil {
		return err
	}
	if r.Err != nil {
		return fmt.Errorf("%v refused: %w", t, r.Err)
	}
	return nil
}

func (d *leaderDuties) event(ctx context.Context, ev cursor.Event) error {
	return d.propose(ctx, command.TypeCursor, cursor.Append(nil, ev))
}

func (d *leaderDuties) takeEpoch(ctx context.Context) error {
	v, err := d.chain.read()
	if err != nil {
		return err
	}
	e := command.Epoch{ContractCounter: v.state.epoch, L1Block: v.back(0).Number, L1Hash: v.back(0).Hash, TimeMs: d.node.TimeMs()}
	return d.propose(ctx, command.TypeEpoch, e.Append(nil))
}

// pass does the steps that need no L1.
func (d *leaderDuties) pass(ctx context.Context) error {
	if s := d.machine.Status(); s.Cut.Number != 0 {
		if err := d.machine.WaitSealing(ctx); err != nil {
			return err
		}
		seal := command.Seal{Number: s.Cut.Number, ProgramVersion: s.Cut.ProgramVersion, TimeMs: d.node.TimeMs()}
		if err := d.propose(ctx, command.TypeSeal, seal.Append(nil)); err != nil {
			return err
		}
	} else if s.Open.Transitions >= 8 || s.Open.Transitions > 0 && d.node.TimeMs()-s.Open.FirstTimeMs > 700 {
		cut := command.Cut{Number: s.Open.Number, ProgramVersion: s.ProgramVersion, TimeMs: d.node.TimeMs()}
		if err := d.propose(ctx, command.TypeCut, cut.Append(nil)); err != nil {
			return err
		}
	}
	return d.executeAndPublish(ctx)
}

// anchoring does the steps that need L1.
func (d *leaderDuties) anchoring(ctx context.Context) error {
	steps := []func(context.Context) error{d.follow, d.queue, d.credit, d.recordOutcomes, d.cancel, d.anchor, d.resend}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// follow records the chain's newest blocks, and its reorganizations.
func (d *leaderDuties) follow(ctx context.Context) error {
	v, err := d.chain.read()
	if err != nil {
		return err
	}
	c := d.machine.Cursor()
	at := c.Follow()
	if at.Latest != (cursor.BlockRef{}) && !v.has(at.Latest) {
		ring := c.Ring()
		ancestor := at.Finalized
		for _, seen := range slices.Backward(ring) {
			if v.has(seen) {
				ancestor = seen
				break
			}
		}
		if err = d.event(ctx, cursor.L1Reorg{Ancestor: ancestor, Head: v.back(0)}); err != nil {
			return err
		}
		d.orphaned.Add(int64(c.Inbox().To - d.machine.Cursor().Inbox().To))
		at = d.machine.Cursor().Follow()
	}
	seen := cursor.L1Observed{Latest: v.back(0), Safe: v.back(safeDepth), Finalized: v.back(finalityDepth)}
	from := at.Latest.Number + 1
	if at.Latest == (cursor.BlockRef{}) {
		from = 0
	}
	for _, b := range v.blocks[min(from, uint64(len(v.blocks))):] {
		seen.Ring = append(seen.Ring, b.ref)
	}
	if len(seen.Ring) == 0 && at.Safe == seen.Safe && at.Finalized == seen.Finalized {
		return nil
	}
	return d.event(ctx, seen)
}

// queue records the deposits that the contract has queued up to the follow point.
func (d *leaderDuties) queue(ctx context.Context) error {
	v, err := d.chain.read()
	if err != nil {
		return err
	}
	c := d.machine.Cursor()
	head := c.Follow().Latest
	if !v.has(head) {
		return nil // the next pass follows
	}
	var news []cursor.Deposit
	for _, q := range v.state.bank.queue[min(c.Inbox().To, uint64(len(v.state.bank.queue))):] {
		if q.Block.Number <= head.Number && len(news) < cursor.MaxDeposits {
			news = append(news, q)
		}
	}
	if len(news) == 0 {
		return nil
	}
	return d.event(ctx, cursor.Deposited{Deposits: news})
}

// credit credits the deposits that are deep enough on L1.
func (d *leaderDuties) credit(ctx context.Context) error {
	next := d.machine.Creditable()
	if next.Blocked != nil {
		d.fail("invariant 7: a deposit cannot be credited: %w", next.Blocked)
	}
	if next.From == next.To {
		return nil
	}
	err := d.propose(ctx, command.TypeCredit, command.Credit{From: next.From, To: next.To, TimeMs: d.node.TimeMs()}.Append(nil))
	if errors.Is(err, fsm.ErrStaleCredit) && d.sequencers {
		return nil // a holder in checked mode submits the deposits, or the lease's timer has credited them
	}
	return err
}

// recordOutcomes records the outcome of anchors.
func (d *leaderDuties) recordOutcomes(ctx context.Context) error {
	v, err := d.chain.read()
	if err != nil {
		return err
	}
	c := d.machine.Cursor()
	for _, a := range c.InFlight() {
		tx, at, ok := v.find(a.Kind, a.Account, a.Nonce)
		if !ok || at.Number > c.Follow().Latest.Number {
			continue
		}
		err = nil
		switch {
		case a.Status == cursor.StatusPending && tx.ok:
			err = d.event(ctx, cursor.Included{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: tx.tx, Block: at})
		case a.Status == cursor.StatusPending:
			err = d.event(ctx, cursor.Failed{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: tx.tx, Block: at, Reason: "status 0"})
		case a.Status == cursor.StatusIncluded && a.Block.Number+anchorDepth <= c.Follow().Latest.Number:
			err = d.event(ctx, cursor.AtDepth{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce})
		}
		if retryable(err) { // any other error says that the chain moved between the view and the event; the next pass sees it
			return err
		}
	}
	return nil
}

// executeAndPublish states execution and publication of the next batches.
func (d *leaderDuties) executeAndPublish(ctx context.Context) error {
	c := d.machine.Cursor()
	h := c.Heads()
	for n := h.Executed + 1; n <= h.Sealed; n++ {
		b, _ := c.Batch(n)
		if d.random.chance(3) && len(b.Mismatches) == 0 {
			if err := d.mismatch(ctx, b); err != nil {
				return err
			}
		}
		if err := d.event(ctx, cursor.Executed{Batch: n, Sealed: b.HeaderHash, Root: b.Root, HeaderHash: b.HeaderHash, JournalHash: b.HeaderHash, Node: "sim"}); err != nil {
			return err
		}
	}
	for n := h.Published + 1; n <= h.Sealed; n++ {
		b, _ := c.Batch(n)
		if err := d.event(ctx, cursor.Published{Batch: n, Sealed: b.HeaderHash, Ref: cursor.Ref{Provider: 1, Codec: 1, Commitment: b.HeaderHash, Bytes: 1}}); err != nil {
			return err
		}
	}
	return nil
}

// mismatch states another root, once: executing again states the right one.
// Invariant 4: the executed head does not move by it.
func (d *leaderDuties) mismatch(ctx context.Context, b cursor.Batch) error {
	wrong := b.Root
	wrong[0] ^= 1
	if err := d.event(ctx, cursor.Executed{Batch: b.Number, Sealed: b.HeaderHash, Root: wrong, HeaderHash: b.HeaderHash, JournalHash: b.HeaderHash, Node: "sim"}); err != nil {
		return err
	}
	c := d.machine.Cursor()
	v, ok := c.LastVerdict(cursor.LocalZKVM)
	if h := c.Heads(); h.Executed >= b.Number || !ok || v.Finding != cursor.Divergent {
		d.fail("invariant 4: batch %d has another root in the zkVM, heads %+v, verdict %+v", b.Number, h, v)
	}
	return nil
}

// anchor records the intents of the next anchors, which resend sends.
func (d *leaderDuties) anchor(ctx context.Context) error {
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		c := d.machine.Cursor()
		h := c.Heads()
		first, limit := c.NextAnchor(kind)
		last := min(h.Executed, h.Published, limit)
		if kind == cursor.Verify {
			last = min(h.Committed, limit)
		}
		if first > last {
			continue
		}
		last = min(last, first+2)
		a := anchor{epoch: c.Epoch().Counter, kind: kind, account: submitters[kind], first: first, last: last}
		a.nonce = nextNonce(c, kind)
		var hashes []cursor.Hash
		for n := first; n <= last; n++ {
			sealed, err := d.machine.SealedHeader(n)
			if err != nil {
				return err
			}
			a.headers, hashes = append(a.headers, sealed.Header), append(hashes, sealed.Hash)
		}
		err := d.event(ctx, cursor.Intent{
			Epoch: a.epoch, Kind: kind, First: first, Last: last, HeaderHashes: hashes,
			Account: a.account, Nonce: a.nonce, TxHash: a.hash(), RawTx: a.raw(),
		})
		if errors.Is(err, cursor.ErrNonceOpen) {
			continue // a removed anchor used the nonce, and that is not final yet
		}
		if errors.Is(err, cursor.ErrNotAttested) {
			continue // sync/manager would not have asked; this tests the cursor's own refusal
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// nextNonce returns the lowest nonce that is open because a rollback removed its content, or else the next
// unused one.
func nextNonce(c *cursor.Cursor, kind cursor.Kind) uint64 {
	for _, a := range c.InFlight() {
		if a.Kind == kind && a.Stale && a.Status == cursor.StatusPending {
			return a.Nonce
		}
	}
	next, _ := c.NextNonce(kind, submitters[kind])
	return next
}

// cancel uses up some of the nonces whose content a rollback removed, with transactions that do nothing.
// The others wait for new content.
func (d *leaderDuties) cancel(ctx context.Context) error {
	for _, a := range d.machine.Cursor().InFlight() {
		if !a.Stale || a.Status != cursor.StatusPending || a.Attempts[len(a.Attempts)-1].Cancel || d.random.chance(50) {
			continue
		}
		nothing := anchor{kind: a.Kind, account: a.Account, nonce: a.Nonce, epoch: uint64(len(a.Attempts))} // another one each time
		err := d.event(ctx, cursor.Replaced{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: nothing.hash(), RawTx: nothing.raw(), Cancel: true})
		if err != nil {
			return err
		}
	}
	return nil
}

// resend sends every pending anchor, once a quorum has confirmed the leadership. It leaves out content
// that a rollback removed.
func (d *leaderDuties) resend(ctx context.Context) error {
	c := d.machine.Cursor()
	for _, a := range c.InFlight() {
		if a.Status != cursor.StatusPending {
			continue
		}
		if _, err := d.node.ConfirmLeadership(ctx); err != nil {
			return nil //nolint:nilerr // not the leader any more, or not for sure
		}
		for _, attempt := range a.Attempts {
			if attempt.Stale {
				continue
			}
			tx, err := parseAnchor(attempt.RawTx)
			if err != nil {
				return err
			}
			for _, h := range tx.headers {
				if b, ok := c.Batch(h.Number); !ok || b.HeaderHash != h.Hash() {
					d.fail("invariant 5: batch %d is sent at nonce %d as header %x, the cluster stands by %x", h.Number, a.Nonce, h.Hash(), b.HeaderHash)
				}
			}
			d.chain.send(tx)
		}
	}
	return nil
}
