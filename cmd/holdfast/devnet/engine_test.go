package devnet

// The sidecar against a real replica. The engine is the devnet's own, behind a Unix socket.

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// startExchange starts replicas with one market, whose account 1 can buy and account 2 can sell.
func startExchange(tb testing.TB, replicas int) *client.Client {
	tb.Helper()
	o := Options{Replicas: replicas, LogStore: "wal", BasePort: FreePorts, Executor: config.ExecutorPaused}
	r, err := newReplicas(tb.Context(), o, tb.TempDir(), nil, slog.New(slog.DiscardHandler))
	tb.Cleanup(func() { _ = r.close() })
	if err = errors.Join(err, r.startAll()); err != nil {
		tb.Fatal(err)
	}
	c, err := client.New(client.Config{Endpoints: r.endpoints()})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = c.Close() })
	s, err := c.OpenSession(tb.Context(), "setup")
	for _, t := range []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Decimals: 6, Address: command.Address{1}},
		{Kind: command.RegisterAsset, Asset: 2, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1, Lot: 1},
		{Kind: command.ImportAccount, Account: 1, Address: command.Address{0xa}},
		{Kind: command.ImportAccount, Account: 2, Address: command.Address{0xb}},
		{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 1e15},
		{Kind: command.ImportBalance, Account: 2, Asset: 2, Amount: 1e15},
	} {
		if err == nil {
			_, err = s.Submit(tb.Context(), t)
		}
	}
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

func limitOrder(account uint64, side command.Side, price, size, id uint64) command.Transition {
	return command.Transition{
		Kind: command.Place, Market: 1, Account: account, Side: side, Price: price, Size: size, ClientID: id,
	}
}

// socketEngine is the engine's side of the protocol.
type socketEngine struct {
	t        *testing.T
	conn     net.Conn
	core     client.GroupCore
	fault    atomic.Pointer[func(net.Conn)] // takes the place of every further answer
	trading  chan bool
	receipts chan *pb.EngineReceipts
	ended    chan error // the result of the sidecar's Run
	stop     func()
}

func runSocketEngine(t *testing.T, c *client.Client, mode sidecar.Mode, timeout time.Duration) *socketEngine {
	t.Helper()
	dir, err := os.MkdirTemp("", "e") //nolint:usetesting // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	s := &socketEngine{
		t: t, core: client.InGroups(engine.New()), trading: make(chan bool, 8),
		receipts: make(chan *pb.EngineReceipts, 1024), ended: make(chan error, 1),
	}
	var running sync.WaitGroup
	running.Go(func() {
		if conn, failed := listener.Accept(); failed == nil {
			s.conn = conn
			s.serve()
		}
	})
	e, err := sidecar.Start(t.Context(), "unix:"+listener.Addr().String(), sidecar.Options{Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	s.stop = stop
	running.Go(func() {
		defer e.Close()
		s.ended <- e.Run(ctx, c, client.CoreConfig{Name: "a", LeaseDuration: time.Minute}, mode)
	})
	t.Cleanup(func() { stop(); running.Wait() })
	return s
}

func (s *socketEngine) send(m *pb.FromEngine) {
	body, _ := proto.Marshal(m)
	_, _ = s.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)) // Run reports a failure
}

func (s *socketEngine) serve() {
	for {
		var size uint32
		if binary.Read(s.conn, binary.BigEndian, &size) != nil {
			return
		}
		body, m := make([]byte, size), &pb.ToEngine{}
		if _, err := io.ReadFull(s.conn, body); err != nil || proto.Unmarshal(body, m) != nil {
			return
		}
		if trading, ok := m.GetKind().(*pb.ToEngine_Trading); ok {
			s.trading <- trading.Trading
		} else if m.GetReceipts() != nil {
			s.receipts <- m.GetReceipts()
		} else if fault := s.fault.Load(); fault != nil {
			(*fault)(s.conn)
		} else {
			s.send(&pb.FromEngine{Kind: &pb.FromEngine_Answer{Answer: s.answer(m)}})
		}
	}
}

