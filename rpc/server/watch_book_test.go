package server

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Two markets with few prices, so that levels come and go, and four accounts.
func bookSetup() []command.Transition {
	ts := []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Address: command.Address{1}},
		{Kind: command.RegisterAsset, Asset: 2, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1},
		{Kind: command.CreateMarket, Market: 2, Asset: 1, Quote: 2, Tick: 1, Lot: 1},
	}
	for a := uint64(1); a <= 4; a++ {
		ts = append(ts,
			command.Transition{Kind: command.ImportAccount, Account: a, Address: command.Address{byte(a)}},
			command.Transition{Kind: command.ImportBalance, Account: a, Asset: 1, Amount: 1 << 40},
			command.Transition{Kind: command.ImportBalance, Account: a, Asset: 2, Amount: 1 << 40})
	}
	return ts
}

func randomTrade(r *rand.Rand) command.Transition {
	account := 1 + r.Uint64N(4)
	switch kind := r.IntN(20); {
	case kind < 13:
		return command.Transition{
			Kind: command.Place, Market: 1 + r.Uint32N(2), Account: account, Side: command.Side(r.IntN(2)),
			Price: 100 + r.Uint64N(40), Size: 1 + r.Uint64N(20), ClientID: 1 + r.Uint64N(30), TIF: command.TIF(r.IntN(2)),
		}
	case kind < 17:
		return command.Transition{Kind: command.Cancel, Account: account, ClientID: 1 + r.Uint64N(30)}
	case kind < 19:
		return command.Transition{Kind: command.Amend, Account: account, ClientID: 1 + r.Uint64N(30), Price: 100 + r.Uint64N(40), Size: 1 + r.Uint64N(20)}
	default:
		return command.Transition{Kind: command.CancelAll, Account: account}
	}
}

// replicaPair is two replicas that apply the same log, with the books that they serve.
type replicaPair struct {
	*bareMachine
	other    *fsm.Machine
	servers  [2]*sequencerService
	session  uint64
	sequence uint64
	timeMs   int64
	byOrder  bool // of new watches
}

func newReplicaPair(ctx context.Context, t *testing.T) *replicaPair {
	t.Helper()
	p := &replicaPair{bareMachine: newBareMachine(t), other: newBareMachine(t).machine, timeMs: 10}
	for i, m := range []*fsm.Machine{p.machine, p.other} {
		s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: m})
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = s.books.run(ctx, m) }()
		p.servers[i] = &sequencerService{Server: s}
	}
	synctest.Wait()
	p.session = p.both(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "test", TimeMs: 2}.Append(nil)).Session
	p.submit(bookSetup()...)
	return p
}

// both applies a command on both replicas, and waits until their books have it.
func (p *replicaPair) both(kind command.Type, body []byte) *fsm.Result {
	p.t.Helper()
	r := p.apply(kind, body)
	again := &bareMachine{t: p.t, machine: p.other, index: p.index - 1}
	again.apply(kind, body)
	time.Sleep(bookGap)
	synctest.Wait()
	return r
}

