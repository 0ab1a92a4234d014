package layer1

// Only a simulated payment from the contract's own address shows that a token pays, and such a trial cannot be part of a
// bundle. A probe can: a transferFrom of nothing, which pauses and blacklists refuse too. So a token is tried at once
// when its probe changes, and otherwise in turn.

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
)

const (
	// trialsPerRead bounds the trials for which a probe gives no reason, as after a start.
	trialsPerRead = 4
	// On a chain with slots, one token has its turn in turnEvery blocks. One that has not paid is tried in retryEvery.
	turnEvery, retryEvery = 50, 8
)

// ReserveWatch reads the reserves of one block after another. One goroutine uses it.
type ReserveWatch struct {
	contract *Contract
	trials   map[[20]byte]*trial
	turnAt   uint64 // the block of the last turn
	all      bool
}

type trial struct {
	probe   bundle.Answer
	urgent  bool
	block   uint64 // 0 before the first
	blocked bool
}

// NewReserveWatch returns a watch that has not tried any token yet.
func NewReserveWatch(c *Contract) *ReserveWatch {
	return &ReserveWatch{contract: c, trials: map[[20]byte]*trial{}}
}

// TryAll makes the next Read simulate a payment of every token.
func (w *ReserveWatch) TryAll() { w.all = true }

// TryBlocked makes the next Read confirm every refusal.
func (w *ReserveWatch) TryBlocked() {
	for _, t := range w.trials {
		t.urgent = t.urgent || t.blocked
	}
}

func (w *ReserveWatch) noteProbe(token [20]byte, probe bundle.Answer) {
	t := w.trials[token]
	if t == nil {
		t = &trial{probe: probe, urgent: !passes(probe)}
		w.trials[token] = t
	}
	t.probe, t.urgent = probe, t.urgent || probe != t.probe
}

func passes(probe bundle.Answer) bool {
	return probe.Outcome == bundle.Returned && paid([]byte(probe.Data))
}

// try sets Blocked, by a new trial of the tokens that are due, and by the last one of the others.
func (w *ReserveWatch) try(ctx context.Context, reserves []Reserve, at Block, probed bool) {
	var held []*Reserve
	for i := range reserves {
		if r := &reserves[i]; r.Err == nil && r.Address != ([20]byte{}) && r.Balance.Cmp(r.Unit) >= 0 {
			held = append(held, r)
		}
	}
	slices.SortStableFunc(held, func(a, b *Reserve) int {
		return cmp.Compare(w.trials[a.Address].block, w.trials[b.Address].block)
	})
	var trials errgroup.Group
	trials.SetLimit(tokenLanes)
	slots := probed && w.contract.client.Slot(at) > 0
	for i, r := range held {
		t := w.trials[r.Address]
		turn := i < trialsPerRead && (t.block == 0 || !slots || at.Number-w.turnAt >= turnEvery)
		if turn {
			w.turnAt = at.Number
		}
		retry := t.blocked && (!slots || at.Number-t.block >= retryEvery)
		blind := !passes(t.probe) && at.Number-t.block >= turnEvery // a pause would not change this probe
		if r.Blocked = t.blocked; w.all || t.urgent || turn || retry || blind {
			trials.Go(func() error {
				r.Blocked, r.Err = w.contract.blocked(ctx, &r.Token, at.View())
				t.block, t.blocked, t.urgent = at.Number, r.Blocked, r.Err != nil
				return nil
			})
		}
	}
	_, w.all = trials.Wait(), false
}

// blocked simulates a payment of one unit, and reports whether the token refuses it, as it does while it is paused or
// has the contract on a blacklist. Some tokens pay only known holders, and others refuse a payment to the sender
// itself, so a token counts as blocked only if it refuses both a stranger and the contract as recipients.
func (c *Contract) blocked(ctx context.Context, t *Token, at Tag) (bool, error) {
	pay := func(to [20]byte) []byte { return tokenCall("transfer(address,uint256)", to[:], t.Unit.Bytes()) }
	stranger := c.stranger()
	refused, err := c.client.refusesAll(ctx, t.Address, c.address, at, pay(stranger), pay(c.address))
	if !refusesContractSender(err) {
		return refused, err
	}
	// ethrex simulates no call from a contract, so probes must do. Some tokens refuse every transfer of nothing. A refusal
	// therefore counts only if it spares a stranger, or if the token says that it is paused.
	if refused, err = c.client.refusesAll(ctx, t.Address, stranger, at,
		transferOfNothing(c.address, stranger), transferOfNothing(c.address, c.address)); !refused {
		return false, err
	}
	control := transferOfNothing([20]byte(crypto.Keccak256(stranger[:])), stranger)
	if refused, err = c.client.refusesAll(ctx, t.Address, stranger, at, control); !refused {
		return err == nil, err
	}
	paused, err := c.client.askToken(ctx, t.Address, tokenCall("paused()"), at)
	if failedInEVM(err) {
		return false, nil
	}
	return isTrue(paused), err
}

// refusesAll reports whether a token refuses each of some transfers.
func (c *Client) refusesAll(ctx context.Context, token, from common.Address, at Tag, calls ...[]byte) (bool, error) {
	for _, data := range calls {
		switch out, err := c.execute(ctx, callArgs{From: &from, To: &token, Data: data, Gas: tokenGas}, at); {
		case failedInEVM(err):
		case err != nil:
			return false, fmt.Errorf("simulate a transfer of token %x: %w", token, err)
		case paid(out):
			return false, nil
		}
	}
	return true, nil
}

// paid is the contract's own rule for the result of a transfer.
func paid(out []byte) bool { return len(out) == 0 || isTrue(out) }

func isTrue(out []byte) bool { return len(out) >= 32 && common.Hash(out[:32]) == common.Hash{31: 1} }

// stranger is an address that no token knows.
func (c *Contract) stranger() [20]byte { return [20]byte(crypto.Keccak256(c.address[:])[12:]) }

func transferOfNothing(from, to [20]byte) []byte {
	return tokenCall("transferFrom(address,address,uint256)", from[:], to[:], nil)
}
