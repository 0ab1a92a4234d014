package client_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// A core follows an exit that cancels an order. In checked mode it leads again, and submits the next deposit.
func TestCoreTradesAfterAnExit(t *testing.T) {
	t.Parallel()
	for mode, checked := range bothModes() {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			g, _ := startExchange(t, 1)
			machine := g.leader().machine
			propose := func(kind command.Type, body []byte) {
				t.Helper()
				if r, err := g.leader().node.Propose(t.Context(), kind, body); err != nil || r.Err != nil {
					t.Fatalf("%s: %v %v", kind, err, r)
				}
			}
			activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: machine.Status().Open.Number}
			propose(command.TypeActivate, activate.Append(nil))
			core := g.run(t, client.CoreConfig{Name: "a", Checked: checked}, true)
			held := core.leads(1)

			at, owner := cursor.BlockRef{Number: 1, Hash: [32]byte{1}}, command.Address{0xb}
			exit := cursor.Deposit{Asset: 2, Address: owner, Account: 2, DeadlineMs: 1, Block: at}
			deposit := cursor.Deposit{Index: 1, Asset: 1, Token: command.Address{1}, Address: owner, Amount: 50, Block: at}
			exit.Hash = exit.Extend(cursor.Hash{})
			deposit.Hash = deposit.Extend(exit.Hash)
			observed := cursor.L1Observed{Latest: at, Safe: at, Finalized: at, Ring: []cursor.BlockRef{at}}
			propose(command.TypeCursor, cursor.Append(nil, observed))
			propose(command.TypeCursor, cursor.Append(nil, cursor.InboxEvent([]cursor.Deposit{exit, deposit})))
			before := machine.Status().Heads.Applied
			propose(command.TypeCredit, command.Credit{From: 0, To: 1}.Append(nil))
			if checked {
				held = core.leads(2)
			} else {
				propose(command.TypeCredit, command.Credit{From: 1, To: 2}.Append(nil))
			}
			eventually(t, "cancel, exit and deposit", func() bool { return machine.Status().Heads.Applied == before+3 })
			held.trades(command.Transition{Kind: command.Withdraw, Account: 2, Asset: 1, Amount: 50, Address: owner})
		})
	}
}
