package server

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/rpc/internal/journal"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

var writePage = flag.Bool("write", false, "write api-limits.md and codes.md anew")

// limitRow is one row of api-limits.md.
type limitRow struct {
	what       string
	most       int
	unit       string
	setting    string // empty where it is fixed
	replicated bool
	answer     string // a reason, or the effect in words
	about      bool   // the limit is approximate: the server takes a little more
	// try uses n units. It returns the answer beyond the limit, or "" if the server took all.
	try func(t *testing.T, n int) string
}

// reason returns the reason that a caller reads in err.
func reason(err error) string {
	if err == nil {
		return ""
	}
	return string(wire.ErrorDetails(statusError(err)).Reason)
}

func tryCores(t *testing.T, n int) string {
	t.Helper()
	c := cursor.New()
	c.Seal(cursor.Batch{Number: 1})
	for i := range n {
		if err := c.Apply(cursor.Attested{Core: fmt.Sprint(i), Batch: 1}, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	if len(c.Attestations()) < n {
		return "the oldest go"
	}
	return ""
}

func trySymbols(_ *testing.T, n int) string {
	c := cursor.New()
	for id := range uint32(n) {
		named := cursor.Named{Listing: cursor.Listing{ID: id + 1}, Symbol: fmt.Sprint("T", id)}
		if err := c.Apply(named, cursor.Context{}); err != nil {
			return reason(refused(err))
		}
	}
	return ""
}

func tryEvents(_ *testing.T, n int) string {
	j := journal.New("n1", time.Time{}) // the start is the first event, and each election another
	for term := range uint64(n - 1) {
		j.Observe(&journal.Observation{Cluster: cluster.Status{LeaderID: "n1", Term: term}})
	}
	return answerIf(oldestGo, errorIf(len(j.Read().GetEvents()) < n))
}

func trySamples(_ *testing.T, n int) string {
	j := journal.New("n1", time.Time{})
	for i := range int64(n) {
		j.Observe(&journal.Observation{Time: time.Unix(10*i, 0), Current: true})
	}
	return answerIf(oldestGo, errorIf(len(j.Read().GetSamples()) < n))
}

func limitsOf(t *testing.T) []limitRow {
	t.Helper()
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	const maxRate = 20_000 // the configuration's defaults; its own test compares them with the page
	table := session.Limits{MaxInFlight: 65_536, MaxSessions: 65_536, ExpiryMs: 1}
	return []limitRow{
		{"Request of a method that needs no more", SmallRequest, "bytes", "", false, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			return reason(s.decode(t.Context(), pb.AdminService_Halt_FullMethodName, &pb.HaltRequest{}, receiverOf(t, &pb.HaltRequest{}, n)))
		}},
		{"Request of Submit, SubmitOne or VerifyProof", s.cfg.MaxMessageBytes, "bytes", "rpc.max_message_bytes", false, "RESOURCE_EXHAUSTED", false, tryMessage},
		{"Headers of a call", maxHeaderBytes, "bytes", "", false, "refused by gRPC", true, tryHeaders},
		{"Transitions of one request", wire.MaxGroup, "", "", false, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			b, err := proto.Marshal(&pb.SubmitRequest{Session: 1, Submissions: submissions(n)})
			if err != nil {
				t.Fatal(err)
			}
			_, err = wire.DecodeSubmit(b)
			return reason(err)
		}},
		{"Calls of one request of SubmitShared", wire.MaxShared, "", "", false, "INVALID", false, func(_ *testing.T, n int) string {
			_, err := wire.SplitShared(nil, slices.Repeat([]byte{wire.TagShared, 0}, n))
			return reason(err)
		}},
		{"Text of a request", wire.MaxText, "bytes", "", false, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			req := &pb.HaltRequest{Reason: strings.Repeat("x", n)}
			return reason(s.decode(t.Context(), pb.AdminService_Halt_FullMethodName, &pb.HaltRequest{}, receiverOf(t, req, 0)))
		}},
		{"Reason of a halt", maxHaltReason, "bytes", "", false, "INVALID", false, func(_ *testing.T, n int) string {
			_, err := parseScope(pb.HaltScope_HALT_SCOPE_INTAKE, strings.Repeat("x", n), maxHaltReason)
			return reason(err)
		}},
		{"Cores whose newest attestation is kept", cursor.MaxCores, "", "", true, "the oldest go", false, tryCores},
		{"Symbols of assets and markets", cursor.MaxSymbols, "", "", true, string(wire.ReasonRefused), false, trySymbols},
		{"Records that one proof names", wire.MaxProofKeys, "", "", false, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			req := &pb.ProveRequest{}
			for range n {
				req.Keys = append(req.Keys, &pb.RecordKey{Record: &pb.RecordKey_Account{Account: 1}})
			}
			return reason(s.decode(t.Context(), pb.VerifyService_Prove_FullMethodName, &pb.ProveRequest{}, receiverOf(t, req, 0)))
		}},
		{"Records of a proved range", maxProveRange, "", "", false, "INVALID", false, tryRange},
		{"Entries of a list", maxList, "", "", false, "INVALID", false, func(_ *testing.T, n int) string {
			_, err := pageSize("limit", uint32(n))
			return reason(err)
		}},
		{"Proofs and ranges that wait for CPU time", MaxWaitingReads, "", "", false, "OVERLOADED", false, tryReads},
		{"Messages of one identity in a second; each call in SubmitShared counts as one", maxRate, "", "rpc.max_rate", false, "OVERLOADED", false, func(t *testing.T, n int) string {
			t.Helper()
			var err error
			synctest.Test(t, func(t *testing.T) { // where no time passes
				b := share.NewRates(maxRate, 0, 0).Of("client/a")
				err = repeatUntilError(n, func() error { return b.Take(t.Context(), "client/a", 0) })
			})
			return reason(err)
		}},
		{"Fills that are kept for subscribers", s.cfg.FillHistory, "", "rpc.fill_history", false, "TOO_SLOW", true, func(_ *testing.T, n int) string {
			h := newFillLog(1 << 16)
			h.begin(0)
			first := h.base
			h.add(fsm.Fills{Index: 1, Fills: make([]state.Fill, n)})
			_, _, err := h.read(first, make([]markedFill, 0, 1))
			return reason(err)
		}},
		{"Recent trades, of all markets", feed.MaxTrades, "", "", false, oldestGo, true, tryTrades},
		{"Candles of a second, one for each market and batch that traded in it", feed.MaxPieces, "", "", false, oldestGo, true, tryCandles(feed.SecondMs, 0)},
		{"Candles of a minute before those, of all markets", feed.MaxPieces, "", "", false, oldestGo, true, tryCandles(feed.MinuteMs, feed.MaxPieces)},
		{"Changes of orders that any watch of a book can resume over; a command counts 16 more", fsm.MaxBookChanges, "", "", false, "a snapshot", true, tryJournal},
		{"Levels and orders of the updates that are kept for subscribers of books", bookHistory, "", "", false, "TOO_SLOW", true, func(_ *testing.T, n int) string {
			l := newBookLog()
			b := l.add(bookCopy{}, 0, nil)
			first := b.base
			l.keep(b, bookUpdate{index: 1, cost: n})
			l.trim()
			_, _, err := b.read(first, make([]bookUpdate, 0, 1))
			return reason(err)
		}},
		{"Events in a replica's journal, which is lost in a restart", 100, "", "", false, oldestGo, false, tryEvents},
		{"Throughput samples in that journal, 10 seconds apart", 361, "", "", false, oldestGo, false, trySamples},
		{"Connections of a replica", MaxConnections, "", "", false, "closed", false, tryConnections(3)},
		{"Connections of one identity or host", CallerConnections, "", "", false, "closed", false, tryConnections(1)},
		{"Open calls of a replica; each connection may always have four", MaxCalls, "", "", false, "OVERLOADED", false, tryCalls(5)},
		{"Open calls of one identity or host", CallerCalls, "", "", false, "OVERLOADED", false, tryCalls(1)},
		{"Unanswered requests and unread answers of a replica", MaxHeldBytes, "bytes", "", false, "closed", false, tryHeld(3)},
		{"Unanswered requests and unread answers of one identity or host", CallerHeldBytes, "bytes", "", false, "closed", false, tryHeld(1)},
		{"Time for a request to arrive whole", int(RequestPatience / time.Second), "seconds", "", false, "closed", false, tryStalls(unfinishedRequests()...)},
		{"Time for an answer to be read", int(AnswerPatience / time.Second), "seconds", "", false, "closed", false, tryStalls(unreadAnswers()...)},
		{"Transitions in flight of one identity: three quarters of the remaining capacity", s.inFlight.most * 3 / 4, "", "raft.max_in_flight", false, "OVERLOADED", false, func(_ *testing.T, n int) string {
			f := newInFlight(s.inFlight.most)
			return reason(repeatUntilError(n, func() error { return f.admit(caller{who: "client/a", proven: true}, 1) }))
		}},
		{"Receipts that a stream's caller has not read", UnreadReceipts, "", "", false, "waits", false, tryUnreadReceipts},
		{"Open sessions", table.MaxSessions, "", "sessions.max_sessions", true, "SESSION_LIMIT", false, func(_ *testing.T, n int) string {
			sessions := session.New(table)
			id := uint32(0)
			return reason(repeatUntilError(n, func() error {
				id++
				_, err := sessions.Open([16]byte{byte(id), byte(id >> 8), byte(id >> 16)}, "", 0)
				return err
			}))
		}},
		{"Open sessions of one owner", table.MaxSessions / 16 * 15, "", "sessions.max_sessions", true, "SESSION_LIMIT", false, trySessionsOfOne(t)},
		{"[Idempotency keys](#idempotency-keys) with their fills and reductions, of one identity", session.MaxKeyedOfCaller, "", "", true, "SESSION_LIMIT", false, keptKeys(1)},
		{"Idempotency keys with their fills and reductions", session.MaxKeyed, "", "", true, "SESSION_LIMIT", false, keptKeys(2)},
		{"Unacknowledged receipts of a session", table.MaxInFlight, "", "sessions.max_in_flight", true, "WINDOW_FULL", false, func(t *testing.T, n int) string {
			t.Helper()
			return trySession(t, table, n)
		}},
		{"Unacknowledged receipts with their fills and reductions, of all sessions", fsm.MaxReceipts, "", "", true, "WINDOW_FULL", false, func(t *testing.T, n int) string {
			t.Helper()
			const each = 1 << 10 // a receipt and its fills: at the bound, a session has a window of as many receipts
			held := session.Limits{MaxInFlight: n, MaxSessions: 1, ExpiryMs: 1, MaxHeld: fsm.MaxReceipts}
			return trySession(t, held, (n+each-1)/each, make([]state.Fill, each-1)...)
		}},
		{"Client ids that sessions refuse after their use, of one account", session.MaxUsedOfAccount, "", "", true, "WINDOW_FULL", false, usedIDs(t, 1)},
		{"Client ids that sessions refuse after their use", session.MaxUsed, "", "", true, "WINDOW_FULL", false, usedIDs(t, session.MaxUsed/session.MaxUsedOfAccount+1)},
		{"Duration of the lease, from 100 ms on", command.MaxLeaseMs, "ms", "", true, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			return tryLead(t, &pb.LeadRequest{Holder: "core", DurationMs: int64(n)})
		}},
		{"Grace time before the dead man's switch", command.MaxGraceMs, "ms", "", true, "INVALID", false, func(t *testing.T, n int) string {
			t.Helper()
			return tryLead(t, &pb.LeadRequest{Holder: "core", GraceMs: int64(n)})
		}},
	}
}

