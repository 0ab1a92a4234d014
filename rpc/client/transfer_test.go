package client_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Before program version 2 a transfer is refused with the reason, and its session stays usable. Afterwards it works in
// Go and over HTTP, where the fee account must be named and the kinds of the L1 queue are refused.
func TestTransfersNeedVersion2(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	ctx, h := within(t, time.Minute), serveHTTP(t, g.leader(), web.Options{})
	s := openWith(t, g.client(nil), setup()...)
	once := func(key, transition string) answer {
		body := fmt.Sprintf(`{"key":%q,"transition":%s}`, key, transition)
		return h.post(pb.SequencerService_SubmitOnce_FullMethodName, body)
	}
	const toFees = `{"transfer":{"fromAccount":"9","toFees":true,"asset":1,"amount":"5"}}`
	const needs = "needs program version 2"
	_, err := s.Submit(ctx, command.NewTransfer(1, 2, 1, 30))
	if wire.ErrorDetails(err).Reason != wire.ReasonRefused || !strings.Contains(fmt.Sprint(err), needs) {
		t.Errorf("in Go, under version 1: %v", err)
	}
	if a := once("a", toFees); !strings.Contains(a.body, needs) {
		t.Errorf("over HTTP, under version 1: %+v", a)
	}

	g.seal()
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: 2}
	r, err := g.leader().node.Propose(ctx, command.TypeActivate, activate.Append(nil))
	if err != nil || r.Err != nil {
		t.Fatal(err, r)
	}
	mustAccept(t, s, command.Transition{Kind: command.OpenAccount, Account: 9, Address: command.Address{9}})
	mustAccept(t, s, command.NewTransfer(1, 9, 1, 30))
	for range 2 { // the retry moves nothing
		if a := once("a", toFees); a.status != http.StatusOK {
			t.Errorf("over HTTP: %+v", a)
		}
	}
	const address = `"AQEBAQEBAQEBAQEBAQEBAQEBAQE="`
	for transition, want := range map[string]string{
		`{"transfer":{"fromAccount":"9","asset":1,"amount":"5"}}`:                            "set to_fees",
		`{"withdraw":{"asset":1,"amount":"5","address":` + address + `}}`:                    "set from_fees",
		`{"inboxExit":{"account":"9","asset":1,"address":` + address + `}}`:                  "comes from L1 alone",
		`{"returnDeposit":{"amount":"5","token":` + address + `,"address":` + address + `}}`: "comes from L1 alone",
	} {
		if a := once("b", transition); a.status != http.StatusBadRequest || !strings.Contains(a.body, want) {
			t.Errorf("%s: %+v, want %q", transition, a, want)
		}
	}
	for account, want := range map[int]string{0: `"5"`, 9: `"25"`} {
		a := h.post(pb.StateService_ListBalances_FullMethodName, fmt.Sprintf(`{"account":"%d"}`, account))
		if !strings.Contains(a.body, want) {
			t.Errorf("account %d has %s, want %s", account, a.body, want)
		}
	}
}
