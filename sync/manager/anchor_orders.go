package manager

// What must hold here: the anchor duty runs an operator's command between two of its steps, and the command is in the audit
// trail before it is done.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// OrderRefusedError says why an anchor is not retried or cancelled, and what to do instead.
type OrderRefusedError struct{ Reason, Exit string }

func (e *OrderRefusedError) Error() string { return e.Reason + "; " + e.Exit }

// ErrNotAnchoring says that this replica runs no anchor duty: it does not lead, or has no L1.
var ErrNotAnchoring = errors.New("this replica does not anchor")

// order is an operator's command about an anchor.
type order struct {
	kind   cursor.Kind
	nonce  uint64
	cancel bool
	reason string
}

// RetryAnchor has a pending anchor sent again at once, at its nonce and with higher fees.
func (a *Anchorer) RetryAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return a.order(ctx, order{kind: kind, nonce: nonce, reason: reason})
}

// CancelAnchor has a pending anchor replaced by a transaction that only uses its nonce. Its batches go out again at a
// later nonce, unless anchoring is halted.
func (a *Anchorer) CancelAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return a.order(ctx, order{kind: kind, nonce: nonce, cancel: true, reason: reason})
}

func (a *Anchorer) order(ctx context.Context, o order) error {
	if a == nil {
		return ErrNotAnchoring
	}
	var refused error
	err := a.runOnDuty(ctx, a.mailbox, nil, func(ctx context.Context) { refused = a.carryOut(ctx, o) })
	switch {
	case errors.Is(err, ErrNotLeading):
		return ErrNotAnchoring
	case err != nil:
		return err
	}
	return refused
}

func (a *Anchorer) carryOut(ctx context.Context, o order) error {
	cur := a.parts.Machine.Cursor()
	anchor, err := anchorOfOrder(cur, o)
	if err != nil {
		return err
	}
	what, act := "retry", a.sender(o.kind).Retry
	if o.cancel {
		what, act = "cancel", a.sender(o.kind).Cancel
	}
	a.log.WarnContext(ctx, "an operator retries or cancels an anchor", slog.String("what", what), slog.String("kind", o.kind.String()),
		slog.Uint64("nonce", o.nonce), slog.String("reason", o.reason))
	err = a.record(ctx, cursor.Ordered{Kind: o.kind, Account: anchor.Account, Nonce: o.nonce, Cancel: o.cancel, Reason: clip(o.reason, cursor.MaxText)})
	if err != nil {
		return fmt.Errorf("record the command: %w", err)
	}
	err = act(ctx, o.nonce)
	switch {
	case errors.Is(err, layer1.ErrFeeCap):
		return &OrderRefusedError{Reason: err.Error(), Exit: "raise l1.max_fee_gwei and l1.max_blob_fee_gwei with `holdfast config set`, or wait for the market"}
	case errors.Is(err, anchoring.ErrNoFunds):
		return &OrderRefusedError{Reason: err.Error(), Exit: "send it some"}
	}
	return err
}

// anchorOfOrder finds the anchor that an order is about, or says why nothing can be done with it.
func anchorOfOrder(cur *cursor.Cursor, o order) (cursor.Anchor, error) {
	anchors := cur.InFlight()
	i := slices.IndexFunc(anchors, func(a cursor.Anchor) bool {
		return a.Kind == o.kind && a.Nonce == o.nonce && a.Status == cursor.StatusPending
	})
	if i < 0 {
		if i = slices.IndexFunc(anchors, func(a cursor.Anchor) bool { return a.Kind == o.kind && a.Nonce == o.nonce }); i < 0 {
			return cursor.Anchor{}, &OrderRefusedError{
				Reason: fmt.Sprintf("no %s anchor in flight has nonce %d", o.kind, o.nonce),
				Exit:   "see `holdfast batch anchor list` for those that are",
			}
		}
		return cursor.Anchor{}, refuseSettled(anchors[i])
	}
	a := anchors[i]
	cancelled := a.Attempts[len(a.Attempts)-1].Cancel
	switch {
	case o.cancel && cancelled:
		return a, &OrderRefusedError{
			Reason: fmt.Sprintf("nonce %d is being cancelled already", o.nonce),
			Exit:   "wait for a block, or see `holdfast batch anchor show` for its attempts",
		}
	case !o.cancel && (cancelled || a.Stale):
		return a, &OrderRefusedError{
			Reason: fmt.Sprintf("the content at nonce %d was rolled back or cancelled and never goes out again", o.nonce),
			Exit:   "its batches are anchored again automatically, unless they were rolled back",
		}
	case !o.cancel && cur.AnchoringStopped():
		return a, &OrderRefusedError{
			Reason: "anchoring is halted",
			Exit:   "`holdfast status` shows each halt with its remedies",
		}
	}
	return a, nil
}

// refuseSettled says why an order cannot change an anchor that L1 has already settled.
func refuseSettled(a cursor.Anchor) error {
	if a.Status == cursor.StatusFailed {
		return &OrderRefusedError{
			Reason: fmt.Sprintf("nonce %d is used, and the anchor failed: %s", a.Nonce, a.Reason), Exit: "its batches are anchored again automatically",
		}
	}
	return &OrderRefusedError{
		Reason: fmt.Sprintf("nonce %d is %s in L1 block %d", a.Nonce, a.Status, a.Block.Number),
		Exit:   "only the contract's guardian can undo it, before it is verified: `holdfast contract revert`",
	}
}