// httpLimitsOf returns the rows for requests over HTTP (package web).
func httpLimitsOf(t *testing.T) []limitRow {
	t.Helper()
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	body := func(method string) func(*testing.T, int) string {
		return func(t *testing.T, n int) string {
			t.Helper()
			return tryBody(t, s, method, n)
		}
	}
	last := func(request string, readUpTo int) func(*testing.T, int) string {
		return func(t *testing.T, seconds int) string {
			t.Helper()
			return tryPatience(t, s, request, readUpTo, seconds)
		}
	}
	const whole = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody"
	return []limitRow{
		{"Body of a method that needs no more", textFactor * SmallRequest, "bytes", "", false, "INVALID", false, body(pb.AdminService_Halt_FullMethodName)},
		{
			"Body of SubmitOne or VerifyProof, twice as much as over gRPC", textFactor * s.cfg.MaxMessageBytes, "bytes", "rpc.max_message_bytes", false, "INVALID", false,
			body(pb.SequencerService_SubmitOne_FullMethodName),
		},
		{"Bodies of one identity or host that are not answered", CallerHeldBytes / bodyCopies, "bytes", "", false, "OVERLOADED", false, func(t *testing.T, n int) string {
			t.Helper()
			return tryBodies(t, s, n)
		}},
		{"Scrapes of metrics in a second", MaxScrapes, "", "", false, "waits", false, tryScrapes},
		{"Headers of a request", maxHeaderBytes, "bytes", "", false, "status 431", true, tryHTTPHeaders},
		{"Time for the headers to arrive", int(HeaderPatience / time.Second), "seconds", "", false, "closed", false, last(whole[:20], everything)},
		{"Time for the body to arrive", int(RequestPatience / time.Second), "seconds", "", false, "closed", false, last(whole[:len(whole)-1], everything)},
		{"Time for an answer to be read, or the next part of a stream", int(AnswerPatience / time.Second), "seconds", "", false, "closed", false, last(whole, 100)},
		{"Time without a request", int(IdlePatience / time.Second), "seconds", "", false, "closed", false, last(whole, everything)},
		{"Connections of a replica", MaxConnections, "", "", false, "closed", false, func(_ *testing.T, n int) string { return tryHTTPConnections(n, 3) }},
		{"Connections of one host", CallerConnections, "", "", false, "closed", false, func(_ *testing.T, n int) string { return tryHTTPConnections(n, 1) }},
	}
}

