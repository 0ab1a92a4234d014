package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// sequencer is a RunCore in a goroutine, with a core and connections that a test can break.
type sequencer struct {
	nativeCore
	t       *testing.T
	client  *client.Client
	tenures chan tenure
	stop    func() error // ends RunCore's context, and returns its result
	result  chan error

	loads, attests atomic.Int64
	drift          atomic.Bool // the core credits a unit too much with its next transition
	mute           atomic.Bool // its renewals fail
	pause          sync.Mutex  // the core's calls wait for it
}

// tenure is a call of Trade.
type tenure struct {
	*client.Tenure
	t      *testing.T
	ctx    context.Context
	finish chan error // makes Trade return
}

func (s *sequencer) Load(page *pb.Records, sequence uint64) error {
	defer s.loads.Add(1)
	return s.nativeCore.Load(page, sequence)
}

func (s *sequencer) Apply(sequence uint64, t command.Transition) error {
	s.pause.Lock()
	defer s.pause.Unlock()
	s.maybeDrift()
	return s.nativeCore.Apply(sequence, t)
}

func (s *sequencer) Checksums() *pb.Checksums {
	s.pause.Lock()
	defer s.pause.Unlock()
	return s.nativeCore.Checksums()
}

func (s *sequencer) Match(t command.Transition) bool {
	s.pause.Lock()
	defer s.pause.Unlock()
	s.maybeDrift()
	return s.nativeCore.Match(t)
}

func (s *sequencer) maybeDrift() {
	if s.drift.Swap(false) {
		s.store.PutBalance(2, 1, state.Balance{Available: s.store.Balance(2, 1).Available + 1})
	}
}

func (s *sequencer) intercept(
	ctx context.Context, method string, req, reply any, cc *grpc.ClientConn,
	next grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	switch {
	case method == pb.CoreService_Attest_FullMethodName:
		s.attests.Add(1)
	case method == pb.CoreService_Renew_FullMethodName && s.mute.Load():
		return status.Error(codes.Unavailable, "muted")
	}
	return next(ctx, method, req, reply, cc, opts...)
}

// run starts a sequencer. Unless cfg says otherwise, its lease outlasts the test.
func (g *group) run(t *testing.T, cfg client.CoreConfig, trades bool) *sequencer {
	t.Helper()
	s := &sequencer{t: t, tenures: make(chan tenure, 16), result: make(chan error, 1)}
	var err error
	if s.client, err = client.New(client.Config{
		Endpoints: g.endpoints(), TryTimeout: patientTry,
		DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(s.intercept)},
	}); err != nil {
		t.Fatal(err)
	}
	if cfg.LeaseDuration == 0 {
		cfg.LeaseDuration = 10 * time.Minute
	}
	if trades {
		cfg.Trade = func(ctx context.Context, held *client.Tenure) error {
			finish := make(chan error, 1)
			s.tenures <- tenure{held, t, ctx, finish}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case failed := <-finish:
				return failed
			}
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() { s.result <- s.client.RunCore(ctx, s, cfg); close(s.result) }()
	s.stop = func() error { cancel(); return <-s.result }
	t.Cleanup(func() { _ = s.stop(); _ = s.client.Close() })
	return s
}

// leads waits for the next call of Trade.
func (s *sequencer) leads(epoch uint64) tenure {
	s.t.Helper()
	select {
	case held := <-s.tenures:
		if got := held.Granted.GetLease().GetEpoch(); got != epoch {
			s.t.Fatalf("it leads in epoch %d, want %d", got, epoch)
		}
		return held
	case err := <-s.result:
		s.t.Fatalf("RunCore returned before epoch %d: %v", epoch, err)
	case <-within(s.t, time.Minute).Done():
		s.t.Fatalf("it does not lead in epoch %d", epoch)
	}
	return tenure{}
}

// send submits a group, and returns a channel for its result.
func (h tenure) send(ts ...command.Transition) <-chan client.Result {
	h.t.Helper()
	result := make(chan client.Result, 1)
	if err := h.Submit(ts, func(r client.Result) { result <- r }); err != nil {
		h.t.Fatal(err)
	}
	return result
}