// refused applies a command that both replicas must refuse.
func (p *replicaPair) refused(kind command.Type, body []byte) {
	p.t.Helper()
	p.index++
	for _, m := range []*fsm.Machine{p.machine, p.other} {
		if m.Apply(&raft.Log{Index: p.index, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result).Err == nil {
			p.t.Fatal("the command took effect")
		}
	}
}

func (p *replicaPair) seal(n uint64) *fsm.SealedBatch {
	p.t.Helper()
	p.both(command.TypeSeal, command.Seal{Number: n, TimeMs: p.timeMs, ProgramVersion: 1}.Append(nil))
	b, err := p.machine.Sealed(n)
	if err != nil {
		p.t.Fatal(err)
	}
	return b
}

func (p *replicaPair) rollBack(to uint64) {
	p.both(command.TypeRollback, command.Rollback{ToBatch: to, Reason: "test", Evidence: []byte("e"), TimeMs: p.timeMs}.Append(nil))
}

// restoreAfter applies transitions on the first replica alone, and gives the second one its snapshot.
func (p *replicaPair) restoreAfter(ts ...command.Transition) {
	p.t.Helper()
	p.apply(command.TypeEntry, p.entry(ts))
	snapshot, err := p.machine.Snapshot()
	if err != nil {
		p.t.Fatal(err)
	}
	defer snapshot.Release()
	store := raft.NewInmemSnapshotStore()
	sink, _ := store.Create(1, p.index, 1, raft.Configuration{}, 0, nil)
	err = snapshot.Persist(sink)
	_, content, _ := store.Open(sink.ID())
	if err = errors.Join(err, p.other.Restore(content)); err != nil {
		p.t.Fatal(err)
	}
	time.Sleep(bookGap)
	synctest.Wait()
}

func bidOf(price, size uint64) command.Transition {
	return command.Transition{Kind: command.Place, Market: 1, Account: 1, Price: price, Size: size}
}

func (p *replicaPair) submit(ts ...command.Transition) {
	p.t.Helper()
	p.both(command.TypeEntry, p.entry(ts))
}

func (p *replicaPair) entry(ts []command.Transition) []byte {
	acks := []command.Ack{{Session: p.session, Low: p.sequence}}
	subs := make([]command.Submission, len(ts))
	for i := range ts {
		p.sequence++
		subs[i] = command.Submission{Session: p.session, Sequence: p.sequence, Transition: ts[i]}
	}
	p.timeMs++
	return batch.EncodeEntry(nil, &command.Entry{TimeMs: p.timeMs, Acks: acks, Submissions: subs})
}

// bookWatcher keeps a copy of a book by the rules of the protocol, without the server's code.
type bookWatcher struct {
	t        testing.TB
	market   uint32
	levels   [2]map[uint64]*pb.Level
	orders   [2]map[uint64]*pb.BookOrder
	byOrder  bool
	mark     *pb.BookMark
	at       *pb.Position
	messages chan *pb.WatchBookResponse
	updates  []pb.BookUpdate
	raw      []string
	end      func() error
}

// watchBook watches a market at one replica, after a mark.
func (p *replicaPair) watchBook(q *sequencerService, market uint32, after *pb.BookMark) *bookWatcher {
	p.t.Helper()
	ctx, cancel := context.WithCancel(p.t.Context())
	r := &bookWatcher{t: p.t, market: market, byOrder: p.byOrder, mark: after, messages: make(chan *pb.WatchBookResponse, 1<<12)}
	done := make(chan error, 1)
	go func() {
		done <- q.WatchBook(&pb.WatchBookRequest{Market: market, After: after, ByOrder: r.byOrder}, &bookStream{ctx: ctx, to: r.messages})
	}()
	r.end = func() error {
		cancel()
		return <-done
	}
	return r
}

type bookStream struct {
	recordingStream[pb.WatchBookResponse]
	ctx context.Context
	to  chan *pb.WatchBookResponse
}

func (s *bookStream) Context() context.Context { return s.ctx }

func (s *bookStream) SendHeader(metadata.MD) error { return nil }

func (s *bookStream) SendMsg(answer any) error {
	m := &pb.WatchBookResponse{}
	if err := proto.Unmarshal(*answer.(*wire.Raw), m); err != nil {
		return err
	}
	s.to <- m
	return nil
}

// read applies all messages that have arrived.
func (r *bookWatcher) read() {
	r.t.Helper()
	synctest.Wait()
	for fresh := true; len(r.messages) > 0; {
		m := <-r.messages
		if fresh {
			r.updates = append(r.updates, m.GetUpdate())
		}
		if fresh && m.GetUpdate() != pb.BookUpdate_BOOK_UPDATE_CHANGE {
			r.levels, r.orders = [2]map[uint64]*pb.Level{{}, {}}, [2]map[uint64]*pb.BookOrder{{}, {}}
		}
		if r.byOrder {
			r.takeOrders(0, m.GetBidOrders())
			r.takeOrders(1, m.GetAskOrders())
		}
		for side, levels := range [][]*pb.Level{m.GetBids(), m.GetAsks()} {
			for _, l := range levels {
				if l.GetSize() == 0 {
					if r.levels[side][l.GetPrice()] == nil {
						r.t.Errorf("price %d goes, and was not there", l.GetPrice())
					}
					delete(r.levels[side], l.GetPrice())
				} else {
					r.levels[side][l.GetPrice()] = l
				}
			}
		}
		if fresh = !m.GetMore(); fresh {
			r.at, r.mark, r.raw = m.GetPosition(), m.GetMark(), append(r.raw, fmt.Sprint(m))
			if want := crc32.ChecksumIEEE([]byte(r.text(1) + r.text(0))); m.GetChecksum() != want {
				r.t.Errorf("at %d: checksum %d, want %d", r.at.GetIndex(), m.GetChecksum(), want)
			}
		}
	}
}

// takeOrders applies the orders of one side, and computes its levels again.
func (r *bookWatcher) takeOrders(side int, orders []*pb.BookOrder) {
	for _, o := range orders {
		if r.orders[side][o.GetId()].GetSize() == o.GetSize() {
			r.t.Errorf("%v is no change", o)
		}
		if r.orders[side][o.GetId()] = o; o.GetSize() == 0 {
			delete(r.orders[side], o.GetId())
		}
	}
	clear(r.levels[side])
	for _, o := range r.orders[side] {
		l := r.levels[side][o.GetPrice()]
		r.levels[side][o.GetPrice()] = &pb.Level{Price: o.GetPrice(), Size: l.GetSize() + o.GetSize(), Orders: l.GetOrders() + 1}
	}
}

func (r *bookWatcher) side(side int) (levels []*pb.Level) {
	for _, l := range r.levels[side] {
		levels = append(levels, l)
	}
	slices.SortFunc(levels, func(a, b *pb.Level) int {
		if a.GetPrice() < b.GetPrice() == (side == 0) {
			return 1
		}
		return -1
	})
	return levels
}

func (r *bookWatcher) text(side int) string {
	var text strings.Builder
	for i, l := range r.side(side) {
		if i < 10 {
			_, _ = fmt.Fprint(&text, l.GetPrice(), "", l.GetSize())
		}
	}
	return strings.ReplaceAll(text.String(), " ", "")
}

// compare compares the copy with the replica's answer to GetDepth.
func (r *bookWatcher) compare(q *sequencerService) {
	r.t.Helper()
	r.read()
	want, err := (&stateService{Server: q.Server}).GetDepth(r.t.Context(), &pb.GetDepthRequest{
		Market: r.market, Levels: 1000, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL},
	})
	if err != nil {
		r.t.Fatal(err)
	}
	got := &pb.GetDepthResponse{Bids: r.side(0), Asks: r.side(1), Position: want.GetPosition()}
	if !proto.Equal(got, want) {
		r.t.Fatalf("behind index %d the copy is of %d:\n%v\nwant\n%v", want.GetPosition().GetIndex(), r.at.GetIndex(), got, want)
	}
	_ = q.cfg.Machine.Read(func(now *fsm.Reader) error {
		for _, orders := range r.orders {
			for id, o := range orders {
				if k, resting, _ := now.Order(id); k.Price != o.GetPrice() || resting.Remaining != o.GetSize() {
					r.t.Errorf("the copy has %v, the state %v %v", o, k, resting)
				}
			}
		}
		return nil
	})
}

