package fsm

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The L1 queue has one order, so a deposit that the state cannot take blocks all later entries. Its asset may not be
// registered yet, the id may belong to another token, or the supply may overflow.
//
// From program version 2 on such a deposit is returned. If the cause can go away, that happens only after a grace
// period. The period counts from the deposit's own block, in L1's time, so many such deposits delay the queue no longer
// than one does.
//
// Program 1 cannot return anything. If the id belongs to another token, its only way past the deposit is to credit it
// to some other asset with the same token: the queue's hash does not cover the id. The machine does this only with an
// asset that no market trades, where the balance cannot be sold to others. It also stops that asset's withdrawals: if L1
// lists the id, they would be paid in another token. That is the one case in which a deposit is not credited to the
// asset that L1 names.

// ReturnGrace is how long a deposit waits for its asset to be registered before it is returned. On a contract whose
// exit deadline is shorter than 20 times this, it waits for a twentieth of that deadline.
const ReturnGrace = time.Hour

// uncreditable returns what consumes a deposit that its own asset refuses, or else the refusal with its remedy. t is
// the transition that would have credited it.
func (r *replica) uncreditable(
	t command.Transition, d *cursor.Deposit, refusal error, credited map[uint32]uint64,
) (command.Transition, error) {
	_, registered := r.store.Asset(d.Asset)
	permanent := registered && errors.Is(refusal, ErrDepositAsset)
	remedy := fmt.Sprintf("register it: `holdfast market asset register --asset %d --token 0x%x`", d.Asset, d.Token)
	if registered {
		remedy = "it fits once enough of the asset is withdrawn"
	}
	if r.openRules().Allows(command.Return) {
		if permanent || r.graceIsOver(d) {
			return command.NewReturn(d.Index, d.Asset, d.Token, d.Address, d.Amount), nil
		}
		return t, fmt.Errorf("%w; %s; otherwise it is returned %d s after its block", refusal, remedy, r.graceMs()/1000)
	}
	if permanent {
		if id, ok := r.parkingAsset(d, credited); ok && r.minVersion >= ParkedDeposits {
			t.Asset = id
			return t, nil
		}
		remedy = fmt.Sprintf("the id belongs to another token; from minimum version %d on, the deposit goes to an asset "+
			"with this token and without a market, from which it cannot be withdrawn: register one", ParkedDeposits)
	}
	return t, fmt.Errorf("%w; %s; or activate program version 2, which returns it", refusal, remedy)
}

func (r *replica) graceIsOver(d *cursor.Deposit) bool {
	return r.cursor.Follow().Latest.TimeMs >= d.Block.TimeMs+r.graceMs()
}

func (r *replica) graceMs() int64 {
	grace := ReturnGrace.Milliseconds()
	if delay := r.cursor.Contract().ExitDelayMs; delay > 0 {
		return min(grace, delay/20)
	}
	return grace
}

// lockIfParked sets the withdrawal limit to 0 of an asset that gets a deposit of another id.
func (r *replica) lockIfParked(t *command.Transition) {
	if d, _ := r.cursor.Deposit(t.Inbox); d.Asset != t.Asset {
		_ = r.cursor.Apply(cursor.WithdrawalLimited{Asset: t.Asset}, r.at()) // parkingAsset has seen that there is a place
	}
}

// parkingAsset returns the lowest asset that can take a deposit and is in no market.
func (r *replica) parkingAsset(d *cursor.Deposit, credited map[uint32]uint64) (id uint32, found bool) {
	if len(r.cursor.Outflows(r.clockMs))+len(credited) >= cursor.MaxWithdrawalLimits {
		return 0, false
	}
	traded := map[uint32]bool{}
	// A scan fails only if the store has failed, which poisons the machine at the next transition.
	_ = state.AscendMarkets(r.store, func(_ uint32, m state.Market) bool {
		traded[m.Base], traded[m.Quote] = true, true
		return true
	})
	_ = state.AscendAssets(r.store, func(candidate uint32, a state.Asset) bool {
		id, found = candidate, a.Token == d.Token && !traded[candidate] && r.takes(candidate, d, credited) == nil
		return !found
	})
	return id, found
}
