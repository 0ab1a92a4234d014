package client_test

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func continuingClient(t *testing.T, g *group) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: g.endpoints(), TryTimeout: patientTry, ContinueAfterRollback: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// submitJSON submits a transition as a caller over HTTP writes it.
func submitJSON(t *testing.T, c *client.Client, key, text string) (*pb.Receipt, error) {
	t.Helper()
	req := &pb.SubmitOnceRequest{Key: key, Transition: &pb.Transition{}}
	if err := protojson.Unmarshal([]byte(text), req.GetTransition()); err != nil {
		t.Fatal(err)
	}
	resp, err := client.Ask(within(t, time.Minute), c,
		pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce, req)
	return resp.GetReceipt(), err
}

func activateNewest(t *testing.T, g *group) {
	t.Helper()
	status := g.leader().machine.Status()
	activate := command.Activate{
		MinVersion: fsm.Version, ProgramVersion: status.ProgramVersion, AtBatch: status.Open.Number + 1,
	}
	r, err := g.leader().node.Propose(within(t, time.Minute), command.TypeActivate, activate.Append(nil))
	if err != nil || r.Err != nil {
		t.Fatal(r, err)
	}
}

// An ask of 10 is cut to 8 after a fill of 6. Before the activation, the leader rejects that by itself.
func TestAnAmendAddsSizeOnlyIfItSaysSo(t *testing.T) {
	t.Parallel()
	for version, rejection := range map[uint32]string{fsm.KeptSizes: "malformed", fsm.Version: "amend_adds_size"} {
		g := startGroup(t, options{replicas: 1, minVersion: version})
		c := g.client(nil)
		openWith(t, c, append(setup(), ask(100, 10, 1), bid(100, 6, 0))...)
		steps := []struct {
			key, fields, code string
			remaining         uint64
		}{
			{"cut", `"size":8`, rejection, 0},
			{"cut and move", `"size":8,"price":101`, rejection, 0},
			{"move", `"price":101`, "accepted", 4},
			{"add", `"size":8,"addSize":true`, "accepted", 8},
			{"reduce", `"size":3`, "accepted", 3},
		}
		for _, status := range []pb.ReceiptStatus{
			pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE,
		} {
			for _, s := range steps {
				r, err := submitJSON(t, c, s.key, `{"amend":{"account":2,"clientOrderId":1,`+s.fields+`}}`)
				if err != nil || r.GetStatus() != status || r.GetCodeName() != s.code || r.GetRemaining() != s.remaining {
					t.Errorf("version %d, %s: %v, %v", version, s.key, r, err)
				}
			}
			activateNewest(t, g) // the retries still get their first receipts
		}
	}
}

func TestAnOmittedFeeNeverBecomesZero(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	s := openWith(t, c, setup()...)
	for _, step := range []struct {
		fields       string
		invalid      bool
		maker, taker uint32
	}{
		{`,"makerFee":10,"takerFee":20`, false, 10, 20},
		{``, false, 10, 20},
		{`,"takerFee":30`, true, 10, 20},
		{`,"makerFee":0,"takerFee":30`, false, 0, 30},
	} {
		_, refusal := submitJSON(t, c, "", `{"updateMarket":{"market":1,"status":1`+step.fields+`}}`)
		got, err := client.Ask(within(t, time.Minute), c, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
			&pb.GetMarketRequest{Market: 1})
		m := got.GetMarket()
		if err != nil || (refusal != nil) != step.invalid || m.GetMakerFee() != step.maker || m.GetTakerFee() != step.taker {
			t.Errorf("after %q: %v, %v, %v", step.fields, refusal, m, err)
		}
	}
	for _, forgetful := range []command.Transition{
		{Kind: command.UpdateMarket, Market: 1, Status: command.Halted},
		{Kind: command.UpdateMarket, Market: 1, MakerFee: 1, TakerFee: 2},
	} {
		_, err := s.Submit(within(t, time.Minute), forgetful)
		if _, refused := errors.AsType[*wire.FieldError](err); !refused {
			t.Errorf("%+v: %v", forgetful, err)
		}
	}
}

// A leader of 0.5.0 opens sessions as one of today does with ContinueAfterRollback.
func TestTheActivationMakesOpenSessionsStop(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.StoppingSessions - 1})
	c := continuingClient(t, g)
	earlier := openWith(t, c, setup()...)
	activateNewest(t, g)
	later := openWith(t, c)
	kept := g.seal().Header.Number
	mustAccept(t, earlier, ask(100, 1, 1))
	mustAccept(t, later, ask(100, 1, 2))
	g.rollBack(kept)
	mustAccept(t, later, ask(100, 1, 3))
	r, err := earlier.Submit(within(t, time.Minute), ask(100, 1, 4))
	if err != nil || r.GetCodeName() != "rollback_unacknowledged" {
		t.Errorf("the earlier session: %v, %v", r, err)
	}
}