func (h tenure) want(result <-chan client.Result, want ...client.Outcome) client.Result {
	h.t.Helper()
	r := receive(h.t, result)
	for i := range want {
		if r.Outcome(i) != want[i] {
			h.t.Fatalf("transition %d is %s, want %s: %v", i, r.Outcome(i), want[i], r.Receipts[i])
		}
	}
	return r
}

func (h tenure) trades(order command.Transition) {
	h.t.Helper()
	h.want(h.send(order), client.OutcomeAcknowledged)
}

func receive[T any](t *testing.T, from <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-from:
	case <-within(t, time.Minute).Done():
		t.Fatal("nothing came")
	}
	return v
}

func eventually(t *testing.T, what string, met func() bool) {
	t.Helper()
	for ctx := within(t, time.Minute); !met(); time.Sleep(2 * time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatal("in vain: ", what)
		}
	}
}

// awaitAttestation waits until a core's newest attestation agrees with a batch.
func (g *group) awaitAttestation(t *testing.T, core string, b *fsm.SealedBatch) {
	t.Helper()
	eventually(t, fmt.Sprint(core, " attests batch ", b.Header.Number), func() bool {
		return slices.ContainsFunc(g.leader().machine.Cursor().Attestations(), func(a cursor.Attestation) bool {
			return a.Core == core && a.Batch == b.Header.Number && a.Equal
		})
	})
}

// startExchange returns a cluster whose batch 1 has the setup and an ask, and a plain session.
func startExchange(t *testing.T, replicas int) (*group, *client.Session) {
	t.Helper()
	g := startGroup(t, options{replicas: replicas, minVersion: fsm.Version})
	s := openWith(t, g.client(nil), append(setup(), ask(100, 1000, 1))...)
	g.seal()
	return g, s
}

func bothModes() map[string]bool { return map[string]bool{"attested": false, "checked": true} }

// A core without Trade follows and attests, and leaves the lease alone. After a stall it does not attest every batch.
func TestCoreOnlyAttests(t *testing.T) {
	t.Parallel()
	g, session := startExchange(t, 1)
	s := g.run(t, client.CoreConfig{Name: "mirror"}, false)
	eventually(t, "it attests the snapshot", func() bool { return s.attests.Load() == 1 })
	const batches = 40
	var last *fsm.SealedBatch
	s.pause.Lock()
	for i := range uint64(batches) {
		mustAccept(t, session, bid(99+i%2, 1, i+1))
		if i%2 == 0 {
			mustAccept(t, session, command.Transition{Kind: command.Cancel, Account: 1, ClientID: i + 1})
		}
		last = g.seal()
	}
	s.pause.Unlock()
	g.awaitAttestation(t, "mirror", last)
	if attests, loads := s.attests.Load(), s.loads.Load(); attests > batches/2 || loads != 1 {
		t.Errorf("%d attestations for %d batches, and %d snapshots", attests, batches, loads)
	}
	if lease := g.leader().machine.Status().Lease; lease.Epoch != 0 {
		t.Errorf("lease %+v", lease)
	}
}

// A standby waits while the lease is free or held. A primary that stops has its submissions answered, and hands over.
func TestPlannedHandover(t *testing.T) {
	t.Parallel()
	for mode, checked := range bothModes() {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			g, _ := startExchange(t, 1)
			standby := g.run(t, client.CoreConfig{Name: "b", Checked: checked, Standby: true}, true)
			eventually(t, "the standby follows", func() bool { return standby.attests.Load() > 0 })
			primary := g.run(t, client.CoreConfig{Name: "a", Checked: checked}, true)
			first := primary.leads(1)
			first.trades(bid(100, 1, 0))
			g.awaitAttestation(t, "b", g.seal())
			var results []<-chan client.Result
			for range 20 {
				results = append(results, first.send(bid(100, 1, 0), bid(100, 1<<40, 0)))
			}
			first.finish <- nil
			if err := receive(t, primary.result); err != nil {
				t.Fatal(err)
			}
			for _, result := range results {
				first.want(result, client.OutcomeAcknowledged, client.OutcomeRejected)
			}
			second := standby.leads(2)
			second.trades(bid(100, 1, 0))
			if err := first.Submit([]command.Transition{bid(100, 1, 0)}, nil); !errors.Is(err, client.ErrFenced) {
				t.Errorf("a submission after the handover: %v", err)
			}
			if err := standby.stop(); !errors.Is(err, context.Canceled) || standby.loads.Load() != 1 {
				t.Errorf("the standby loaded %d snapshots, and ended with %v", standby.loads.Load(), err)
			}
			if lease := g.leader().machine.Status().Lease; lease.Cause != fsm.EndResigned {
				t.Errorf("lease %+v", lease)
			}
		})
	}
}