func errorIf(yes bool) error {
	if yes {
		return errors.New("yes")
	}
	return nil
}

func answerIf(answer string, err error) string {
	if err == nil {
		return ""
	}
	return answer
}

// repeatUntilError calls do n times, and stops at the first error.
func repeatUntilError(n int, do func() error) error {
	for range n {
		if err := do(); err != nil {
			return err
		}
	}
	return nil
}

// receiverOf returns a function that receives m, padded to size with an unknown field.
func receiverOf(t *testing.T, m proto.Message, size int) func(any) error {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	if size > 0 {
		const field, head = 900<<3 | 2, 5 // its tag and a length of three bytes
		rest := size - head
		b = append(b, byte(field&0x7f|0x80), byte(field>>7), byte(rest&0x7f|0x80), byte(rest>>7&0x7f|0x80), byte(rest>>14))
		b = append(b, make([]byte, rest)...)
	}
	return func(into any) error {
		*into.(*wire.Raw) = b
		return nil
	}
}

func submissions(n int) []*pb.Submission {
	list := make([]*pb.Submission, n)
	for i := range list {
		list[i] = &pb.Submission{Sequence: uint64(i + 1), Transition: &pb.Transition{Kind: &pb.Transition_Cancel{Cancel: &pb.Cancel{Account: 1, OrderId: 1}}}}
	}
	return list
}

