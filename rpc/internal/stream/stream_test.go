package stream_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// tryRead returns the items of a stream up to its first CaughtUp.
func (w *world) tryRead(s *stream.Source, req *pb.FollowRequest) (items []*pb.FollowResponse, err error) {
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	err = follow(ctx, s, req, func(m *pb.FollowResponse) error {
		if items = append(items, m); m.GetCaughtUp() != nil {
			return errEnd
		}
		return nil
	})
	if errors.Is(err, errEnd) {
		return items, nil
	}
	return items, err
}

func (w *world) read(req *pb.FollowRequest) []*pb.FollowResponse {
	w.Helper()
	items, err := w.tryRead(w.source(), req)
	w.check(err)
	return items
}

// catchUp takes a mirror to the end of the stream, and returns the items that it got.
func (w *world) catchUp(m *mirror) []*pb.FollowResponse {
	w.Helper()
	items := w.read(&pb.FollowRequest{After: m.mark})
	for _, item := range items {
		w.check(m.take(item))
	}
	w.assertMirrored(m)
	return items
}

// assertFrom checks that items have every transition from a sequence on, with the right receipts if they have any.
func (w *world) assertFrom(items []*pb.FollowResponse, sequence uint64, withReceipts bool) {
	w.Helper()
	for _, item := range items {
		for _, a := range item.GetTransitions().GetAccepted() {
			if a.GetSequence() != sequence {
				w.Fatalf("transition %d, want %d", a.GetSequence(), sequence)
			}
			if withReceipts {
				w.assertReceipt(sequence, a.GetReceipt())
			}
			sequence++
		}
	}
	if sequence != w.applied()+1 {
		w.Errorf("the stream ends before %d, the history at %d", sequence, w.applied())
	}
}

// assertOldest checks that a request is refused with a cause, and that the error names a sequence and a mark that work.
func (w *world) assertOldest(s *stream.Source, req *pb.FollowRequest, cause string, sequence uint64) {
	w.Helper()
	_, err := w.tryRead(s, req)
	refusal, ok := errors.AsType[*stream.Error](err)
	if !ok || refusal.Reason != wire.ReasonMarkReleased || !strings.Contains(refusal.Message, cause) ||
		refusal.Metadata[wire.MetaOldestSequence] != fmt.Sprint(sequence) {
		w.Fatalf("%v: got %v, want MARK_RELEASED with %q and sequence %d", req, err, cause, sequence)
	}
	oldest := &pb.StreamMark{}
	w.check(protojson.Unmarshal([]byte(refusal.Metadata[wire.MetaOldestMark]), oldest))
	for _, again := range []*pb.FollowRequest{{After: oldest}, {FromSequence: sequence}} {
		again.WithReceipts = req.GetWithReceipts()
		items, err := w.tryRead(s, again)
		w.check(err)
		w.assertFrom(items, sequence, req.GetWithReceipts())
	}
}

func (w *world) firstOf(n uint64) uint64 { return w.sealed[n].Header.FirstSequence }

func (w *world) remove(batches ...uint64) {
	w.Helper()
	for _, n := range batches {
		w.check(w.archive.RemoveBatches(w.Context(), da.ObjectName(w.sealed[n].Hash)))
	}
}

// markPruned leaves the mark that recovery.PrunePayloads would.
func (w *world) markPruned(n uint64, headerHash [32]byte) {
	w.Helper()
	w.check(w.archive.Put(w.Context(), fmt.Sprintf("pruned/%020d-%x", n, headerHash), []byte{1}))
}

// finalizedOnL1 answers as the contract would.
func (w *world) finalizedOnL1(_ context.Context, n uint64) ([32]byte, bool) {
	return w.sealed[n].Hash, n <= w.machine.Status().Heads.Finalized
}