// However the lease ends, Trade's context ends with a cause, the core reloads, and it trades again in a later epoch.
func TestEveryEndOfALeaseIsRecovered(t *testing.T) {
	type scene struct {
		*group
		*sequencer
		held  tenure
		other *client.Session
	}
	for _, c := range []struct {
		name    string
		checked bool
		lease   time.Duration
		next    uint64 // epoch
		cause   string
		end     func(t *testing.T, s scene)
	}{
		{"rollback", false, 0, 2, "rollback", func(_ *testing.T, s scene) { s.rollBack(1) }},
		{"rollback when checked", true, 0, 2, "rollback", func(_ *testing.T, s scene) { s.seal(); s.rollBack(1) }},
		{"expiry", true, 3 * time.Second, 2, "expired", func(t *testing.T, s scene) {
			t.Helper()
			s.mute.Store(true)
			receive(t, s.held.ctx.Done())
			s.mute.Store(false)
		}},
		{"takeover", false, 0, 3, "b has taken", func(t *testing.T, s scene) {
			t.Helper()
			b := s.run(t, client.CoreConfig{Name: "b", TakeOver: true}, true).leads(2)
			receive(t, s.held.ctx.Done())
			b.trades(bid(100, 7, 0))
			b.finish <- nil
		}},
		{"another writer", true, 0, 2, "other_session", func(t *testing.T, s scene) {
			t.Helper()
			mustAccept(t, s.other, command.Transition{Kind: command.Cancel, Account: 1, ClientID: 1})
		}},
		{"claim differs", true, 0, 2, "claim", func(t *testing.T, s scene) {
			t.Helper()
			s.drift.Store(true)
			r := s.held.want(s.held.send(bid(100, 2, 0), bid(100, 3, 0)), client.OutcomeRejected, client.OutcomeFenced)
			if code := state.Code(r.Receipts[0].GetCode()); code != state.ClaimDiffers {
				t.Errorf("rejected with %v", code)
			}
		}},
		{"attestation differs", false, 0, 2, "checksums at batch 2", func(t *testing.T, s scene) {
			t.Helper()
			s.drift.Store(true)
			s.held.trades(bid(100, 2, 0))
			s.seal()
			receive(t, s.held.ctx.Done())
			if got := trail(s.leader()); !strings.Contains(got, string(fsm.EndAttestationDiffers)) {
				t.Errorf("the cluster was not told: %s", got)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			g, other := startExchange(t, 1)
			s := g.run(t, client.CoreConfig{Name: "a", Checked: c.checked, LeaseDuration: c.lease}, true)
			held := s.leads(1)
			held.trades(bid(90, 5, 1))
			c.end(t, scene{g, s, held, other})
			next := s.leads(c.next)
			cause := context.Cause(held.ctx)
			if cause == nil || !strings.Contains(cause.Error(), c.cause) || s.loads.Load() != 2 {
				t.Errorf("%d snapshots, and the cause %v", s.loads.Load(), cause)
			}
			next.trades(bid(100, 1, 2))
			b := g.seal()
			if c.name == "attestation differs" {
				endDispute(t, g, b.Header.Number)
			}
			eventually(t, "the batch is attested", func() bool {
				return g.leader().machine.Cursor().Heads().Attested == b.Header.Number
			})
		})
	}
}

// endDispute checks that a dispute outlasts the core's agreement with batch n, and then ends it as an operator does.
func endDispute(t *testing.T, g *group, n uint64) {
	t.Helper()
	l := g.leader()
	eventually(t, "the core agrees again", func() bool {
		return slices.ContainsFunc(l.machine.Cursor().Attestations(), func(a cursor.Attestation) bool {
			return a.Equal && a.Batch == n
		})
	})
	halts := l.machine.Cursor().Halts()
	if len(halts) != 1 || l.machine.Cursor().Anchorable() >= n-1 {
		t.Fatalf("halts %+v, heads %+v", halts, l.machine.Cursor().Heads())
	}
	cur := l.machine.Cursor()
	newest, _ := cur.Batch(n)
	resume := cur.Release(cursor.Released{
		Doubts: cur.Doubts(), Batch: n, HeaderHash: newest.HeaderHash, Kinds: []cursor.HaltKind{halts[0].Kind},
	})
	r, err := l.node.Propose(t.Context(), command.TypeCursor, cursor.Append(nil, resume[0]))
	if err != nil || r.Err != nil {
		t.Fatalf("resume: %v %v", err, r)
	}
}

// The lease and the pipeline survive the death of Raft's leader: each order runs once, in the same epoch.
func TestCoreSurvivesARaftFailover(t *testing.T) {
	t.Parallel()
	for mode, checked := range bothModes() {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			g, _ := startExchange(t, 3)
			s := g.run(t, client.CoreConfig{Name: "a", Checked: checked}, true)
			held := s.leads(1)
			var results []<-chan client.Result
			for i := range 100 {
				if results = append(results, held.send(bid(100, 1, 0))); i == 50 {
					g.kill(g.leader())
				}
			}
			for i, result := range results {
				r := held.want(result, client.OutcomeAcknowledged).Receipts[0]
				if want := held.Granted.GetMark().GetSequence() + uint64(i) + 1; r.GetAcceptedSequence() != want {
					t.Fatalf("order %d has sequence %d, want %d", i, r.GetAcceptedSequence(), want)
				}
			}
			b := g.seal()
			eventually(t, "the batch is attested", func() bool {
				return g.leader().machine.Cursor().Heads().Attested == b.Header.Number
			})
			if held.ctx.Err() != nil || s.loads.Load() != 1 {
				t.Errorf("%d snapshots; the lease ended with %v", s.loads.Load(), context.Cause(held.ctx))
			}
		})
	}
}