// A snapshot and the changes give the book at every position, also if the watcher changes replicas, and after rollbacks.
func TestABookIsFollowedAtEveryPosition(t *testing.T) {
	for seed := range uint64(4) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			r := rand.New(rand.NewPCG(seed, 0))
			p := newReplicaPair(ctx, t)
			p.byOrder = seed%2 == 1
			steady, roaming, at := p.watchBook(p.servers[0], 1, nil), p.watchBook(p.servers[0], 1, nil), 0
			synctest.Wait()
			sealed, rollbacks := uint64(0), 0
			for step := range 300 {
				switch {
				case step%40 == 39 && sealed > 1:
					sealed -= r.Uint64N(2)
					p.rollBack(sealed)
					rollbacks++
				case step%10 == 9 && p.machine.Status().Open.Transitions > 0:
					sealed++
					p.seal(sealed)
				default:
					ts := make([]command.Transition, 1+r.IntN(6))
					for i := range ts {
						ts[i] = randomTrade(r)
					}
					p.submit(ts...)
				}
				steady.compare(p.servers[0])
				roaming.compare(p.servers[at])
				if r.IntN(5) == 0 {
					if err := roaming.end(); !errors.Is(err, context.Canceled) {
						t.Fatal(err)
					}
					at = 1 - at
					next := p.watchBook(p.servers[at], 1, roaming.mark)
					next.levels, next.at, next.updates, next.raw = roaming.levels, roaming.at, roaming.updates, roaming.raw
					next.orders = roaming.orders
					roaming = next
					synctest.Wait()
				}
			}
			if !slices.Equal(steady.raw, roaming.raw) {
				t.Error("two replicas told one book in different ways")
			}
			count := map[pb.BookUpdate]int{}
			for _, u := range roaming.updates {
				count[u]++
			}
			if count[pb.BookUpdate_BOOK_UPDATE_SNAPSHOT] != 1 || count[pb.BookUpdate_BOOK_UPDATE_ROLLED_BACK] != rollbacks || rollbacks == 0 {
				t.Errorf("%d rollbacks were told as %v", rollbacks, count)
			}
			_, _ = steady.end(), roaming.end()
		})
	}
}

