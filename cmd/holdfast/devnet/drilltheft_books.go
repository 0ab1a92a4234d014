package devnet

// The drill theft knows from its own receipts who has traded with the thief. Everybody else must end with the balances
// that they had before the rollback, and everybody with the same orders.

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// holdings describe an account. The orders are without their ids, which a replay changes.
type holdings struct{ balances, orders []string }

func (t *theftDrill) readBooks(ctx context.Context) (map[uint64]holdings, error) {
	books := map[uint64]holdings{}
	for _, account := range t.accounts {
		var h holdings
		balances, err := t.balances(ctx, account)
		for _, b := range balances {
			if total := b.GetAvailable() + b.GetLocked(); total > 0 {
				h.balances = append(h.balances, fmt.Sprint(b.GetAsset(), b.GetAvailable(), total))
			}
		}
		for req, more := (&pb.ListOrdersRequest{Account: account}), true; more && err == nil; {
			var page *pb.ListOrdersResponse
			page, err = client.Ask(ctx, t.client, pb.NewStateServiceClient, pb.StateServiceClient.ListOrders, req)
			for _, o := range page.GetOrders() {
				h.orders = append(h.orders,
					fmt.Sprint(o.GetClientOrderId(), o.GetMarket(), o.GetSide(), o.GetPrice(), o.GetRemaining()))
				req.After = o.GetId()
			}
			more = page.GetMore()
		}
		if books[account] = h; err != nil {
			return nil, fmt.Errorf("read account %d: %w", account, err)
		}
	}
	return books, nil
}

func (t *theftDrill) balances(ctx context.Context, account uint64) ([]*pb.Balance, error) {
	req := &pb.ListBalancesRequest{Account: account}
	resp, err := client.Ask(ctx, t.client, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, req)
	return resp.GetBalances(), err
}

func (t *theftDrill) available(ctx context.Context, account uint64, asset uint32) (uint64, error) {
	balances, err := t.balances(ctx, account)
	balances = append(slices.DeleteFunc(balances, func(b *pb.Balance) bool { return b.GetAsset() != asset }), nil)
	return balances[0].GetAvailable(), err
}

func withThief(f *pb.Fill) bool {
	return f.GetMakerAccount() == thiefAccount || f.GetTakerAccount() == thiefAccount
}

// noteThiefs notes transitions of the thief, or that have traded with the thief.
func (t *theftDrill) noteThiefs(receipts []*pb.Receipt) {
	for _, r := range receipts {
		t.thiefs[r.GetAcceptedSequence()] = true
	}
}

// judge compares the books before the rollback and after the replay.
func (t *theftDrill) judge(ctx context.Context, told []*pb.Receipt, before, after map[uint64]holdings) error {
	affected := map[uint64]bool{t.victim: true, thiefAccount: true}
	for _, r := range told {
		for _, f := range r.GetFills() {
			if withThief(f) {
				affected[f.GetMakerAccount()], affected[f.GetTakerAccount()] = true, true
			}
		}
	}
	before[thiefAccount] = holdings{}
	for _, account := range t.accounts {
		was, is := before[account], after[account]
		exact := !affected[account] || account == thiefAccount
		if !slices.Equal(was.orders, is.orders) || exact && !slices.Equal(was.balances, is.balances) {
			t.broken = append(t.broken, fmt.Sprintf("account %d has %v, and should have %v", account, is, was))
		}
	}
	req := &pb.ListWithdrawalsRequest{Address: new(thiefAddress())[:]}
	paid, err := client.Ask(ctx, t.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.ListWithdrawals, req)
	if len(paid.GetWithdrawals()) > 0 {
		t.broken = append(t.broken, "the thief still has a withdrawal")
	}
	t.event("%d accounts were compared; the thief had traded with %d", len(t.accounts), len(affected)-2)
	return err
}

// noteStopped notes an order that was stopped although the book had more. It comes back without the size that it lost.
func (t *theftDrill) noteStopped(order command.Transition, r *pb.Receipt) {
	if r.GetDropped() > 0 && r.GetDropCause() != pb.Cause_CAUSE_NO_LIQUIDITY {
		order.Size -= r.GetDropped()
		t.stopped[r.GetAcceptedSequence()] = t.load.fingerprint(&order)
	}
}

// follow gives the acknowledged transitions their sequences after a replay, so that the audit looks for them there. It
// forgets those of the thief's part. Any other that has not come back counts as lost.
func (t *theftDrill) follow(fates client.Fates) {
	l := t.load
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted = slices.DeleteFunc(l.accepted, func(a acknowledged) bool { return t.thiefs[a.sequence] })
	for i, a := range l.accepted {
		if a.sequence > fates.GetRollback().GetToSequence() {
			l.accepted[i].sequence, _ = fates.Returned(a.sequence)
			l.accepted[i].fingerprint = cmp.Or(t.stopped[a.sequence], a.fingerprint)
		}
	}
	clear(t.thiefs)
	clear(t.stopped)
}