// dialServer starts a server with all its options, and connects to it.
func dialServer(t *testing.T) *grpc.ClientConn {
	t.Helper()
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := grpc.NewServer(s.Options()...)
	s.Register(g)
	go func() { _ = g.Serve(l) }()
	t.Cleanup(g.Stop)
	conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func tryMessage(t *testing.T, n int) string {
	t.Helper()
	raw := wire.Raw(make([]byte, n))
	err := dialServer(t).Invoke(t.Context(), pb.SequencerService_SubmitOne_FullMethodName, &raw, &wire.Raw{}, grpc.ForceCodecV2(wire.NewCodec()))
	if reason(err) == string(wire.ReasonInvalid) { // it arrived, and does not decode
		return ""
	}
	return "RESOURCE_EXHAUSTED"
}

func tryHeaders(t *testing.T, n int) string {
	t.Helper()
	const rest = 1 << 10 // of the headers that gRPC adds
	ctx := metadata.AppendToOutgoingContext(t.Context(), "long", strings.Repeat("x", n-rest))
	_, err := healthpb.NewHealthClient(dialServer(t)).Check(ctx, &healthpb.HealthCheckRequest{})
	return answerIf("refused by gRPC", err)
}

func tryRange(t *testing.T, n int) string {
	t.Helper()
	records := tree.New(tree.Options{})
	changes := make([]tree.Change, n)
	for i := range changes {
		changes[i] = tree.Change{Key: []byte(fmt.Sprintf("%08d", i)), Value: []byte{1}}
	}
	if err := records.Apply(changes); err != nil {
		t.Fatal(err)
	}
	version, _ := records.Seal()
	view, err := records.View(version)
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	return reason(boundedRange(view, &pb.KeyRange{}))
}

func tryReads(t *testing.T, n int) (answer string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := share.NewSlots(0, MaxWaitingReads)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for range min(n, MaxWaitingReads) {
			go func() { _ = p.Acquire(ctx, "busy") }()
		}
		synctest.Wait()
		if n > MaxWaitingReads {
			answer = reason(p.Acquire(ctx, "busy"))
		}
	})
	return answer
}