// A watcher whose mark is too old gets the whole book. A watcher that falls behind gets TOO_SLOW.
func TestABookOfWhichTooMuchChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p := newReplicaPair(ctx, t)
		for _, s := range p.servers {
			s.books.capacity = 10 * updateCost
		}
		w := p.watchBook(p.servers[0], 1, nil)
		w.read()
		old := w.mark
		b := p.servers[0].books.books[bookKey{market: 1}]
		next := b.base
		for i := range uint64(40) {
			p.submit(command.Transition{Kind: command.Place, Market: 1, Account: 1, Price: 10 + i, Size: 1})
			w.compare(p.servers[0])
		}
		if n := len(b.entries); n > 13 || len(p.servers[0].books.held) != n {
			t.Errorf("%d updates are held, %d are listed", n, len(p.servers[0].books.held))
		}
		if _, _, err := b.read(next, nil); reasonOf(err) != wire.ReasonTooSlow {
			t.Errorf("a watcher that fell behind: %v", err)
		}
		again := p.watchBook(p.servers[0], 1, old)
		again.compare(p.servers[0])
		if len(again.updates) != 1 || again.updates[0] != pb.BookUpdate_BOOK_UPDATE_SNAPSHOT {
			t.Errorf("behind an old mark came %v", again.updates)
		}
		_, _ = w.end(), again.end()
		if err := p.watchBook(p.servers[0], 3, nil).end(); reasonOf(err) != wire.ReasonNotFound {
			t.Errorf("a market that does not exist: %v", err)
		}
	})
}

// A watch that begins before anything was traded can be resumed.
func TestAnEmptyBookHasAMark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p := newReplicaPair(ctx, t)
		q := p.servers[0]
		w := p.watchBook(q, 1, nil)
		w.compare(q)
		again := p.watchBook(q, 1, w.mark)
		again.read()
		if err := again.end(); !errors.Is(err, context.Canceled) || len(again.updates) > 0 {
			t.Errorf("behind the mark of an empty book: %v, %v", again.updates, err)
		}
		_ = w.end()
	})
}

// A replica that has not applied the genesis or the market yet sends a watcher with a mark to another replica.
func TestAReplicaThatIsBehindEndsNoWatchForGood(t *testing.T) {
	req := &pb.WatchBookRequest{Market: 1, After: &pb.BookMark{Lineage: (&[16]byte{1})[:], Index: 9}}
	for want, m := range map[wire.Reason]*fsm.Machine{
		wire.ReasonNotApplied: fsm.New(fsm.Config{NodeID: "n1"}),
		wire.ReasonStale:      newBareMachine(t).machine,
	} {
		s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: m})
		if err != nil {
			t.Fatal(err)
		}
		if err = (&sequencerService{Server: s}).WatchBook(req, &bookStream{ctx: t.Context()}); reasonOf(err) != want {
			t.Errorf("at index %d: %v, want %s", m.Position().Index, err, want)
		}
	}
}

// A large book comes in several messages. Only the last one has the mark and the checksum.
func TestALargeBookComesInParts(t *testing.T) {
	levels := wire.NewBook()
	for i := range uint64(messageRows) {
		levels.Set(command.Bid, state.Level{Price: 1 + i, Size: 1, Orders: 1})
		levels.Set(command.Ask, state.Level{Price: 1 << 20 << (i % 2), Size: 1 + i, Orders: 1})
	}
	u := (&bookCopy{book: levels, position: fsm.Position{Index: 7}}).asSnapshot(pb.BookUpdate_BOOK_UPDATE_SNAPSHOT)
	messages := u.messages()
	if len(messages) != 2 {
		t.Fatalf("%d messages", len(messages))
	}
	for i, raw := range messages {
		m := &pb.WatchBookResponse{}
		if err := proto.Unmarshal(raw, m); err != nil {
			t.Fatal(err)
		}
		last := i == 1
		if m.GetMore() == last || (m.GetMark() != nil) != last || (m.GetChecksum() != 0) != last || m.GetPosition().GetIndex() != 7 {
			t.Errorf("message %d: more %t, mark %v, checksum %d", i, m.GetMore(), m.GetMark(), m.GetChecksum())
		}
	}
}