// An idle holder renews its lease.
func TestIdleCoreRenews(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	g.run(t, client.CoreConfig{Name: "a", LeaseDuration: 2 * time.Second}, true).leads(1)
	taken := g.leader().machine.Status().Lease
	eventually(t, "a renewal", func() bool {
		now := g.leader().machine.Status().Lease
		return now.SinceMs == taken.SinceMs && now.Renewed > taken.Renewed
	})
}

// A sequencer that loses the cluster says of each submission in flight that its outcome is unknown.
func TestOutcomeIsUnknownWithoutTheCluster(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	s := g.run(t, client.CoreConfig{Name: "a", Checked: true}, true)
	held := s.leads(1)
	g.kill(g.leader())
	result := held.send(bid(100, 1, 0), bid(100, 2, 0))
	_ = s.client.Close()
	held.want(result, client.OutcomeUnknown, client.OutcomeUnknown)
	if err := receive(t, s.result); err == nil {
		t.Error("RunCore ended without an error")
	}
}

// An invalid transition reaches neither the core nor the cluster, so one trader's mistake does not end the lease.
func TestInvalidSubmissionKeepsTheLease(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	held := g.run(t, client.CoreConfig{Name: "a", Checked: true}, true).leads(1)
	deposit := command.Transition{Kind: command.Deposit, Account: 1, Asset: 1, Amount: 1, Address: command.Address{0xa}}
	for _, group := range [][]command.Transition{nil, {bid(100, 1, 0), bid(100, 0, 0)}, {deposit}} {
		if err := held.Submit(group, nil); err == nil || errors.Is(err, client.ErrFenced) {
			t.Errorf("%v: %v", group, err)
		}
	}
	held.trades(bid(100, 1, 0))
}