func TestSnapshotComesInOrder(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 1100)
	w.grow(1, 200)
	var pages []*pb.Records
	var orders []*pb.Order
	for _, item := range w.catchUp(&mirror{}) {
		if page := item.GetRecords(); page != nil {
			if page.GetFirst() != (len(pages) == 0) || page.GetMore() != (item.GetMark() == nil) {
				t.Errorf("page %d: first %t, more %t, mark %v",
					len(pages), page.GetFirst(), page.GetMore(), item.GetMark())
			}
			pages = append(pages, page)
			for _, o := range page.GetOrders() {
				orders = append(orders, o.GetOrder())
			}
		}
	}
	byPriority := func(a, b *pb.Order) int {
		price := cmp.Compare(a.GetPrice(), b.GetPrice())
		if a.GetSide() == pb.Side_SIDE_BID {
			price = -price
		}
		return cmp.Or(cmp.Compare(a.GetMarket(), b.GetMarket()), cmp.Compare(a.GetSide(), b.GetSide()), price,
			cmp.Compare(a.GetId(), b.GetId()))
	}
	if len(pages) != 3 || len(orders) < 10 || !slices.IsSortedFunc(orders, byPriority) {
		t.Errorf("%d pages, with these orders: %v", len(pages), orders)
	}
	if got, want := pages[2].GetSealed(), w.sealed[2]; [32]byte(got.GetHeaderHash()) != want.Hash ||
		[32]byte(got.GetRoot()) != want.Header.PostRoot || got.GetTimeMs() != want.Header.SealTimeMs {
		t.Errorf("the snapshot is of %v, want %+v", got, want.Header)
	}
}

// Between the capture and the pin, a rollback gives the newest batch's number to another state.
func TestSnapshotIsOfTheBatchThatItNames(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.trade(20)
	w.seal()
	source := w.source()
	source.Pace = unpaced{between: sync.OnceFunc(func() {
		w.check(w.rollBack(1))
		w.trade(20)
		w.seal()
	})}
	items, err := w.tryRead(source, &pb.FollowRequest{})
	w.check(err)
	if got := items[0].GetRecords().GetSealed(); [32]byte(got.GetHeaderHash()) != w.sealed[2].Hash {
		t.Errorf("the snapshot names %v, which was rolled back", got)
	}
}

// A reader that is blocked in a send cannot keep the tree from freeing its version.
func TestSnapshotOfAnOlderBatch(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 2100) // more accounts than a page holds
	w.grow(1, 30)
	w.checkpoint()
	w.grow(6, 30)
	// From the empty state, a checkpoint, and a kept version.
	for _, n := range []uint64{1, 4, w.machine.Position().Batch} {
		items := w.read(&pb.FollowRequest{SnapshotBatch: n, WithReceipts: n == 4})
		m := &mirror{}
		for _, item := range items {
			w.check(m.take(item))
		}
		w.assertMirrored(m)
		w.assertFrom(items, w.sealed[n].Header.LastSequence+1, n == 4)
		if got := m.pages[len(m.pages)-1].GetSealed(); [32]byte(got.GetHeaderHash()) != w.sealed[n].Hash {
			t.Errorf("the snapshot is of %v, want batch %d", got, n)
		}
	}
	_, err := w.tryRead(w.source(), &pb.FollowRequest{SnapshotBatch: 99})
	if refusal, ok := errors.AsType[*stream.Error](err); !ok || refusal.Reason != wire.ReasonNotSealed {
		t.Errorf("a batch that is not sealed: %v", err)
	}
}

func TestStalledSnapshotReleasesItsVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, testGenesis(), 1, 600)
		versionsAfter := func(stall time.Duration) int {
			time.Sleep(stall)
			w.grow(8, 5)
			return w.machine.Stats().Tree.Versions
		}
		err := follow(t.Context(), w.source(), &pb.FollowRequest{}, func(*pb.FollowResponse) error {
			pinned, released := versionsAfter(stream.MaxPin-time.Second), versionsAfter(2*time.Second)
			if released != pinned-1 {
				t.Errorf("the tree has %d versions before the limit, and %d after it", pinned, released)
			}
			return nil
		})
		if ended, ok := errors.AsType[*stream.Error](err); !ok || ended.Reason != wire.ReasonTooSlow {
			t.Errorf("got %v, want TOO_SLOW", err)
		}
	})
}