// answer fills in the fields of all calls. The devnet's engine fails in none of them.
func (s *socketEngine) answer(m *pb.ToEngine) *pb.EngineAnswer {
	a := &pb.EngineAnswer{Version: 1}
	if page := m.GetLoad(); page != nil {
		_ = s.core.Load(page.GetRecords(), page.GetSequence())
	}
	_ = s.core.Apply(m.GetApply().GetAccepted())
	for _, message := range m.GetExecute().GetTransitions() {
		t, _ := wire.Transition(message)
		claims, _ := s.core.Match(nil, []command.Transition{t})
		after, _ := s.core.Checksums()
		a.Claims = append(a.Claims, &pb.Claim{Accepted: claims[0].Accepted, Checksums: after})
	}
	a.Checksums, _ = s.core.Checksums()
	return a
}

func (s *socketEngine) order(id uint64, ts ...command.Transition) {
	g := &pb.EngineGroup{Id: id}
	for i := range ts {
		m, _ := wire.TransitionProto(&ts[i])
		g.Transitions = append(g.Transitions, m)
	}
	s.send(&pb.FromEngine{Kind: &pb.FromEngine_Orders{Orders: g}})
}

func next[T any](t *testing.T, from <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-from:
	case <-time.After(2 * time.Minute):
		t.Fatal("nothing came")
	}
	return v
}

func leaseOf(t *testing.T, c *client.Client) *pb.GetLeaseResponse {
	t.Helper()
	now, err := c.GetLease(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return now
}

func TestAnEnginesOrdersGetTheirReceipts(t *testing.T) {
	t.Parallel()
	for mode, want := range map[sidecar.Mode][]string{
		sidecar.Following: {"FENCED ", "EXECUTED malformed", "FENCED ", "EXECUTED malformed", "FENCED ", "FENCED "},
		sidecar.Attested: {
			"EXECUTED accepted", "EXECUTED malformed", "EXECUTED insufficient_balance", "EXECUTED malformed",
			"EXECUTED accepted", "EXECUTED accepted",
		},
		sidecar.Checked: {
			"EXECUTED accepted", "EXECUTED malformed", "EXECUTED insufficient_balance", "EXECUTED malformed",
			"EXECUTED accepted", "EXECUTED malformed",
		},
	} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			c := startExchange(t, 1)
			s := runSocketEngine(t, c, mode, time.Minute)
			if mode != sidecar.Following && !next(t, s.trading) {
				t.Fatal("it does not trade")
			}
			deposit := command.Transition{Kind: command.Deposit, Account: 1, Asset: 1, Amount: 1}
			move := command.Transition{Kind: command.Amend, Account: 2, ClientID: 9, Price: 11, STP: command.KeepSize}
			s.order(7, limitOrder(2, command.Ask, 10, 5, 9), limitOrder(1, command.Bid, 10, 0, 0),
				limitOrder(1, command.Ask, 10, 1, 0), deposit, limitOrder(1, command.Bid, 10, 2, 0), move)
			r := next(t, s.receipts)
			var got []string
			for _, receipt := range r.GetReceipts() {
				status := strings.TrimPrefix(receipt.GetStatus().String(), "RECEIPT_STATUS_")
				got = append(got, status+" "+receipt.GetCodeName())
			}
			if r.GetId() != 7 || !slices.Equal(got, want) || r.GetProblem() != "transition 1: size: must not be 0" {
				t.Errorf("got %q in %v", got, r)
			}
			s.stop()
			if err := next(t, s.ended); !errors.Is(err, context.Canceled) {
				t.Errorf("it ended with %v", err)
			}
			if lease := leaseOf(t, c).GetLease(); mode != sidecar.Following && lease.GetEndCause() != "resigned" {
				t.Errorf("the lease is %v", lease)
			}
		})
	}
}

