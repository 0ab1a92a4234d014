package client_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A core follows an exit that cancels an order. In checked mode it has the exit consumed under its own lease, and
// submits the deposit behind it.
func TestCoreTradesAfterAnExit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		checked  bool
		byLeader uint64 // entries that the leader consumes
	}{"attested": {false, 2}, "checked": {true, 0}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g, _ := startExchange(t, 1)
			machine := g.leader().machine
			propose := func(kind command.Type, body []byte) {
				t.Helper()
				if r, err := g.leader().node.Propose(t.Context(), kind, body); err != nil || r.Err != nil {
					t.Fatalf("%s: %v %v", kind, err, r)
				}
			}
			activate := command.Activate{
				MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: machine.Status().Open.Number,
			}
			propose(command.TypeActivate, activate.Append(nil))
			core := g.run(t, client.CoreConfig{Name: "a", Checked: c.checked}, true)
			held := core.leads(1)

			at, owner := cursor.BlockRef{Number: 1, Hash: [32]byte{1}}, command.Address{0xb}
			exit := cursor.Deposit{Asset: 2, Address: owner, Account: 2, DeadlineMs: 1, Block: at}
			deposit := cursor.Deposit{Index: 1, Asset: 1, Token: command.Address{1}, Address: owner, Amount: 50, Block: at}
			exit.Hash = exit.Extend(cursor.Hash{})
			deposit.Hash = deposit.Extend(exit.Hash)
			observed := cursor.L1Observed{Latest: at, Safe: at, Finalized: at, Ring: []cursor.BlockRef{at}}
			propose(command.TypeCursor, cursor.Append(nil, observed))
			before := machine.Status().Heads.Applied
			propose(command.TypeCursor, cursor.Append(nil, cursor.InboxEvent([]cursor.Deposit{exit, deposit})))
			for i := range c.byLeader {
				propose(command.TypeCredit, command.Credit{From: i, To: i + 1}.Append(nil))
			}
			eventually(t, "cancel, exit and deposit", func() bool { return machine.Status().Heads.Applied == before+3 })
			held.trades(command.Transition{Kind: command.Withdraw, Account: 2, Asset: 1, Amount: 50, Address: owner})
		})
	}
}

// exitDropper is a core that leaves out what an exit request pays.
type exitDropper struct{ nativeCore }

func (d *exitDropper) Apply(sequence uint64, t command.Transition) error {
	if t.Kind == command.InboxExit {
		return nil
	}
	return d.nativeCore.Apply(sequence, t)
}

// No claim follows the pause of an idle core, and after the reload the core agrees again.
func TestDifferenceAfterAnExitIsReported(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	machine := g.leader().machine
	c := newClient(t, client.Config{Endpoints: g.endpoints(), TryTimeout: patientTry})
	propose := func(kind command.Type, body []byte) {
		if r, err := g.leader().node.Propose(t.Context(), kind, body); err != nil || r.Err != nil {
			t.Errorf("%s: %v %v", kind, err, r)
		}
	}
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: machine.Status().Open.Number}
	propose(command.TypeActivate, activate.Append(nil))
	ctx, stop := context.WithCancel(within(t, time.Minute))
	defer stop()
	trade := func(ctx context.Context, _ *client.Tenure) error {
		at := cursor.BlockRef{Number: 1, Hash: [32]byte{1}}
		exit := cursor.Deposit{Asset: 2, Address: command.Address{0xb}, Account: 2, DeadlineMs: 1, Block: at}
		exit.Hash = exit.Extend(cursor.Hash{})
		observed := cursor.L1Observed{Latest: at, Safe: at, Finalized: at, Ring: []cursor.BlockRef{at}}
		propose(command.TypeCursor, cursor.Append(nil, observed))
		propose(command.TypeCursor, cursor.Append(nil, cursor.InboxEvent([]cursor.Deposit{exit})))
		<-ctx.Done()
		g.seal()
		return nil
	}
	cfg := client.CoreConfig{Name: "a", Checked: true, Trade: trade, Diverged: func(uint64) { stop() }}
	err := c.RunCore(ctx, &exitDropper{}, cfg)
	if _, disputed := machine.Cursor().Dispute(); !disputed || !errors.Is(err, context.Canceled) {
		t.Errorf("disputed %t after %v", disputed, err)
	}
}

// What the policy rejects never reaches a core in checked mode, so the lease continues. An id that an earlier session
// has used counts too.
func TestRejectionByPolicyKeepsTheLease(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := newClient(t, client.Config{Endpoints: g.endpoints(), TryTimeout: patientTry, RefuseUsedIDs: time.Hour})
	openWith(t, c, append(setup(), ask(100, 1000, 1), ask(101, 1, 2),
		command.Transition{Kind: command.Cancel, Account: 2, ClientID: 2})...)
	limit := &pb.ChangeSettingRequest{Name: "risk.daily_withdrawals.1", Value: "100"}
	_, err := client.Order(t.Context(), c, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, limit)
	if err != nil {
		t.Fatal(err)
	}
	withdraw := func(to byte) command.Transition {
		return command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 60, Address: command.Address{to}}
	}
	group := []command.Transition{
		withdraw(1), withdraw(9), withdraw(9), bid(100, 1, 7), bid(100, 1, 7), ask(101, 1, 2), bid(100, 1, 8),
	}
	var got []string
	trade := func(_ context.Context, held *client.Tenure) error {
		return held.Submit(group, func(r client.Result) {
			for _, receipt := range r.Receipts {
				got = append(got, receipt.GetCodeName())
			}
		})
	}
	err = c.RunCore(within(t, time.Minute), &nativeCore{}, client.CoreConfig{Name: "a", Checked: true, Trade: trade})
	const duplicate = "duplicate_client_id"
	want := []string{"invalid_address", "accepted", "withdrawal_limit", "accepted", duplicate, duplicate, "accepted"}
	lease := g.leader().machine.Status().Lease
	if err != nil || !slices.Equal(got, want) || lease.Cause != fsm.EndResigned {
		t.Errorf("%v; receipts %v; lease %+v", err, got, lease)
	}
}
