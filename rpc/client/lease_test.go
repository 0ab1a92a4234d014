package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// mustLead takes the lease at its present epoch. Unless the request says otherwise, the lease outlasts any test.
func mustLead(tb testing.TB, c *client.Client, req *pb.LeadRequest) *client.Lease {
	tb.Helper()
	ctx := within(tb, time.Minute)
	now, err := c.GetLease(ctx)
	if err != nil {
		tb.Fatal(err)
	}
	if req.ExpectedEpoch = now.GetLease().GetEpoch(); req.GetDurationMs() == 0 {
		req.DurationMs = command.MaxLeaseMs
	}
	req.Protocol = command.Protocol2
	lease, err := c.Lead(ctx, req)
	if err != nil {
		tb.Fatal(err)
	}
	return lease
}

// awaitLease waits until a replica's lease meets a condition.
func awaitLease(tb testing.TB, r *replica, met func(l fsm.Lease) bool) fsm.Lease {
	tb.Helper()
	for ctx := within(tb, time.Minute); ; {
		status := r.machine.Status()
		if met(status.Lease) {
			return status.Lease
		}
		if err := r.machine.WaitApplied(ctx, status.Index+1); err != nil {
			tb.Fatalf("the lease stays %+v: %v", status.Lease, err)
		}
	}
}

// mirror is a trading core's store.
type mirror struct{ *state.Native }

func newMirror(tb testing.TB) mirror {
	tb.Helper()
	m := mirror{state.NewNative(0)}
	if err := state.Version1.Replay(m, setup()); err != nil {
		tb.Fatal(err)
	}
	return m
}

// claims executes transitions, and returns their claims.
func (m mirror) claims(ts ...command.Transition) (claims []command.Claim) {
	var r state.Receipt
	for i := range ts {
		state.Version1.Apply(m.Native, &ts[i], &r, nil)
		sums := m.Checksums()
		claims = append(claims, command.Claim{
			Covers: command.OrdersAndFunds, Accepted: r.Code == state.Accepted, Orders: sums.Orders, Funds: sums.Funds,
		})
	}
	return claims
}

// The lease survives the cluster's leader. A takeover fences its holder, and nobody else trades by any way of
// submitting.
func TestOneSequencerTrades(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3, minVersion: fsm.Version})
	ctx, c := within(t, 2*time.Minute), g.client(nil, append([]string{g.follower().rpc}, g.endpoints()...)...)
	other := openWith(t, c, setup()...)
	primary := mustLead(t, c, &pb.LeadRequest{Holder: "primary"})
	if got := primary.Granted; got.GetMark().GetSequence() != uint64(len(setup())) ||
		got.GetChecksums().GetFunds() != newMirror(t).Checksums().Funds {
		t.Errorf("granted %v", got)
	}
	g.kill(g.leader())
	if err := primary.Renew(ctx); err != nil {
		t.Fatal(err)
	}
	mustAccept(t, primary.Session, bid(100, 1, 1))
	if _, err := c.Lead(ctx, &pb.LeadRequest{Holder: "standby", ExpectedEpoch: 1}); !errors.Is(err, client.ErrFenced) ||
		!strings.Contains(err.Error(), "primary holds the lease of epoch 1") {
		t.Errorf("a standby leads beside the primary: %v", err)
	}
	standby := mustLead(t, c, &pb.LeadRequest{Holder: "standby", TakeOver: true})
	for range 20 { // so that SubmitShared carries some
		if _, err := primary.Session.Submit(ctx, bid(100, 1, 2)); !errors.Is(err, client.ErrFenced) ||
			errors.Is(err, client.ErrUnknownOutcome) {
			t.Fatalf("the fenced primary submits: %v", err)
		}
		if r, err := other.Submit(ctx, bid(100, 1, 2)); err != nil || r.GetCode() != uint32(state.LeaseRequired) {
			t.Fatalf("another session submits: %v, %v", r, err)
		}
	}
	order, _ := wire.TransitionProto(new(bid(100, 1, 2)))
	once, err := client.Ask(ctx, c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce,
		&pb.SubmitOnceRequest{Transition: order})
	if err != nil || once.GetReceipt().GetCode() != uint32(state.LeaseRequired) {
		t.Errorf("a single transition: %v, %v", once, err)
	}
	if err = primary.Renew(ctx); !errors.Is(err, client.ErrFenced) {
		t.Errorf("the fenced primary renews: %v", err)
	}
	_, err = c.ResumeSession(standby.Session.State()).Submit(ctx, bid(100, 1, 2))
	if wire.ErrorDetails(err).Reason != wire.ReasonRefused {
		t.Errorf("the holder's session is resumed: %v", err)
	}
	mustAccept(t, standby.Session, bid(100, 1, 2))
	release := &pb.ReleaseRequest{Reason: "test"}
	if _, err = client.Order(ctx, c, pb.NewCoreServiceClient, pb.CoreServiceClient.Release, release); err != nil {
		t.Fatal(err)
	}
	mustAccept(t, other, bid(100, 1, 3))
}