// trySession has a session take n transitions with these fills.
func trySession(t *testing.T, limits session.Limits, n int, fills ...state.Fill) string {
	t.Helper()
	sessions := session.New(limits)
	id, err := sessions.Open([16]byte{1}, "", 0)
	if err != nil {
		t.Fatal(err)
	}
	for i := range n {
		s := command.Submission{Session: id, Sequence: uint64(i + 1)}
		answer, execute := sessions.Check(&s, 0)
		if !execute {
			return strings.TrimPrefix(receiptStatus(answer.Status).String(), "RECEIPT_STATUS_")
		}
		answer.Status, answer.Fills = session.Executed, fills
		sessions.Record(answer, &s.Transition)
	}
	return ""
}

// keptKeys returns a function that keeps n keys and fills, of several callers in turn.
func keptKeys(callers int) func(*testing.T, int) string {
	return func(t *testing.T, n int) string {
		t.Helper()
		const each = 1 << 10 // a key and its fills
		sessions, fills := session.New(session.Limits{MaxSessions: 1, ExpiryMs: 1}), make([]state.Fill, each-1)
		for i := range (n + each - 1) / each {
			s := command.Submission{Key: session.NewKey(fmt.Sprint(i%callers), fmt.Sprint(i))}
			answer, execute := sessions.Check(&s, 0)
			if !execute {
				return reason(new(sequencerService).refusalOfOnce(receiptStatus(answer.Status)))
			}
			answer.Status, answer.Fills = session.Executed, fills
			sessions.RecordKeyed(answer, &s, 0)
		}
		return ""
	}
}