// The history is longer than two segments of the archive's chain.
func TestBeginsAnywhereInTheArchive(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(520, 3)
	w.trade(3)
	firstItem := func(s *stream.Source, req *pb.FollowRequest) (first *pb.FollowResponse) {
		err := follow(t.Context(), s, req, func(m *pb.FollowResponse) error { first = m; return errEnd })
		if !errors.Is(err, errEnd) {
			t.Fatalf("%v: %v", req, err)
		}
		return first
	}
	withL1 := w.source()
	withL1.Finalized = w.finalizedOnL1
	for _, s := range []*stream.Source{w.source(), withL1} {
		for _, n := range []uint64{1, 2, 255, 256, 257, 512, 513, 520, 521} {
			h := w.sealed[n].Header
			for _, c := range []struct {
				req  *pb.FollowRequest
				want uint64
			}{
				{&pb.FollowRequest{FromSequence: h.FirstSequence}, h.FirstSequence},
				{&pb.FollowRequest{FromSequence: h.LastSequence}, h.LastSequence},
				{&pb.FollowRequest{FromTimeMs: h.FirstTimeMs - 1}, h.FirstSequence},
				{&pb.FollowRequest{FromTimeMs: h.SealTimeMs}, h.FirstSequence},
				{&pb.FollowRequest{FromTimeMs: h.SealTimeMs + 1}, h.LastSequence + 1},
			} {
				got := firstItem(s, c.req).GetTransitions().GetAccepted()
				if len(got) == 0 || got[0].GetSequence() != c.want {
					t.Fatalf("batch %d, %v: begins with %v, want sequence %d", n, c.req, got, c.want)
				}
			}
		}
		items, err := w.tryRead(s, &pb.FollowRequest{FromSequence: w.firstOf(2), WithReceipts: true})
		w.check(err)
		w.assertFrom(items, w.firstOf(2), true)
	}

	// With a waypoint from L1, an old batch is found without the headers of the later segments.
	w.remove(400)
	withL1 = w.source()
	withL1.Finalized = w.finalizedOnL1
	got := firstItem(withL1, &pb.FollowRequest{FromSequence: w.firstOf(100)})
	if got.GetTransitions().GetBatch() != 100 {
		t.Errorf("begins with %v, want batch 100", got)
	}
}

func TestMissingPayloadsNameTheOldestMark(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(4, 10)
	old := w.read(&pb.FollowRequest{FromSequence: 1})[0].GetMark()
	w.checkpoint() // of batch 5
	w.grow(3, 10)
	w.checkpoint() // of batch 8
	w.grow(5, 10)
	w.remove(1, 2, 3)
	for _, req := range []*pb.FollowRequest{{After: old}, {FromSequence: w.firstOf(4) - 1}, {FromTimeMs: 1}} {
		w.assertOldest(w.source(), req, "pruned or lost", w.firstOf(4))
	}
	w.assertOldest(w.source(), &pb.FollowRequest{FromSequence: w.firstOf(4), WithReceipts: true},
		"no checkpoint", w.firstOf(6))

	// Pruning leaves batches with withdrawals, and its mark says where the gaps end.
	w.remove(6)
	w.markPruned(6, w.sealed[6].Hash)
	w.markPruned(9, w.sealed[1].Hash) // of another history
	w.assertOldest(w.source(), &pb.FollowRequest{After: old}, "pruned or lost", w.firstOf(7))
	w.assertOldest(w.source(), &pb.FollowRequest{After: old, WithReceipts: true}, "pruned or lost", w.firstOf(9))

	alone := w.source()
	alone.Archive = nil
	w.assertOldest(alone, &pb.FollowRequest{After: old}, "no archive", w.firstOf(12))
}

func TestPruneMarkEndsTheGaps(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(300, 1)
	source := w.source()
	source.Finalized = w.finalizedOnL1
	w.remove(10, 280)
	w.markPruned(280, w.sealed[280].Hash)
	w.assertOldest(source, &pb.FollowRequest{FromSequence: 1}, "batch 10 ", w.firstOf(281))
}

// An archive that cannot be read may work again, or at another replica. That is no reason to give a mark up.
func TestUnreadableArchiveIsNotAGap(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(5, 3)
	w.check(w.archive.Close())
	_, err := w.tryRead(w.source(), &pb.FollowRequest{FromSequence: 1})
	if ended, ok := errors.AsType[*stream.Error](err); !ok || ended.Reason != wire.ReasonStale {
		t.Errorf("got %v, want STALE", err)
	}
}

func TestReceiptsBeginAtTheNearestIntactCheckpoint(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(2, 30)
	w.checkpoint() // of batch 3
	w.grow(1, 30)
	damaged := w.checkpoint().Chunks[0].SHA256 // of batch 4
	w.check(w.archive.Put(t.Context(), fmt.Sprintf("chunks/%x/%x", damaged[:1], damaged[:]), []byte("damaged")))
	w.trade(30)
	w.seal()
	w.checkpoint() // of a batch 5 that does not stay
	w.check(w.rollBack(4))
	w.grow(8, 30)
	w.remove(1, 2, 3)
	from := w.firstOf(6) + 2
	w.assertFrom(w.read(&pb.FollowRequest{FromSequence: from, WithReceipts: true}), from, true)
}

