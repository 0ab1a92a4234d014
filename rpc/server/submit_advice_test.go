package server

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func TestSubmitOnceSaysWhatToChange(t *testing.T) {
	c := &soloCluster{machine: fsm.New(fsm.Config{NodeID: "n1"}), ms: 1}
	t.Cleanup(c.machine.Close)
	genesis := command.Genesis{
		Lineage: [16]byte{1}, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions),
		Limits: command.DefaultLimits(), TimeMs: 1, MinVersion: fsm.Version,
	}
	if _, err := propose(t.Context(), c, command.TypeGenesis, genesis.Append(nil)); err != nil {
		t.Fatal(err)
	}
	s, err := New(Config{NodeID: "n1", Cluster: c, Machine: c.machine})
	if err != nil {
		t.Fatal(err)
	}
	ask := func(size uint64) command.Transition {
		return command.Transition{
			Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Price: 5, Size: size, ClientID: size,
		}
	}
	for _, step := range []struct {
		transition command.Transition
		advice     string
	}{
		{command.Transition{Kind: command.RegisterAsset, Asset: 1}, ""},
		{command.Transition{Kind: command.RegisterAsset, Asset: 2}, ""},
		{command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 5, Lot: 10}, ""},
		{command.Transition{Kind: command.ImportAccount, Account: 7, Address: command.Address{7}}, ""},
		{command.Transition{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 25}, ""},
		{ask(15), "the size 15 must be a positive multiple of the lot, 10: use 10 or 20"},
		{ask(30), "5 is missing: account 7 needs 30 of asset 1, and has 25 available"},
		{ask(20), ""},
		{
			command.Transition{Kind: command.Amend, Account: 7, ClientID: 20, Size: 30},
			"less than this size remains, perhaps after a fill: give a smaller size or none, or allow it to add size",
		},
		{
			command.Transition{Kind: command.Amend, Account: 7, ClientID: 20, Size: 30, Status: command.AddSize},
			"the order needs more than it locks now, and account 7 has only 5 of asset 1 available",
		},
	} {
		m, failed := wire.SubmissionProto(&command.Submission{Sequence: 1, Transition: step.transition})
		if failed != nil {
			t.Fatal(failed)
		}
		req := &pb.SubmitOnceRequest{Transition: m.GetTransition()}
		resp, failed := (&sequencerService{Server: s}).SubmitOnce(t.Context(), req)
		accepted := resp.GetReceipt().GetCode() == 0
		if failed != nil || resp.GetAdvice() != step.advice || accepted != (step.advice == "") {
			t.Errorf("%+v: %v, %v; want %q", step.transition, resp, failed, step.advice)
		}
	}
}