func TestLeaderExpiresTheLeaseAndRunsTheSwitch(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	openWith(t, c, append(setup(), bid(100, 1, 1))...)
	mustLead(t, c, &pb.LeadRequest{
		Holder: "primary", DurationMs: 100, GraceMs: 1, DeadMansSwitch: pb.DeadMansSwitch_DEAD_MANS_SWITCH_CANCEL_ALL,
	})
	awaitLease(t, g.leader(), func(l fsm.Lease) bool { return l.SwitchPhase == fsm.SwitchDone })
	now, err := c.GetLease(within(t, time.Minute))
	if l := now.GetLease(); err != nil || l.GetState() != pb.LeaseState_LEASE_STATE_ENDED ||
		l.GetEndCause() != "expired" || now.GetChecksums().GetOrders() != 0 {
		t.Errorf("%v, %v", now, err)
	}
}

// Groups in flight behind a dispute get receipts that say exactly which transitions have run.
func TestCheckedStreamEndsAtTheDispute(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	ctx, c, core := within(t, time.Minute), g.client(nil), newMirror(t)
	openWith(t, c, setup()...)
	lease := mustLead(t, c, &pb.LeadRequest{Holder: "primary", Mode: pb.CoreMode_CORE_MODE_CHECKED})
	if _, err := lease.Session.Submit(ctx, bid(100, 5, 1)); wire.ErrorDetails(err).Reason != wire.ReasonInvalid {
		t.Errorf("a submission without a claim: %v", err)
	}
	if r, err := lease.Session.SubmitClaimed(ctx, bid(100, 5, 1), core.claims(bid(100, 5, 1))[0]); err != nil ||
		!client.Accepted(r) {
		t.Fatalf("%v, %v", r, err)
	}
	var got []string
	st := lease.Session.Stream(ctx, client.StreamConfig{}, func(result client.Result) {
		for _, r := range result.Receipts {
			got = append(got, fmt.Sprintf("%v %s %d", r.GetStatus(), r.GetCodeName(), len(r.GetFills())))
		}
	})
	ts := []command.Transition{ask(100, 1, 1), {Kind: command.CancelAll, Account: 2}, ask(100, 1, 2), ask(100, 1, 3)}
	claims := core.claims(ts...)
	claims[2].Funds++
	if err := st.SendClaimed(ctx, ts, claims); err != nil {
		t.Fatal(err)
	}
	if err := st.Close(ctx); !errors.Is(err, client.ErrFenced) || errors.Is(err, client.ErrUnknownOutcome) {
		t.Errorf("close: %v", err)
	}
	want := "EXECUTED accepted 1, EXECUTED nothing_to_cancel 0, EXECUTED claim_differs 1, FENCED  0"
	if all := strings.ReplaceAll(strings.Join(got, ", "), "RECEIPT_STATUS_", ""); all != want {
		t.Errorf("receipts: %s", all)
	}
	if now, err := c.GetLease(ctx); err != nil || now.GetChecksums().GetFunds() != claims[1].Funds {
		t.Errorf("afterwards: %v, %v", now, err)
	}
}

