package manager

// What must hold here: an order that releases doubtful batches is carried out only with a consent to what they pay.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consent"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// review decides by an operator's order, and checks the order's consent against what the decision would release.
func (s *survey) review(ctx context.Context, order reconcile.Order) (Reconciled, consent.Answer, error) {
	d, err := s.decide(ctx, &order)
	out := Reconciled{Decision: d, Difference: s.difference}
	if err != nil || !d.Release.Asks {
		return out, consent.Answer{Granted: true}, err
	}
	q := consent.Question{Cursor: s.input.Cursor, Last: consent.All, Given: order.Consent}
	if d.Verb == reconcile.Act && d.Plan.Action != cursor.ActionReanchor {
		q.Last = d.Plan.To
	}
	for i, hash := range d.Plan.Adopts {
		b := consent.Adopted{HeaderHash: hash}
		if d.Plan.To+1+uint64(i) > s.input.L1.Verified {
			b.Withdrawals = s.known[hash].withdrawals
		}
		q.Adopted = append(q.Adopted, b)
	}
	answer, err := consent.Ask(s.parts.Machine, q)
	out.Payout = answer.Payout
	return out, answer, err
}

// withoutConsent turns a decision into the refusal to carry it out.
func (r Reconciled) withoutConsent() Reconciled {
	d := &r.Decision
	d.Verb, d.L1Agrees = reconcile.Stop, false
	d.Exit = fmt.Sprintf("check what the batches pay out, and repeat the command with `--consent %s`", r.Payout.Consent)
	return r
}

// carryOut begins the plan of an order, or ends the halts if it needs none.
func (r *reconciler) carryOut(ctx context.Context, cur *cursor.Cursor, d reconcile.Decision, e cursor.Released) error {
	// The plan comes first. Without one in flight, the verdict duty would open the decided revert again.
	if d.Verb == reconcile.Act {
		if err := r.record(ctx, cursor.Planned{Plan: d.Plan}); err != nil {
			return err
		}
	}
	if d.Release.Asks {
		e.Reverted, e.TimeMs = d.Release.KeepsReverted, r.parts.Cluster.TimeMs()
		e.Reason = clip(d.Reason, command.MaxReason)
		for _, event := range cur.Release(e) {
			err := r.record(ctx, event)
			if errors.Is(err, cursor.ErrOutdatedConsent) && d.Verb == reconcile.Act {
				return nil // the plan runs, and the new doubt keeps anchoring stopped
			}
			if err != nil {
				return err
			}
		}
	}
	if d.L1Agrees {
		return r.resume(ctx, cur, bothScopes, "an operator had it checked: L1 holds what this history holds")
	}
	return nil
}