func TestNetDiffsReachBackToTheRetainedBatches(t *testing.T) {
	genesis := testGenesis()
	genesis.PayloadKind = uint8(batch.PayloadDiff)
	w := newWorld(t, genesis, 1, 5)
	var m mirror
	for range 6 {
		w.catchUp(&m)
		w.grow(1, 20)
	}
	w.assertOldest(w.source(), &pb.FollowRequest{FromSequence: 1}, "net diffs", w.firstOf(6))
	w.assertOldest(w.source(), &pb.FollowRequest{FromSequence: 1, WithReceipts: true}, "net diffs", w.firstOf(6))
}

const book = `holdfast book 1
asset,1,0,0x0000000000000000000000000000000000000001,1000
asset,2,0,0x0000000000000000000000000000000000000002,10
market,1,2,1,1,1,0,0,open
account,7,0x0000000000000000000000000000000000000007
balance,7,1,1000
balance,7,2,10
order,1,7,ask,20,10,1
end,7
`

func TestHistoryThatBeganWithABook(t *testing.T) {
	w := emptyWorld(t, 1, 5)
	imported, _, err := fsm.ImportBook(fsm.Config{}, strings.NewReader(book))
	w.check(err)
	var begun snapshotSink
	w.check(imported.WriteGenesis(&begun, testGenesis()))
	w.restart(&begun)
	first := w.applied() + 1
	var m mirror
	w.catchUp(&m)
	checkpoint := w.checkpoint()
	for n := uint64(1); n <= 6; n++ {
		w.submit(command.Transition{Kind: command.Place, Market: 1, Account: 7, Side: command.Bid, Price: 20, Size: 1})
		w.seal()
		w.finalize(n)
	}
	w.catchUp(&m)
	w.assertFrom(w.read(&pb.FollowRequest{FromTimeMs: 1, WithReceipts: true}), first, true)
	w.assertOldest(w.source(), &pb.FollowRequest{FromSequence: 1}, "imported book", first)

	// Without the book's checkpoint the empty state must not stand in for it.
	w.check(w.archive.Remove(t.Context(), "checkpoints/"+checkpoint.Name()+".json"))
	oldest := w.machine.Status().Versions[0]
	w.assertOldest(w.source(), &pb.FollowRequest{FromTimeMs: 1, WithReceipts: true},
		"no checkpoint", w.firstOf(oldest+1))
}

func TestOnlyTheDeepestMissedRollbackIsSent(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	var behind, ahead mirror
	w.catchUp(&ahead)
	extend := func(batches int) {
		for range batches {
			w.trade(10)
			w.seal()
		}
	}
	extend(1)
	w.catchUp(&behind)
	extend(3)
	w.catchUp(&ahead)
	for _, to := range []uint64{4, 2, 3} {
		w.check(w.rollBack(to))
		extend(3)
	}
	if got := w.catchUp(&ahead)[0]; got.GetRolledBack().GetToBatch() != 2 || got.GetMark().GetRollbacks() != 3 {
		t.Errorf("the reader at batch 5 first got %v", got)
	}
	if got := w.catchUp(&behind)[0]; got.GetTransitions() == nil || got.GetMark().GetRollbacks() != 3 {
		t.Errorf("the reader at batch 2 has nothing void, and first got %v", got)
	}
}

func TestAdoptedBatchesFollowTheRollback(t *testing.T) {
	w, other := newWorld(t, testGenesis(), 1, 5), newWorld(t, testGenesis(), 1, 5)
	var m mirror
	w.catchUp(&m)
	w.trade(10)
	w.catchUp(&m)
	other.trade(40)
	other.seal()
	w.check(w.rollBack(1))
	b := other.sealed[2]
	w.must(command.TypeAdopt, command.Adopt{
		Header: [command.HeaderBytes]byte(b.Header.Append(nil)), Total: uint32(len(b.Payload)), Piece: b.Payload,
		Reason: "a test", TimeMs: other.now(),
	}.Append(nil))
	items := w.catchUp(&m)
	if items[0].GetRolledBack() == nil || [32]byte(m.mark.GetHeaderHash()) != b.Hash {
		t.Errorf("got %v", items)
	}
	other.assertMirrored(&m)
}