func TestHolderSubmitsOneDepositAndIgnoresTheNext(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	ctx, c, core, leader := within(t, time.Minute), g.client(nil), newMirror(t), g.leader()
	openWith(t, c, setup()...)
	lease := mustLead(t, c, &pb.LeadRequest{Holder: "primary", Mode: pb.CoreMode_CORE_MODE_CHECKED})
	block := cursor.BlockRef{Number: 1, Hash: [32]byte{1}}
	d := cursor.Deposit{Asset: 1, Token: command.Address{1}, Address: command.Address{9}, Amount: 5, Block: block}
	var queue []cursor.Deposit
	for d.Index = range 2 {
		d.Hash = state.InboxHash(d.Hash, d.Index, d.Token, d.Address, d.Amount)
		queue = append(queue, d)
	}
	for _, fact := range []cursor.Event{
		cursor.L1Observed{Latest: block, Safe: block, Finalized: block, Ring: []cursor.BlockRef{block}},
		cursor.Deposited{Deposits: queue},
	} {
		r, err := leader.node.Propose(ctx, command.TypeCursor, cursor.Append(nil, fact))
		if err != nil || r.Err != nil {
			t.Fatal(r, err)
		}
	}
	first := command.Transition{Kind: command.Deposit, Account: 77, Asset: 1, Amount: 5, Address: d.Address}
	if r, err := lease.Session.SubmitClaimed(ctx, first, core.claims(first)[0]); err != nil || !client.Accepted(r) {
		t.Fatalf("%v, %v", r, err)
	}
	ended := awaitLease(t, leader, func(l fsm.Lease) bool { return l.State != fsm.LeaseHeld })
	if credited := leader.machine.Status().Deposits; ended.Cause != fsm.EndDepositIgnored || credited != 2 {
		t.Errorf("%d deposits are credited, and the lease is %+v", credited, ended)
	}
}

// Primary and standby have certificates of their own. A renewal passes although its identity has used up its rate.
func TestLeaseBetweenIdentities(t *testing.T) {
	t.Parallel()
	ca := newTestCA(t)
	node := ca.issue(mtls.Node, "n1", time.Hour)
	g := &tlsGroup{ca: ca, group: startGroup(t, options{
		replicas: 1, minVersion: fsm.Version,
		cluster: func(c *cluster.Config) { c.TLS = node },
		server:  func(c *server.Config) { c.Credentials, c.Rate = node, server.Rate{Messages: 5} },
	})}
	ctx, at := within(t, time.Minute), g.leader().rpc
	a := g.clientAs(ca.issue(mtls.Client, "a", time.Hour, "sequencer"))
	b := g.clientAs(ca.issue(mtls.Client, "b", time.Hour, "sequencer"))
	primary := mustLead(t, a, &pb.LeadRequest{Holder: "primary"})
	resign := &pb.ResignRequest{Session: primary.Granted.GetSession()}
	_, denied := client.AskAt(ctx, b, at, pb.NewCoreServiceClient, pb.CoreServiceClient.Resign, resign)
	if wire.ErrorDetails(denied).Reason != wire.ReasonDenied {
		t.Errorf("another identity resigns: %v", denied)
	}
	for err := error(nil); wire.ErrorDetails(err).Reason != wire.ReasonOverloaded && ctx.Err() == nil; {
		_, err = callOnce(t, a, at, statusCall)
	}
	renew := &pb.RenewRequest{Session: primary.Granted.GetSession()}
	if _, err := client.AskAt(ctx, a, at, pb.NewCoreServiceClient, pb.CoreServiceClient.Renew, renew); err != nil {
		t.Errorf("a renewal beyond the rate: %v", err)
	}
	if err := primary.Resign(ctx); err != nil {
		t.Fatal(err)
	}
	mustAccept(t, mustLead(t, b, &pb.LeadRequest{Holder: "standby"}).Session, setup()[0])
}