// usedIDs returns a function that places orders of several accounts, each under another client id, until there are n of
// them. Their session refuses used ids.
func usedIDs(t *testing.T, accounts int) func(*testing.T, int) string {
	t.Helper()
	sessions := session.New(session.Limits{MaxInFlight: 1, MaxSessions: 1, ExpiryMs: 1})
	id, err := sessions.Open([16]byte{1}, "", 0)
	if err != nil {
		t.Fatal(err)
	}
	sessions.RefuseUsed(id, session.MaxRefuseMs)
	order := uint64(1)
	return func(_ *testing.T, n int) string {
		for ; order <= uint64(n); order++ {
			s := command.Submission{Session: id, Sequence: order, Transition: command.Transition{Kind: command.Place, Account: order % uint64(accounts), ClientID: order}}
			answer, execute := sessions.Check(&s, 0)
			if !execute {
				return strings.TrimPrefix(receiptStatus(answer.Status).String(), "RECEIPT_STATUS_")
			}
			answer.Status, answer.Receipt.Sequence = session.Executed, order
			sessions.Record(answer, &s.Transition)
			sessions.Ack(id, order, 0)
		}
		return ""
	}
}

// unreadSubmitStream is a Submit stream whose caller sends groups and reads no answer.
type unreadSubmitStream struct {
	grpc.ServerStream
	ctx   context.Context
	sizes []int
	next  uint64
}

func (f *unreadSubmitStream) Context() context.Context { return f.ctx }

func (f *unreadSubmitStream) SendMsg(any) error { <-f.ctx.Done(); return f.ctx.Err() }

func (f *unreadSubmitStream) RecvMsg(into any) error {
	if len(f.sizes) == 0 {
		<-f.ctx.Done()
		return f.ctx.Err()
	}
	subs := submissions(f.sizes[0])
	f.sizes = f.sizes[1:]
	for i := range subs {
		f.next++
		subs[i].Sequence = f.next
	}
	b, err := proto.Marshal(&pb.SubmitRequest{Session: 1, Submissions: subs})
	*into.(*wire.Raw) = b
	return err
}

// instantCluster answers at once, and counts the submissions.
type instantCluster struct {
	followerOnly
	taken *int
}

func (p instantCluster) SubmitAsync(
	_ context.Context, subs []command.Submission, _ []command.Ack, done func(cluster.Outcome),
) error {
	*p.taken += len(subs)
	done(cluster.Outcome{Receipts: make([]session.Receipt, len(subs))})
	return nil
}

// tryUnreadReceipts sends n submissions, and sees whether all are taken although no answer is read.
func tryUnreadReceipts(t *testing.T, n int) (answer string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		taken := 0
		s := &Server{cfg: Config{Cluster: instantCluster{taken: &taken}, Machine: fsm.New(fsm.Config{}), StreamWindow: 64}}
		ctx, cancel := context.WithCancel(t.Context())
		f := &unreadSubmitStream{ctx: ctx}
		for left := n; left > 0; left -= wire.MaxGroup {
			f.sizes = append(f.sizes, min(left, wire.MaxGroup))
		}
		go func() {
			_ = (&sequencerService{Server: s}).serveStream(f, &sessionStream{sequencerService: &sequencerService{Server: s}})
		}()
		synctest.Wait()
		if taken < n {
			answer = "waits"
		}
		cancel()
		synctest.Wait()
	})
	return answer
}

// The server takes as much as each row of api-limits.md says, and gives the row's answer to one more and to ten times
// as much. No row takes much memory.
func TestLimits(t *testing.T) {
	const allocated = 512 << 20
	rows := slices.Concat(limitsOf(t), streamLimits(), workLimits(), backlogLimits(), nameLimits())
	for _, row := range httpLimitsOf(t) {
		row.what = "HTTP: " + row.what
		rows = append(rows, row)
	}
	for _, row := range rows {
		t.Run(strings.ReplaceAll(row.what, " ", "_"), func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			if got := row.try(t, row.most); got != "" {
				t.Errorf("%d: %q", row.most, got)
			}
			beyond := row.most + 1
			if row.about {
				beyond = row.most * 3 / 2
			}
			for _, n := range []int{beyond, 10 * row.most} {
				if got := row.try(t, n); got != row.answer {
					t.Errorf("%d: %q, want %q", n, got, row.answer)
				}
			}
			if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > allocated {
				t.Errorf("%d MB were allocated", (after.TotalAlloc-before.TotalAlloc)>>20)
			}
		})
	}
}

