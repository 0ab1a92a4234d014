package anchoring

// The follower records an anchor's progress only with evidence: a receipt of one of
// its attempts in a canonical, observed block, and the contract's own state. The next
// nonce that an endpoint states is only a hint where to look. Without evidence the
// anchor waits. Evidence that contradicts itself raises an alarm.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// trackAnchors looks for evidence about every anchor in flight. An error about one anchor
// does not hold up the others, unless the chain does not answer or was reorganized.
func (f *Follower) trackAnchors(ctx context.Context) error {
	var errs []error
	cur := f.cursors()
	latest := cur.Follow().Latest
	nonces := accountNonces{} // next nonce at the follow point
	f.unreadable, f.rotated = 0, false
	searched := f.searched == latest.Hash && f.client.HasSlots()
	for _, a := range cur.InFlight() {
		if searched && a.Status != cursor.StatusIncluded {
			continue
		}
		err := f.trackAnchor(ctx, a, latest, nonces)
		if err == nil {
			continue
		}
		errs = append(errs, fmt.Errorf("anchor of batches %d to %d at nonce %d: %w", a.First, a.Last, a.Nonce, err))
		if has[*layer1.TransportError](err) || errors.Is(err, layer1.ErrReorged) || ctx.Err() != nil {
			break
		}
	}
	if len(errs) == 0 {
		f.searched = latest.Hash
	}
	return errors.Join(errs...)
}

// accountNonce is the next nonce of an account, as an endpoint states it at one
// block. The follower also looks at the first anchor above it: an endpoint that
// understates a nonce must not hide an anchor that has landed.
type accountNonce struct {
	next   uint64
	looked bool
}

type accountNonces map[cursor.Account]*accountNonce

func (f *Follower) trackAnchor(ctx context.Context, a cursor.Anchor, latest cursor.BlockRef, nonces accountNonces) error {
	switch a.Status {
	case cursor.StatusPending:
		n := nonces[a.Account]
		if n == nil {
			next, err := f.client.Nonce(ctx, a.Account, layer1.AtNumber(latest.Number))
			if err != nil {
				return err
			}
			n = &accountNonce{next: next}
			nonces[a.Account] = n
		}
		if a.Nonce < n.next {
			return f.findReceipt(ctx, a, latest, true)
		}
		if n.looked {
			return nil
		}
		n.looked = true
		err := f.findReceipt(ctx, a, latest, false)
		if now, ok := f.find(a); ok && now.Status != cursor.StatusPending {
			n.looked = false // it had landed: look at the next one too
		}
		return err
	case cursor.StatusIncluded:
		return f.recordAtDepth(ctx, a, latest)
	case cursor.StatusFailed:
		if a.TxHash == (cursor.Hash{}) {
			return f.recheckLost(ctx, a, latest)
		}
	case cursor.StatusAtDepth:
	}
	return nil
}

// find returns the newest record of an anchor.
func (f *Follower) find(a cursor.Anchor) (cursor.Anchor, bool) {
	for _, x := range f.cursors().Anchors(a.Kind) {
		if x.Account == a.Account && x.Nonce == a.Nonce {
			return *x, true
		}
	}
	return cursor.Anchor{}, false
}

// checkBuried checks whether a block below the ring that holds an anchor or a deposit is still canonical. Nothing else shows a
// reorganization of such old blocks, which a long outage can hide. If the block is not canonical, checkBuried takes back
// everything above the finalized block, and returns ErrReorged.
func (f *Follower) checkBuried(ctx context.Context, block cursor.BlockRef, head layer1.Block) error {
	cur := f.cursors()
	final := cur.Follow().Finalized
	if _, ringed := cur.Block(block.Number); ringed || block.Number <= final.Number {
		return nil
	}
	gone, err := f.client.Replaced(ctx, block, false)
	switch {
	case layer1.IsRefusal(err):
		return nil // no endpoint has the block, and the rest of the poll must not wait for it
	case !gone:
		return err
	case final == (cursor.BlockRef{}):
		return fmt.Errorf("block %d, which something recorded stands in, is not canonical: %w", block.Number, ErrDeepReorg)
	}
	return errors.Join(layer1.ErrReorged, f.recordReorg(ctx, final, head))
}