// After an operator's release no running core takes the lease, so every session keeps trading.
func TestReleasedLeaseIsNotTakenAgain(t *testing.T) {
	t.Parallel()
	g, session := startExchange(t, 1)
	s := g.run(t, client.CoreConfig{Name: "a"}, true)
	s.leads(1)
	release := &pb.ReleaseRequest{Reason: "test"}
	_, err := client.Order(t.Context(), s.client, pb.NewCoreServiceClient, pb.CoreServiceClient.Release, release)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "it reloads", func() bool { return s.loads.Load() == 2 })
	for range 2 { // the core has seen the free lease by the second seal
		mustAccept(t, session, bid(100, 1, 0))
		g.awaitAttestation(t, "a", g.seal())
	}
	if lease := g.leader().machine.Status().Lease; lease.Epoch != 1 {
		t.Errorf("lease %+v", lease)
	}
}

// A standby whose state differs does not lead until it has reported that and reloaded.
func TestDriftedStandbyReloadsBeforeItLeads(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	first := g.run(t, client.CoreConfig{Name: "a"}, true).leads(1)
	standby := g.run(t, client.CoreConfig{Name: "b", Standby: true}, true)
	eventually(t, "the standby follows", func() bool { return standby.attests.Load() > 0 })
	standby.drift.Store(true)
	first.trades(bid(100, 1, 0))
	first.finish <- nil
	eventually(t, "the lease ends", func() bool { return g.leader().machine.Status().Lease.State == fsm.LeaseEnded })
	g.seal()
	if standby.leads(2); standby.loads.Load() != 2 {
		t.Errorf("it leads after %d snapshots", standby.loads.Load())
	}
}

// In checked mode the holder credits the deposits, those that waited for it and later ones, to accounts of its choice.
func TestCheckedCoreCreditsDeposits(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	var newest cursor.Deposit
	var blocks, deposits uint64
	queue := func(addresses ...byte) {
		blocks++
		at := cursor.BlockRef{Number: blocks, Hash: [32]byte{byte(blocks)}}
		events := []cursor.Event{cursor.L1Observed{Latest: at, Safe: at, Finalized: at, Ring: []cursor.BlockRef{at}}}
		for _, a := range addresses {
			d := cursor.Deposit{
				Index: deposits, Asset: 1, Token: command.Address{1}, Address: command.Address{a}, Amount: 50, Block: at,
			}
			d.Hash = state.InboxHash(newest.Hash, d.Index, d.Token, d.Address, d.Amount)
			newest, deposits, events = d, deposits+1, append(events, cursor.Deposited{Deposits: []cursor.Deposit{d}})
		}
		for _, ev := range events {
			r, err := g.leader().node.Propose(t.Context(), command.TypeCursor, cursor.Append(nil, ev))
			if err != nil || r.Err != nil {
				t.Fatalf("%T: %v %v", ev, err, r)
			}
		}
	}
	queue(7, 7)
	held := g.run(t, client.CoreConfig{Name: "a", Checked: true}, true).leads(1)
	queue(0xb, 7)
	eventually(t, "all are credited", func() bool { return g.leader().machine.Creditable().From == deposits })
	for account, amount := range map[uint64]uint64{1007: 150, 2: 50} {
		held.trades(command.Transition{
			Kind: command.Withdraw, Account: account, Asset: 1, Amount: amount, Address: command.Address{9},
		})
	}
}

// brokenLoader loses the orders of a snapshot.
type brokenLoader struct{ nativeCore }

func (b *brokenLoader) Load(page *pb.Records, sequence uint64) error {
	page.Orders = nil
	return b.nativeCore.Load(page, sequence)
}