// The fault strikes while orders are in flight. It must end the lease, and neither lose an acknowledged order nor make
// the cluster see a difference.
func TestAFaultyEngineLosesItsLease(t *testing.T) {
	t.Parallel()
	write := func(text string) func(net.Conn) { return func(c net.Conn) { _, _ = c.Write([]byte(text)) } }
	for want, fault := range map[string]func(net.Conn){
		"the engine has ":                        func(c net.Conn) { _ = c.Close() }, // a write or a read finds that
		"the engine hangs":                       func(net.Conn) {},
		`has sent "panic: oops\n" instead of`:    write("panic: oops\n"),
		"has sent 2 bytes that are no From":      write("\x00\x00\x00\x02\xff\xff"),
		"the engine has answered":                write("\x00\x00\x00\x02\x0a\x00"),
		`the engine has failed: "no"`:            write("\x00\x00\x00\x06\x0a\x04\x0a\x02no"),
		"the engine has sent a group of 0 order": write("\x00\x00\x00\x02\x12\x00"),
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c, timeout := startExchange(t, 1), time.Minute
			if want == "the engine hangs" {
				timeout = 5 * time.Second
			}
			s := runSocketEngine(t, c, sidecar.Checked, timeout)
			next(t, s.trading)
			for id := range uint64(100) {
				s.order(id, limitOrder(1, command.Bid, 10, 1, 0))
			}
			acknowledged := next(t, s.receipts).GetReceipts()[0].GetAcceptedSequence()
			s.fault.Store(&fault)
			s.order(100, limitOrder(1, command.Bid, 10, 1, 0))
			if err := next(t, s.ended); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("it ended with %v", err)
			}
			for range len(s.receipts) {
				acknowledged = max(acknowledged, (<-s.receipts).GetReceipts()[0].GetAcceptedSequence())
			}
			now := leaseOf(t, c)
			if now.GetLease().GetEndCause() != "resigned" || acknowledged == 0 ||
				now.GetMark().GetSequence() < acknowledged {
				t.Errorf("sequence %d was acknowledged; the cluster has %v", acknowledged, now)
			}
		})
	}
}

func TestAProgramThatIsNoEngineIsNamed(t *testing.T) {
	t.Parallel()
	for want, script := range map[string]string{
		"the engine has ended: exit status 3":         "exit 3",
		`has sent "starting\n" instead of a length`:   "echo starting; exec cat >/dev/null",
		"speaks version 2 of the protocol":            `head -c 6 >&2; printf '\0\0\0\4\12\2\20\2'; exec cat >&2`,
		"hangs: it has not answered hello within 1ms": "exec sleep 600",
	} {
		path, timeout := filepath.Join(t.TempDir(), "engine"), time.Minute
		if err := os.WriteFile(path, []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(want, "hangs") {
			timeout = time.Millisecond
		}
		if _, err := sidecar.Start(t.Context(), "sh "+path, sidecar.Options{Timeout: timeout}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", script, err)
		}
	}
}

// The groups queue up while the engine executes the first ones, so the sidecar submits several at once.
func TestGroupsThatShareACallKeepTheirReceipts(t *testing.T) {
	t.Parallel()
	s := runSocketEngine(t, startExchange(t, 1), sidecar.Checked, time.Minute)
	next(t, s.trading)
	const groups, size = 40, 150 // more than fit into one call
	for id := range uint64(groups) {
		ts := slices.Repeat([]command.Transition{limitOrder(1, command.Bid, 10, id+1, 0)}, size)
		ts[id].Size = 0
		s.order(id, ts...)
	}
	for id := range uint64(groups) {
		r := next(t, s.receipts)
		if r.GetId() != id || len(r.GetReceipts()) != size {
			t.Fatalf("group %d has %d receipts in the place of group %d", r.GetId(), len(r.GetReceipts()), id)
		}
		for i, receipt := range r.GetReceipts() {
			if invalid := uint64(i) == id; invalid != (receipt.GetCodeName() == "malformed") ||
				!invalid && receipt.GetRemaining() != id+1 {
				t.Fatalf("group %d, transition %d: %v", id, i, receipt)
			}
		}
	}
}