// findReceipt finds out which transaction used a pending anchor's nonce, by the receipts
// of all its attempts. known says that the nonce is used: only then does the lack of a
// receipt mean that a transaction without an intent used it.
func (f *Follower) findReceipt(ctx context.Context, a cursor.Anchor, latest cursor.BlockRef, known bool) error {
	for _, attempt := range a.Attempts {
		r, err := f.client.Receipt(ctx, attempt.TxHash)
		if errors.Is(err, layer1.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		block, ok, err := f.canonicalRef(ctx, r.Block, r.Hash, latest)
		if err != nil {
			return err
		}
		if !ok {
			continue // the receipt is of another branch; another attempt may have landed on this one
		}
		if !r.Success {
			return f.recordFailed(ctx, a, attempt, block, latest)
		}
		return f.recordIncluded(ctx, a, attempt, block, latest)
	}
	if !known {
		return nil
	}
	return f.usedWithoutReceipt(ctx, a, latest)
}

// canonicalRef turns a receipt's block into a reference, if it is canonical and not
// above the follow point.
func (f *Follower) canonicalRef(
	ctx context.Context, number uint64, hash [32]byte, latest cursor.BlockRef,
) (cursor.BlockRef, bool, error) {
	if number > latest.Number {
		return cursor.BlockRef{}, false, nil
	}
	b, err := f.client.Ancestor(ctx, latest, number)
	if err != nil {
		return cursor.BlockRef{}, false, err
	}
	return b.Ref(), b.Hash == hash, nil
}

func (f *Follower) recordIncluded(
	ctx context.Context, a cursor.Anchor, attempt cursor.Attempt, block, latest cursor.BlockRef,
) error {
	if !attempt.Cancel && !attempt.Stale {
		agrees, err := f.contractHolds(ctx, a, block)
		if layer1.IsRefusal(err) || has[*layer1.QuorumError](err) { // too few nodes keep the state of that block
			agrees, err = f.contractHolds(ctx, a, latest)
		}
		if err == nil && !agrees && a.Kind == cursor.Commit { // the guardian may have reverted it: for reconciliation
			var e history.Log
			_, e, err = f.loggedCommit(ctx, a)
			agrees = e.BlockHash == block.Hash
		}
		if err != nil {
			return err
		}
		if !agrees {
			f.alarm(&DisagreementError{TxHash: attempt.TxHash, Batch: a.Last})
			return nil
		}
	}
	if err := f.cfg.Failpoint.at(StepFound); err != nil {
		return err
	}
	if err := f.record(ctx, cursor.Included{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: attempt.TxHash, Block: block}); err != nil {
		return err
	}
	if !attempt.Cancel {
		f.cfg.Counters.Included.Add(1)
	}
	return nil
}

// contractHolds says whether the contract's state at a block has the anchor's last batch as
// committed, or as verified. It is false for a filler.
func (f *Follower) contractHolds(ctx context.Context, a cursor.Anchor, at cursor.BlockRef) (bool, error) {
	if a.First == 0 {
		return false, nil
	}
	seen, err := f.contract.Inspect(ctx, a.Last, layer1.ViewOf(at))
	if err != nil {
		return false, err
	}
	if seen.HeaderHash != a.HeaderHashes[len(a.HeaderHashes)-1] {
		return false, nil
	}
	return a.Kind == cursor.Commit && seen.Committed() || a.Kind == cursor.Verify && seen.Verified(), nil
}

// loggedCommit returns the attempt of an anchor whose commit the contract has logged, reverted or not, and its event.
// The event is zero if there is none.
func (f *Follower) loggedCommit(ctx context.Context, a cursor.Anchor) (none cursor.Attempt, e history.Log, _ error) {
	cur := f.cursors()
	if a.Kind != cursor.Commit || a.First == 0 || a.Stale || superseded(cur, a) {
		return none, e, nil
	}
	fold, err := f.foldUpTo(ctx, cur, cur.Follow().Latest)
	if err != nil {
		return none, e, err
	}
	for _, commit := range fold.CommitsOf(a.Last, a.HeaderHashes[len(a.HeaderHashes)-1]) {
		if i := slices.IndexFunc(a.Attempts, func(at cursor.Attempt) bool { return at.TxHash == commit.TxHash }); i >= 0 {
			return a.Attempts[i], commit, nil
		}
	}
	return none, e, nil
}

// recordFailed records a status-0 receipt once its block is at depth: the nonce counts as
// used then, and the batches can be anchored again.
func (f *Follower) recordFailed(
	ctx context.Context, a cursor.Anchor, attempt cursor.Attempt, block, latest cursor.BlockRef,
) error {
	if !buried(block.Number, latest.Number, f.cfg.Depth) {
		return nil
	}
	if err := f.cfg.Failpoint.at(StepFound); err != nil {
		return err
	}
	reason := f.contract.WhyFailed(ctx, attempt.RawTx, a.Account, block.Number)
	f.log.Error("L1 anchor failed", "kind", a.Kind.String(), "first", a.First, "last", a.Last, "nonce", a.Nonce, "reason", reason)
	ev := cursor.Failed{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: attempt.TxHash, Block: block, Reason: reason}
	if err := f.record(ctx, ev); err != nil {
		return err
	}
	f.cfg.Counters.Reverted.Add(1)
	return nil
}

// usedWithoutReceipt handles a nonce that is used although none of the anchor's attempts has a
// receipt. It acts only when every endpoint that answers states so at depth. If the
// contract holds the batches, the anchor landed and no endpoint keeps the receipt.
// If it has logged an attempt's commit, the guardian has reverted that. Otherwise a
// transaction without an intent used the nonce, and the batches can be anchored again.
func (f *Follower) usedWithoutReceipt(ctx context.Context, a cursor.Anchor, latest cursor.BlockRef) error {
	deep, ok := AtDepth(latest.Number, f.cfg.Depth)
	if !ok {
		return nil
	}
	confirmed, _, err := f.client.NonceRange(ctx, a.Account, layer1.AtNumber(deep))
	if err != nil {
		return err
	}
	if confirmed <= a.Nonce {
		if !f.rotated { // if this endpoint alone states the use, it must not keep the manager from sending the anchor
			f.client.Doubt()
		}
		f.rotated = true
		return nil
	}
	block, err := f.client.Ancestor(ctx, latest, deep)
	if err != nil {
		return err
	}
	agrees, err := f.contractHolds(ctx, a, block.Ref())
	if err != nil {
		return err
	}
	if agrees && !a.Stale && !f.anchoredElsewhere(a) {
		return f.recordWithoutReceipt(ctx, a, block.Ref())
	}
	attempt, e, err := f.loggedCommit(ctx, a)
	if err != nil {
		return err
	}
	if e.Number != 0 {
		if block, err = f.client.BlockOf(ctx, latest, e.Block, e.BlockHash); err != nil {
			return err
		}
		return f.recordIncluded(ctx, a, attempt, block.Ref(), latest)
	}
	f.cfg.Counters.ForeignNonce.Add(1)
	f.alarm(&ForeignNonceError{Account: a.Account, Nonce: a.Nonce, Confirmed: confirmed})
	return f.record(ctx, cursor.Failed{
		Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, Block: block.Ref(),
		Reason: "the nonce was used by a transaction without an intent",
	})
}

// recheckLost looks again at an anchor that was recorded as lost: a receipt may turn
// up, or the contract may hold its batches although no other anchor committed them.
func (f *Follower) recheckLost(ctx context.Context, a cursor.Anchor, latest cursor.BlockRef) error {
	if superseded(f.cursors(), a) {
		return nil // another anchor has its batches on L1
	}
	if err := f.findReceipt(ctx, a, latest, false); err != nil {
		return err
	}
	now, ok := f.find(a)
	deep, reached := AtDepth(latest.Number, f.cfg.Depth)
	if !ok || now.Status != cursor.StatusFailed || a.Stale || !reached || f.anchoredElsewhere(a) {
		return nil
	}
	block, err := f.client.Ancestor(ctx, latest, deep)
	if err != nil {
		return err
	}
	agrees, err := f.contractHolds(ctx, a, block.Ref())
	if err != nil || !agrees {
		return err
	}
	return f.recordWithoutReceipt(ctx, a, block.Ref())
}

// anchoredElsewhere says whether another anchor brought this one's batches to L1, or may have. A pending one may: its receipt
// will show it.
func (f *Follower) anchoredElsewhere(a cursor.Anchor) bool {
	cur := f.cursors()
	return superseded(cur, a) || slices.ContainsFunc(cur.Anchors(a.Kind), func(x *cursor.Anchor) bool {
		return x.Status == cursor.StatusPending && (x.Nonce != a.Nonce || x.Account != a.Account) &&
			x.First <= a.Last && a.First <= x.Last
	})
}

// superseded says whether the cursor records another anchor as the one that brought this one's batches to L1.
func superseded(cur *cursor.Cursor, a cursor.Anchor) bool {
	b, ok := cur.Batch(a.First)
	if !ok {
		return true // final already
	}
	in := b.Commit
	if a.Kind == cursor.Verify {
		in = b.Verify
	}
	return in != nil && (in.Nonce != a.Nonce || in.Account != a.Account)
}

// recordWithoutReceipt records an anchor that landed and whose receipt no endpoint keeps:
// the contract's state at depth is the evidence. All attempts carry the same content,
// and it is unknown which one landed, so the newest is recorded.
func (f *Follower) recordWithoutReceipt(ctx context.Context, a cursor.Anchor, block cursor.BlockRef) error {
	for _, at := range slices.Backward(a.Attempts) {
		if !at.Cancel && !at.Stale {
			f.log.Warn("L1 holds an anchor's batches but no receipt", "first", a.First, "last", a.Last, "nonce", a.Nonce)
			f.cfg.Counters.Included.Add(1)
			return f.record(ctx, cursor.Included{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: at.TxHash, Block: block})
		}
	}
	return nil
}

// ErrStillReading is the answer of [FollowerConfig.Readable] while it has none yet. It raises no alarm.
var ErrStillReading = errors.New("L1: the commit's data is being read back")

// recordAtDepth records that an included anchor is at depth, if its block is still canonical.
func (f *Follower) recordAtDepth(ctx context.Context, a cursor.Anchor, latest cursor.BlockRef) error {
	if !buried(a.Block.Number, latest.Number, f.cfg.Depth) {
		return nil
	}
	if a.Kind == cursor.Commit && f.unreadable != 0 && a.First > f.unreadable {
		return nil // it cannot count before the unreadable one, and a DA provider that hangs would delay the poll for each commit
	}
	block, canonical, err := f.canonicalRef(ctx, a.Block.Number, a.Block.Hash, latest)
	if err != nil {
		return err
	}
	if !canonical {
		return f.recheckMisplaced(ctx, a, block, latest)
	}
	if a.Kind == cursor.Commit && f.cfg.Readable != nil {
		if err = f.cfg.Readable(ctx, a); err != nil && ctx.Err() != nil {
			return err // the poll was ended, which says nothing about the data
		} else if err != nil {
			if f.unreadable = a.First; !errors.Is(err, ErrStillReading) {
				f.alarm(fmt.Errorf("batches %d to %d do not count as committed: %w", a.First, a.Last, err))
			}
			return nil
		}
	}
	if err = f.cfg.Failpoint.at(StepFound); err != nil {
		return err
	}
	return f.record(ctx, cursor.AtDepth{Kind: a.Kind, Account: a.Account, Nonce: a.Nonce})
}

// recheckMisplaced looks again for an anchor whose recorded block is not canonical. If the ring has that number, the next poll
// detects the reorganization by parent hashes. Otherwise the follower records the anchor as failed, and then looks for it by its
// receipts.
func (f *Follower) recheckMisplaced(ctx context.Context, a cursor.Anchor, instead, latest cursor.BlockRef) error {
	if _, ringed := f.cursors().Block(instead.Number); ringed {
		return nil // the next poll sees the reorganization
	}
	err := f.record(ctx, cursor.Failed{
		Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, Block: instead, Reason: "the block that it was found in is of another branch",
	})
	if err != nil {
		return err
	}
	return f.recheckLost(ctx, a, latest)
}