// RunCore returns an error where reloading cannot help.
func TestRunCoreRefuses(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	failing := func(context.Context, *client.Tenure) error { return errors.New("the gateway is gone") }
	for want, c := range map[string]struct {
		core client.Core
		cfg  client.CoreConfig
	}{
		"1 to 64 bytes":       {&nativeCore{}, client.CoreConfig{}},
		"needs a client.Mat":  {struct{ client.Core }{}, client.CoreConfig{Name: "a", Checked: true}},
		"just loaded batch 1": {&brokenLoader{}, client.CoreConfig{Name: "a"}},
		"duration_ms":         {&nativeCore{}, client.CoreConfig{Name: "a", Trade: failing, LeaseDuration: time.Millisecond}},
		"the gateway is gone": {&nativeCore{}, client.CoreConfig{Name: "a", Trade: failing}},
	} {
		err := g.client(nil).RunCore(within(t, time.Minute), c.core, c.cfg)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

// No claim covers the transitions that were open when a lease began, so an idle holder in checked mode attests them.
func TestIdleCheckedCoreAttestsWhatItTookOver(t *testing.T) {
	t.Parallel()
	g, session := startExchange(t, 1)
	mustAccept(t, session, bid(100, 1, 0))
	g.run(t, client.CoreConfig{Name: "a", Checked: true}, true).leads(1)
	b := g.seal()
	eventually(t, "the batch is attested", func() bool {
		return g.leader().machine.Cursor().Heads().Attested == b.Header.Number
	})
}

// otherHistory is a replica that refuses every stream as one that has another root does.
type otherHistory struct {
	pb.UnimplementedStreamServiceServer
	asked atomic.Int32
}

func (o *otherHistory) Follow(*pb.FollowRequest, grpc.ServerStreamingServer[pb.FollowResponse]) error {
	field := "after"
	if o.asked.Add(1) == 3 {
		field = "with_receipts"
	}
	refusal, _ := status.New(codes.InvalidArgument, field+": is wrong").WithDetails(
		&errdetails.ErrorInfo{Reason: string(wire.ReasonInvalid), Domain: wire.Domain},
		&errdetails.BadRequest{FieldViolations: []*errdetails.BadRequest_FieldViolation{{Field: field}}})
	return refusal.Err()
}

func TestCoreReloadsIfItsMarkIsRefused(t *testing.T) {
	replica := &otherHistory{}
	c, _ := clientOfFake(t, client.Config{}, &pb.StreamService_ServiceDesc, replica)
	err := c.RunCore(t.Context(), &nativeCore{}, client.CoreConfig{Name: "a"})
	if err == nil || !strings.Contains(err.Error(), "with_receipts") {
		t.Errorf("after %d streams: %v", replica.asked.Load(), err)
	}
}

// sealer stands for the leader's duties, of which a difference within a batch needs only the seal.
type sealer struct {
	server.Operations
	group *atomic.Pointer[group]
}

func (s sealer) Synchronize(context.Context, manager.Head, manager.Progress) (cursor.Heads, error) {
	s.group.Load().seal()
	return cursor.Heads{}, nil
}

// Nothing else seals here. So a core that waited for the seal would trade on, and agree again after a restart.
func TestADifferenceIsReportedBeforeTheSeal(t *testing.T) {
	t.Parallel()
	var started atomic.Pointer[group]
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version, server: func(c *server.Config) {
		c.Operations = sealer{group: &started}
	}})
	started.Store(g)
	openWith(t, g.client(nil), append(setup(), ask(100, 1000, 1))...)
	g.seal()
	s := g.run(t, client.CoreConfig{Name: "a"}, true)
	first := s.leads(1)
	s.drift.Store(true)
	first.trades(bid(100, 1, 0))
	s.leads(2).trades(bid(100, 1, 0))
	d, differed := g.leader().machine.Cursor().LastDifference()
	if !differed || d.Core != "a" || d.Batch != 2 || s.loads.Load() != 2 {
		t.Errorf("the cluster has %+v; the core has loaded %d snapshots", d, s.loads.Load())
	}

	now, err := g.client(nil).GetLease(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	now.Mark.Sequence = 1 // of a batch that ends later
	req := &pb.AttestRequest{Core: "a", DiffersAt: now.GetMark(), Checksums: &pb.Checksums{}}
	_, err = client.Ask(t.Context(), g.client(nil), pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, req)
	if after, _ := g.leader().machine.Cursor().LastDifference(); err != nil || after != d {
		t.Errorf("checksums from within a batch were compared with its end: %+v, %v", after, err)
	}
	now.Mark.Rollbacks++
	_, err = client.Ask(t.Context(), g.client(nil), pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, req)
	if wire.ErrorDetails(err).Reason != wire.ReasonNotFound {
		t.Errorf("a mark of another history: %v", err)
	}
}