// recovered returns the cluster that a recovery from the first n batches begins. It shares the archive.
func (w *world) recovered(n uint64) *world {
	w.Helper()
	replayed := fsm.NewReplayer(fsm.Config{})
	next := emptyWorld(w, 2, 5)
	for k := uint64(1); k <= n; k++ {
		b, err := replayed.Add(w.sealed[k].Header, w.sealed[k].Payload)
		w.check(err)
		next.sealed[k] = b
	}
	genesis := testGenesis()
	genesis.Lineage = [16]byte{2}
	var state snapshotSink
	w.check(replayed.WriteSnapshot(&state, fsm.Handover{Genesis: genesis, Index: 1, Standing: fsm.Standing{
		Lineage: genesis.Lineage, Committed: n, HeaderHash: w.sealed[n].Hash, Proven: n, Finalized: n,
		FirstSession: 100,
	}}))
	next.restart(io.NopCloser(&state))
	next.archive, next.flow, next.timeMs = w.archive, w.flow, w.timeMs
	return next
}

func TestMarksOfAnOlderLineage(t *testing.T) {
	old := newWorld(t, testGenesis(), 1, 5)
	readers := map[string]*mirror{}
	stop := func(names ...string) {
		for _, name := range names {
			readers[name] = &mirror{}
			old.check(readers[name].rebuild()) // the empty state
			for _, item := range old.read(&pb.FollowRequest{FromSequence: 1}) {
				old.check(readers[name].take(item))
			}
		}
	}
	old.grow(1, 10)
	stop("at batch 2")
	old.trade(10)
	old.seal()
	stop("in a batch 3 that was rolled back")
	old.check(old.rollBack(2))
	old.grow(2, 10)
	old.trade(10)
	stop("in batch 5", "without a hash")
	old.grow(2, 10)
	stop("at batch 6", "at batch 6, which is not archived")
	readers["without a hash"].mark.HeaderHash = nil

	w := old.recovered(4)
	w.grow(6, 10)
	for _, c := range []struct {
		reader, first string
		batch         uint64
	}{
		{"at batch 2", "transitions", 2},
		{"in a batch 3 that was rolled back", "rolled_back", 2},
		{"in batch 5", "rolled_back", 4},
		{"at batch 6", "rolled_back", 4},
		{"without a hash", "records", 10},
		{"at batch 6, which is not archived", "records", 10},
	} {
		if strings.HasSuffix(c.reader, "not archived") {
			old.remove(6)
		}
		first := w.catchUp(readers[c.reader])[0].ProtoReflect()
		kind := first.WhichOneof(first.Descriptor().Oneofs().ByName("item")).Name()
		if at := first.Interface().(*pb.FollowResponse).GetMark(); string(kind) != c.first || at.GetBatch() != c.batch {
			t.Errorf("a reader %s first got %s at %v, want %s at batch %d", c.reader, kind, at, c.first, c.batch)
		}
	}

	// A replica of the lost cluster that returns must not take the readers back.
	old.failEachRead(&pb.FollowRequest{After: readers["at batch 6"].mark})
	_, err := old.tryRead(old.source(), &pb.FollowRequest{After: readers["at batch 6"].mark})
	if ended, ok := errors.AsType[*stream.Error](err); !ok || ended.Reason != wire.ReasonLineageChanged {
		t.Errorf("got %v, want LINEAGE_CHANGED", err)
	}
}

// Lead answers with the newest sequence, even while an earlier batch waits for its seal.
func TestMarkBehindACutBatch(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.trade(10)
	w.cut()
	w.trade(10)
	lineage := w.machine.Position().Lineage
	mark := &pb.StreamMark{Lineage: lineage[:], Sequence: w.applied(), Batch: 1}
	req := &pb.FollowRequest{After: mark, WithReceipts: true}
	if items := w.read(req); len(items) != 3 { // Creditable, Policy and CaughtUp
		t.Errorf("at the end of the stream: %v", items)
	}
	w.seal()
	w.trade(10)
	w.assertFrom(w.read(req), req.GetAfter().GetSequence()+1, true)
}