// A replica has no copy of a book without watchers, and still sends every change after a mark.
func TestAnUnwatchedBookHasNoCopyAndCanBeResumed(t *testing.T) {
	for _, byOrder := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(7, 0))
			p := newReplicaPair(t.Context(), t)
			p.byOrder = byOrder
			trade := func() {
				for range 50 {
					p.submit(randomTrade(r), randomTrade(r), randomTrade(r), randomTrade(r))
				}
			}
			trade()
			steady, away := p.watchBook(p.servers[0], 1, nil), p.watchBook(p.servers[1], 1, nil)
			away.read()
			_ = away.end()
			time.Sleep(bookLinger)
			trade()
			if l := p.servers[1].books; len(l.books)+len(l.held)+l.cost != 0 {
				t.Errorf("%d books and %d updates of cost %d have no watcher", len(l.books), len(l.held), l.cost)
			}
			back := p.watchBook(p.servers[1], 1, away.mark)
			back.levels, back.orders, back.raw = away.levels, away.orders, away.raw
			trade()
			back.compare(p.servers[1])
			if steady.read(); !slices.Equal(steady.raw, back.raw) {
				t.Errorf("%d updates without a break, %d others with one", len(steady.raw), len(back.raw))
			}
			_, _ = steady.end(), back.end()
		})
	}
}

// The first change after a quiet time goes out at once, and the next ones together, each as its own update.
func TestUpdatesOfABusyBookGoOutTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		w := p.watchBook(p.servers[0], 1, nil)
		time.Sleep(time.Second)
		for price := range uint64(3) {
			p.apply(command.TypeEntry, p.entry([]command.Transition{bidOf(price+1, 1)}))
			if w.read(); len(w.updates) != 2 {
				t.Errorf("at once: %v", w.updates)
			}
		}
		time.Sleep(bookGap)
		if w.compare(p.servers[0]); len(w.updates) != 4 {
			t.Errorf("after the gap: %v", w.updates)
		}
		_ = w.end()
	})
}

// busyMachine calls between before each read.
type busyMachine struct {
	Machine
	between func()
}

func (m busyMachine) Read(fn func(*fsm.Reader) error) error {
	m.between()
	return m.Machine.Read(fn)
}

// A large book is read in pieces. The copy is right although orders come and go in between, also at the end of a piece.
func TestABookIsCopiedWhileItChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(3, 0))
		p := newReplicaPair(t.Context(), t)
		for range 8 {
			ts := make([]command.Transition, readOrders/2)
			for i := range ts {
				ts[i] = bidOf(100+r.Uint64N(40), 5)
			}
			p.submit(ts...)
		}
		p.seal(1)
		bids := func() (all []wire.BookOrder) {
			_ = p.machine.Read(func(now *fsm.Reader) error {
				return state.AscendBook(now.Records(), 1, command.Bid, func(k state.OrderKey, o state.Order) bool {
					all = append(all, wire.BookOrder{ID: k.ID, Price: k.Price, Size: o.Remaining})
					return true
				})
			})
			return all
		}
		if n := len(bids()); n != 4*readOrders {
			t.Fatalf("%d bids rest", n)
		}
		c, _, err := readBook(busyMachine{p.machine, func() {
			ts := []command.Transition{bidOf(139, 1), bidOf(100, 1), {Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: 1, Size: 7}}
			for _, o := range bids()[readOrders-5 : readOrders+5] {
				ts = append(ts, command.Transition{Kind: command.Cancel, Account: 1, Order: o.ID})
			}
			p.submit(ts...)
		}}, bookKey{1, true})
		if err != nil || c.position.Index != p.index || !slices.Equal(slices.Collect(c.book.Orders(command.Bid)), bids()) {
			t.Errorf("the copy of index %d is not the book of %d: %v", c.position.Index, p.index, err)
		}
		if _, _, err = readBook(busyMachine{p.machine, func() { p.rollBack(1) }}, bookKey{1, true}); reasonOf(err) != wire.ReasonStale {
			t.Errorf("with a rollback in between: %v", err)
		}
	})
}

// A watcher that resumes from before a rollback is told of it, even by a replica that had no copy of the book at the
// time, or that knows the rollback only from a snapshot. Other watchers get a plain snapshot.
func TestAResumedBookReportsARollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		p.seal(1)
		p.submit(bidOf(10, 1))
		before := &pb.BookMark{Lineage: positionProto(p.machine.Position()).GetLineage(), Index: p.index}
		p.rollBack(1)
		p.restoreAfter(bidOf(11, 1))
		for i, q := range p.servers {
			for after, want := range map[*pb.BookMark]pb.BookUpdate{
				before: pb.BookUpdate_BOOK_UPDATE_ROLLED_BACK, nil: pb.BookUpdate_BOOK_UPDATE_SNAPSHOT,
			} {
				w := p.watchBook(q, 1, after)
				if w.compare(q); !slices.Equal(w.updates, []pb.BookUpdate{want}) {
					t.Errorf("replica %d, after %v: %v, want %v", i, after, w.updates, want)
				}
				_ = w.end()
			}
		}
	})
}