func TestLeaseOverHTTP(t *testing.T) {
	t.Parallel()
	s := serveHTTP(t, startGroup(t, options{replicas: 1, minVersion: fsm.Version}).leader(), web.Options{})
	const nonce = `"nonce":"AQEBAQEBAQEBAQEBAQEBAQ=="`
	for field, body := range map[string]string{
		"nonce": `"holder":"a"`, "holder": nonce, "duration_ms": nonce + `,"holder":"a","durationMs":99`,
		"grace_ms": nonce + `,"holder":"a","graceMs":-1`, "mode": nonce + `,"holder":"a","mode":3`,
		"dead_mans_switch": nonce + `,"holder":"a","deadMansSwitch":256`, "protocol": nonce + `,"holder":"a"`,
	} {
		if a := s.post(pb.CoreService_Lead_FullMethodName, "{"+body+"}"); a.status != http.StatusBadRequest ||
			!strings.Contains(a.body, field+": ") {
			t.Errorf("a wrong %s: %+v", field, a)
		}
	}
	granted := &pb.LeadResponse{}
	s.call(pb.CoreService_Lead_FullMethodName, &pb.LeadRequest{
		Nonce: make([]byte, 16), Holder: "a", Mode: pb.CoreMode_CORE_MODE_CHECKED, DurationMs: command.MaxLeaseMs,
		Protocol: command.Protocol2,
	}, granted)
	const submit = `{"submission":{"sequence":"%d","transition":{"endImport":{}},
		"claim":{"checksums":{"orders":"0"},"accepted":true}}}`
	for i, want := range []string{"accepted", "claim_differs", "RECEIPT_STATUS_FENCED"} {
		a := s.post(fmt.Sprintf("/v1/sessions/%d/transitions", granted.GetSession()), fmt.Sprintf(submit, i+1))
		if !strings.Contains(a.body, `"`+want+`"`) {
			t.Errorf("%+v, want %s", a, want)
		}
	}
	if a := s.get("/v1/lease"); !strings.Contains(a.body, "Holdfast has import_closed") {
		t.Errorf("the lease: %+v", a)
	}
}

// An adapter that checks nothing submits an order of size 0 between two good ones, at a follower and at the leader.
func TestInvalidSubmissionOfALease(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3, minVersion: fsm.Version})
	ctx, c := within(t, 2*time.Minute), g.client(nil)
	openWith(t, c, setup()...)
	want := []string{"accepted", "malformed", "accepted"}
	for _, at := range []*replica{g.follower(), g.leader()} {
		lease := mustLead(t, c, &pb.LeadRequest{Holder: "adapter", TakeOver: true})
		var got []string
		for i, size := range []uint64{1, 0, 1} {
			order, _ := wire.TransitionProto(new(bid(100, 1, 0)))
			order.GetPlace().Size = size
			r, err := client.AskAt(ctx, c, at.rpc, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOne,
				&pb.SubmitOneRequest{
					Session: lease.Granted.GetSession(), Submission: &pb.Submission{Sequence: uint64(i + 1), Transition: order},
				})
			if err != nil {
				got = append(got, string(wire.ErrorDetails(err).Reason))
				break
			}
			got = append(got, r.GetReceipt().GetCodeName())
		}
		if err := lease.Renew(ctx); err != nil || !slices.Equal(got, want) {
			t.Errorf("at %s: %v, want %v; renewal: %v", at.rpc, got, want, err)
		}
	}
}

// No replica grants the first protocol, and the client promises the second one only where that needs no code.
func TestLeadGrantsOnlyProtocol2(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	ctx, c := within(t, time.Minute), g.client(nil)
	const attested, checked = pb.CoreMode_CORE_MODE_ATTESTED, pb.CoreMode_CORE_MODE_CHECKED
	for _, row := range []struct {
		mode           pb.CoreMode
		asked, granted uint32 // 0 is granted by a refusal
	}{{checked, 0, 0}, {checked, 1, 0}, {attested, 1, 0}, {attested, 0, 2}, {checked, 2, 2}, {checked, 3, 2}} {
		epoch := g.leader().machine.Status().Lease.Epoch
		lease, err := c.Lead(ctx, &pb.LeadRequest{
			Holder: "a", TakeOver: true, ExpectedEpoch: epoch, Mode: row.mode, Protocol: row.asked,
		})
		if row.granted == 0 && wire.ErrorDetails(err).Reason != wire.ReasonInvalid ||
			row.granted != 0 && (err != nil || lease.Granted.GetLease().GetProtocol() != row.granted) {
			t.Errorf("%+v: %v, %v", row, lease, err)
		}
	}
}