// api-limits.md equals the rows of this test; -write writes the page.
func TestLimitsPage(t *testing.T) {
	var page strings.Builder
	page.WriteString(pageHead)
	writeRows(&page, limitsOf(t))
	page.WriteString(sharesText + streamHead)
	writeRows(&page, streamLimits())
	page.WriteString(workHead)
	writeRows(&page, workLimits())
	page.WriteString(backlogHead)
	writeRows(&page, backlogLimits())
	page.WriteString(namesHead)
	writeRows(&page, nameLimits())
	page.WriteString(httpHead)
	writeRows(&page, httpLimitsOf(t))
	page.WriteString("\n## Lists, bytes and names of requests\n\n| field | elements | bytes of each |\n| --- | --- | --- |\n")
	fields := wire.FieldLimits()
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		l := fields[name]
		_, _ = fmt.Fprintf(&page, "| `%s` | %s | %s |\n", strings.TrimPrefix(string(name), "holdfast.v1."), thousands(l.Count), thousands(l.Bytes))
	}
	const file = "../../deploy/manual/reference/api-limits.md"
	if *writePage {
		if err := os.WriteFile(file, []byte(page.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if b, err := os.ReadFile(file); err != nil || string(b) != page.String() {
		t.Errorf("%s is out of date (%v): run `go test ./rpc/server -run TestLimitsPage -write`", file, err)
	}
}

func writeRows(page *strings.Builder, rows []limitRow) {
	for _, row := range rows {
		setting := "fixed"
		if row.setting != "" {
			setting = "`" + row.setting + "`"
		}
		where := "each replica"
		if row.replicated {
			where = "replicated"
			if row.setting != "" {
				where += ", from the genesis or `holdfast config set`"
			}
		}
		answer := row.answer
		if strings.ToUpper(answer) == answer {
			answer = "`" + answer + "`"
		}
		_, _ = fmt.Fprintf(page, "| %s | %s | %s | %s | %s |\n", row.what, strings.TrimSpace(thousands(row.most)+" "+row.unit), setting, where, answer)
	}
}

const pageHead = `# Limits of the API

This page lists the limits that a client can reach. Ordinary clients stay below all of them. Beyond a limit, the replica
answers quickly and keeps serving.

The last column shows what the client then gets. A word in capitals is an error's [reason](../integrate/api.md#errors),
or the status in an order's receipt. *Closed* means that the replica ends the connection to free memory.

A test tries each row, and generates this page: ` + "`go test ./rpc/server -run TestLimitsPage -write`" + `.

[Figures](figures.md#under-background-load) has the latency and memory of replicas under misbehaving clients. A
*watcher*, an outsider's process that checks the exchange, has the same limits, and
[some of its own](../users/watcher.md#limits).

` + tableHead

const sharesText = `
A client submits orders in a *session*, which holds each order's receipt until the client acknowledges it. When all
sessions together reach their limit of 1,048,576 receipts, each session may still hold 1,024, so that one client cannot
block the others. When the total reaches three times the limit, each session may hold only one receipt.

The client that opens a session is its *owner*. While all sessions together are at their limit of receipts, an owner
gets no new session if both of these are true:

- The owner already has 16 or more sessions.
- Those sessions hold more than half of all receipts. Receipts of sessions that have been idle for a minute do not count
  against the owner.

When unanswered requests and unread answers take too many bytes, the replica closes one connection. It first picks the
caller that holds the most bytes. Among that caller's connections, it picks the one with the highest product of bytes
held and time held.

An *identity* is the name in a client's TLS certificate. Without TLS, a limit for one identity applies to each host, and
[CPU time is shared](#cpu-shares) between connections instead of identities.

## Idempotency keys

The call SubmitOnce submits one order under a key that you choose. If you repeat the key, the cluster returns the first
receipt and does not execute the order again.

Other identities cannot make the cluster forget your keys early: when space runs out, the cluster refuses new keys
instead. Without TLS, however, the keys of all callers belong to one identity. After its last use, a key is kept for the
following time:

| keys of one identity | kept for |
| --- | --- |
| the newest 32,768, which is half of ` + "`" + `sessions.max_sessions` + "`" + ` | ` + "`" + `sessions.expiry` + "`" + `, a day by default |
| all others | 5 minutes, or ` + "`" + `sessions.expiry` + "`" + ` if that is shorter |

The keys with the longer lifetime must also fit into 524,288 *entries*, so fewer than 32,768 get that lifetime if their
receipts are large. A key takes one entry, plus one for each fill and each reduction in its receipt. A *reduction* is a
resting order that shrank without a trade.

The faster you use keys, the sooner each is forgotten. By default, a key lasts:

- a day, at 32,768 keys a day;
- 55 minutes, at 10 keys a second;
- 5 minutes, at 110 or more keys a second.

One identity may hold 786,432 entries, and each key is kept for at least 5 minutes by default. So an identity can
sustain 2,600 keys a second, or 1,300 if each order has a fill or a reduction. An order without a key takes no entry.

**A key that is sent after it was forgotten executes again.** The Go, TypeScript and Python clients resend a key for at
most two minutes, and then report an unknown outcome. So keep ` + "`sessions.expiry`" + ` well above two minutes.

**Recoveries.** Keys survive failovers, restarts, rollbacks and ` + "`holdfast recover quorum`" + `. But a recovery from L1 or
from a backup forgets the keys that are not in the newest checkpoint, so a retry could execute twice.

To make a retry safe, put the cluster's [lineage](../concepts/glossary.md#faults-and-recovery), the id of its history,
into the request. Copy the lineage from the ` + "`position`" + ` of an earlier answer. A recovered cluster has a new lineage, so
it refuses the retry with LINEAGE_CHANGED. The three clients send the lineage when they retry, and report that refusal
as an unknown outcome.

**Long waits.** SubmitOnce can delay its answer until the order has reached a given
[stage](../concepts/glossary.md#heads), such as finality on L1. The wait ends after at most four fifths of the key's
lifetime, so that a retry is still safe. If the order has not reached the stage by then, the answer is PENDING, with the
receipt. To wait longer, use the call Finality, which reports an order's stage.

The wait is cut to four fifths of the shorter lifetime (5 minutes) when the key comes close to losing the longer
lifetime. That happens in either of these cases:

- You have used 24,576 newer keys, three quarters of 32,768.
- Your keys take more than three quarters of the 524,288 entries.

Asking Finality by key works only for a while. Once the key is forgotten, and the order's batch has been finalized and
dropped from memory, the answer is UNKNOWN. Then ask by your receipt's ` + "`accepted_sequence`" + `, which identifies the order
until the lineage changes.

## CPU shares

Work other than orders gets a limited share of the replica, so background load slows only itself. Within each share, the
replica serves identities in turn.

| work | gets |
| --- | --- |
| Watches of all kinds, and Follow in the two newest batches | an eighth of the CPUs; a subscriber that had to wait gets its updates in one message |
| Reads of the open state | the state's lock for an eighth of the time |
| Proofs and reads of sealed batches; snapshots and older batches of Follow | a sixteenth of the CPUs, in low-priority threads |
| Executing older batches again, for their receipts | idle CPU time, in such threads |
| Reads of L1 and the archive | two calls of each method at a time, in such threads |
| Snapshots and checkpoints | one at a time, in such threads |
| Requests above 256 KiB | 31 MB a second |
`

const httpHead = `
## Over HTTP

The limits above also apply over HTTP, with the same error reasons.

` + tableHead

const tableHead = `| what | most | setting | holds for | beyond it |
| --- | --- | --- | --- | --- |
`

// thousands writes a number with separators; 0 is none.
func thousands(n int) string {
	if n == 0 {
		return "-"
	}
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