func TestCreditableFollowsTheInbox(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, testGenesis(), 1, 5)
		steps := []func(){
			func() { w.deposit(command.Address{9}, 5); w.deposit(command.Address{9}, 6) },
			w.credit,
			func() { w.check(w.rollBack(1)) },
		}
		var got []string
		began := time.Now()
		err := follow(t.Context(), w.source(), &pb.FollowRequest{}, func(m *pb.FollowResponse) error {
			if m.GetCreditable() == nil {
				return nil
			}
			list := ""
			for _, d := range m.GetCreditable().GetDeposits() {
				list += fmt.Sprintf("(%d: %d to %d)", d.GetInbox(), d.GetAmount(), d.GetAccount())
			}
			if got = append(got, list); len(got) > len(steps) {
				return errEnd
			}
			steps[len(got)-1]()
			return nil
		})
		both := "(0: 5 to 0)(1: 6 to 0)"
		want := []string{"", both, "(1: 6 to 4294967296)", both}
		if !errors.Is(err, errEnd) || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
		if waited := time.Since(began); waited != 0 {
			t.Errorf("a change waited %v for a heartbeat", waited)
		}
	})
}

func TestIdleStreamHasAHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, testGenesis(), 1, 5)
		ctx, cancel := context.WithTimeout(t.Context(), 3*stream.Heartbeat+time.Millisecond)
		defer cancel()
		beats := 0
		err := follow(ctx, w.source(), &pb.FollowRequest{}, func(m *pb.FollowResponse) error {
			if m.GetCaughtUp() != nil {
				beats++
			}
			return nil
		})
		if beats != 4 || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%d times CaughtUp, then %v", beats, err)
		}
	})
}

func TestBadRequestsNameTheirField(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(1, 10)
	end := w.read(&pb.FollowRequest{})[0].GetMark()
	after := func(change func(*pb.StreamMark)) *pb.FollowRequest {
		m := proto.CloneOf(end)
		change(m)
		return &pb.FollowRequest{After: m}
	}
	for field, requests := range map[string][]*pb.FollowRequest{
		"after": {
			{After: end, FromSequence: 1},
			{After: end, FromTimeMs: 1},
			after(func(m *pb.StreamMark) { m.Rollbacks++ }),
			after(func(m *pb.StreamMark) { m.Sequence++ }),
			after(func(m *pb.StreamMark) { m.Sequence-- }),
			after(func(m *pb.StreamMark) { m.Batch++ }),
			after(func(m *pb.StreamMark) { m.HeaderHash[0]++ }),
		},
		"after.lineage":     {{After: &pb.StreamMark{}}},
		"after.header_hash": {after(func(m *pb.StreamMark) { m.HeaderHash = m.HeaderHash[1:] })},
		"from_sequence":     {{FromSequence: 1, FromTimeMs: 1}, {FromSequence: w.applied() + 2}},
		"from_time_ms":      {{FromTimeMs: -1}},
		"snapshot_batch":    {{SnapshotBatch: 1, After: end}},
	} {
		for _, req := range requests {
			items, err := w.tryRead(w.source(), req)
			if bad, ok := errors.AsType[*wire.FieldError](err); !ok || bad.Field != field || len(items) > 0 {
				t.Errorf("%v: %d items and %v, want an error about %s", req, len(items), err, field)
			}
		}
	}
}

// A standby learns at once that the lease has changed. Renewals are no news.
func TestCaughtUpReportsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		genesis := testGenesis()
		genesis.MinVersion = fsm.Cores
		w := newWorld(t, genesis, 1, 5)
		lead := func() {
			terms := command.LeaseTerms{Holder: "core", DurationMs: 2000, GraceMs: 2000}
			w.must(command.TypeLead, command.Lead{Nonce: [16]byte{9, 9}, Terms: terms, TimeMs: w.now()}.Append(nil))
		}
		steps := []func(){lead, lead, func() { w.check(w.rollBack(1)) }} // the second Lead only renews
		var got []string
		began := time.Now()
		err := follow(t.Context(), w.source(), &pb.FollowRequest{}, func(m *pb.FollowResponse) error {
			lease := m.GetCaughtUp().GetLease()
			if lease == nil {
				return nil
			}
			got = append(got, fmt.Sprintf("%v: %d %s", time.Since(began), lease.GetEpoch(), lease.GetEndCause()))
			if len(got) > len(steps) {
				return errEnd
			}
			steps[len(got)-1]()
			return nil
		})
		want := []string{"0s: 0 ", "0s: 1 ", "1s: 1 ", "1s: 1 rollback"}
		if !errors.Is(err, errEnd) || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	})
}
