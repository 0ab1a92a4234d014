package client

import (
	"math"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// offer checks the gate's answer, and lets the core accept what passes.
func offer(t *testing.T, g *policyGate, tr command.Transition, want state.Code) []clientID {
	t.Helper()
	if got := g.rejection(&tr); got != want {
		t.Fatalf("%+v: code %d, want %d", tr, got, want)
	}
	if want != state.Accepted {
		return nil
	}
	return g.accepted(&tr, nil)
}

// A withdrawal counts from its match on, and only once: before the stream has it, after that, and in the next Policy.
func TestGateCountsEachWithdrawalOnce(t *testing.T) {
	g := newPolicyGate(0)
	allow := func(available uint64) {
		g.replace(&pb.Policy{Withdrawals: []*pb.WithdrawalAllowance{{Asset: 1, Available: available}}})
	}
	withdraw := func(amount uint64, want state.Code) {
		t.Helper()
		offer(t, g, command.Transition{Kind: command.Withdraw, Asset: 1, Amount: amount}, want)
	}
	streamed := func(amount uint64, own bool) {
		g.streamed(&pb.Transition{Kind: &pb.Transition_Withdraw{Withdraw: &pb.Withdraw{Asset: 1, Amount: amount}}}, own)
	}
	withdraw(30, state.Accepted) // before there is a limit
	allow(110)
	streamed(10, false)
	withdraw(71, state.WithdrawalLimit)
	withdraw(math.MaxUint64, state.WithdrawalLimit)
	streamed(30, true)
	withdraw(71, state.WithdrawalLimit)
	withdraw(60, state.Accepted)
	allow(70)
	withdraw(11, state.WithdrawalLimit)
	withdraw(10, state.Accepted)
	allow(5)
	withdraw(1, state.WithdrawalLimit)
}

func TestGateKeepsUsedIDsUntilHoldfastFreesThem(t *testing.T) {
	g := newPolicyGate(5000)
	at := func(timeMs int64) {
		g.replace(&pb.Policy{
			TimeMs: timeMs, UsedIdQuotas: []*pb.UsedIdQuota{{Total: 2, OfAccount: 2}, {Total: 4, OfAccount: 1}},
		})
	}
	place := func(account, id uint64, want state.Code) []clientID {
		t.Helper()
		return offer(t, g, command.Transition{Kind: command.Place, Account: account, ClientID: id}, want)
	}
	at(0)
	first := place(1, 1, state.Accepted)
	place(1, 2, state.Accepted)
	place(1, 3, session.ClientIDQuota)
	place(1, 0, state.Accepted)
	place(2, 1, state.Accepted)
	place(3, 1, state.Accepted)
	place(4, 1, session.ClientIDQuota)
	g.answered(first, []*pb.Receipt{{TimeMs: 100}, {}})
	at(6099)
	place(1, 1, state.DuplicateClientID)
	at(6100)
	place(1, 1, session.ClientIDQuota)
	place(1, 2, state.DuplicateClientID) // it has no receipt yet
	place(4, 1, state.Accepted)
}

func TestGateKnowsAddressesAndAFullState(t *testing.T) {
	g, contract, loaded, own := newPolicyGate(0), command.Address{7}, command.Address{8}, command.Address{9}
	g.load(&pb.Records{Assets: []*pb.Asset{{Id: 1, Token: loaded[:]}}})
	offer(t, g, command.Transition{Kind: command.Transfer}, state.Malformed)
	offer(t, g, command.Transition{Kind: command.RegisterAsset, Asset: 2, Address: own}, state.Accepted)
	g.replace(&pb.Policy{ProgramVersion: 2, Contract: contract[:], StateFull: true})
	for tr, want := range map[command.Transition]state.Code{
		{Kind: command.Transfer}:                              state.Accepted,
		{Kind: command.Withdraw, Asset: 1, Address: contract}: state.InvalidAddress,
		{Kind: command.Withdraw, Asset: 1, Address: loaded}:   state.InvalidAddress,
		{Kind: command.Withdraw, Asset: 2, Address: own}:      state.InvalidAddress,
		{Kind: command.Withdraw, Asset: 2, Address: loaded}:   state.Accepted,
		{Kind: command.OpenAccount, Address: contract}:        state.InvalidAddress,
		{Kind: command.OpenAccount, Address: own}:             state.StateFull,
		{Kind: command.Place, TIF: command.PostOnly}:          state.StateFull,
		{Kind: command.Place, TIF: command.IOC}:               state.Accepted,
		{Kind: command.Place, Type: command.Market}:           state.Accepted,
	} {
		offer(t, g, tr, want)
	}
}

// The gate judges a run of transitions at once only if none of them can change the answer for another.
func TestGateEndsARunAtADependency(t *testing.T) {
	order := func(account, id uint64) command.Transition {
		return command.Transition{Kind: command.Place, Account: account, ClientID: id}
	}
	withdraw, register := command.Transition{Kind: command.Withdraw}, command.Transition{Kind: command.RegisterAsset}
	g := newPolicyGate(1000)
	g.replace(&pb.Policy{UsedIdQuotas: []*pb.UsedIdQuota{{Total: 100, OfAccount: 3}}})
	for _, c := range []struct {
		want int
		ts   []command.Transition
	}{
		{4, []command.Transition{order(1, 1), order(2, 1), order(1, 0), order(1, 0)}},
		{2, []command.Transition{order(1, 1), order(1, 2), order(1, 1)}},
		{3, []command.Transition{order(1, 1), order(1, 2), order(1, 3), order(1, 4)}},
		{2, []command.Transition{order(1, 1), withdraw, withdraw}},
		{1, []command.Transition{register, withdraw}},
	} {
		if got := g.independent(c.ts); got != c.want {
			t.Errorf("%d instead of %d of %+v", got, c.want, c.ts)
		}
	}
}
