package stream_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"gocloud.dev/blob"
	"gocloud.dev/blob/memblob"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// world drives a real state machine as Raft and the leader's duties would, next to a real archive.
type world struct {
	testing.TB
	machine *fsm.Machine
	bucket  *blob.Bucket // of the archive
	archive *da.Archive
	flow    *workload.Market
	log     []*raft.Log

	index, session, submitted uint64
	timeMs                    int64
	block                     cursor.BlockRef // the newest of L1, which is finalized
	queue                     []cursor.Deposit

	sealed   map[uint64]*fsm.SealedBatch // by number, as they were sealed last
	receipts map[uint64]session.Receipt  // by accepted sequence, as the submitter got them last
}

func testGenesis() command.Genesis {
	limits := command.DefaultLimits()
	limits.RecentVersions, limits.SessionInFlight = 2, 1<<16
	return command.Genesis{
		Lineage: [16]byte{1}, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions), Limits: limits,
	}
}

func emptyWorld(tb testing.TB, seed uint64, accounts int) *world {
	tb.Helper()
	flow, err := workload.Generator(seed, workload.Options{Accounts: accounts, Markets: 2, Live: 40})
	bucket := memblob.OpenBucket(nil)
	w := &world{
		TB: tb, machine: fsm.New(fsm.Config{}), bucket: bucket, archive: da.NewArchive(bucket, da.ArchiveOptions{}),
		flow: flow, timeMs: 1000, sealed: map[uint64]*fsm.SealedBatch{}, receipts: map[uint64]session.Receipt{},
	}
	w.check(err)
	return w
}

// newWorld returns a world whose first batches have the markets and accounts.
func newWorld(tb testing.TB, genesis command.Genesis, seed uint64, accounts int) *world {
	tb.Helper()
	w := emptyWorld(tb, seed, accounts)
	w.begin(genesis)
	return w
}

func (w *world) begin(genesis command.Genesis) {
	w.Helper()
	w.must(command.TypeGenesis, genesis.Append(nil))
	for chunk := range slices.Chunk(w.flow.Setup(), 20_000) {
		w.submit(chunk...)
		w.seal()
	}
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) now() int64 {
	w.timeMs += 10
	return w.timeMs
}

func (w *world) apply(kind command.Type, body []byte) *fsm.Result {
	w.index++
	entry := &raft.Log{Index: w.index, Type: raft.LogCommand, Data: command.EncodeFrame(nil, kind, body)}
	w.log = append(w.log, entry)
	return w.machine.Apply(entry).(*fsm.Result)
}

func (w *world) must(kind command.Type, body []byte) *fsm.Result {
	w.Helper()
	r := w.apply(kind, body)
	w.check(r.Err)
	return r
}

func (w *world) submit(ts ...command.Transition) {
	w.Helper()
	if w.session == 0 {
		open := command.SessionOpen{Owner: "test", TimeMs: w.now()}
		binary.BigEndian.PutUint64(open.Nonce[:], w.index+1)
		w.session, w.submitted = w.must(command.TypeSessionOpen, open.Append(nil)).Session, 0
	}
	entry := command.Entry{TimeMs: w.now(), Acks: []command.Ack{{Session: w.session, Low: w.submitted}}}
	for _, t := range ts {
		w.submitted++
		s := command.Submission{Session: w.session, Sequence: w.submitted, Transition: t}
		entry.Submissions = append(entry.Submissions, s)
	}
	for _, r := range w.must(command.TypeEntry, batch.EncodeEntry(nil, &entry)).Receipts {
		if r.Status != session.Executed {
			w.Fatalf("submission %d: %s", r.Sequence, r.Status)
		}
		w.receipts[r.Receipt.Sequence] = r
	}
}

// trade submits n transitions of the flow, and more until one is accepted.
func (w *world) trade(n int) {
	w.Helper()
	for before := w.applied(); w.applied() == before; n = 1 {
		ts := make([]command.Transition, n)
		for i := range ts {
			for w.flow.Next(&ts[i]) && ts[i].Kind == command.CancelAll { // its receipt is not that of one sequence
			}
		}
		w.submit(ts...)
	}
}

func (w *world) applied() uint64 { return w.machine.Status().Heads.Applied }

func (w *world) cut() {
	w.Helper()
	n := w.machine.Position().Batch + 1
	w.must(command.TypeCut, command.Cut{Number: n, TimeMs: w.now(), ProgramVersion: 1}.Append(nil))
}

// seal seals the next batch, and archives it.
func (w *world) seal() {
	w.Helper()
	n := w.machine.Position().Batch + 1
	w.must(command.TypeSeal, command.Seal{Number: n, TimeMs: w.now(), ProgramVersion: 1}.Append(nil))
	b, err := w.machine.Sealed(n)
	w.check(err)
	w.check(archive.KeepAnnex(w.Context(), w.archive, &b.Header, b.Annex))
	_, err = w.archive.Publish(w.Context(), b.Header, b.Content())
	w.check(err)
	w.sealed[n] = b
}

// grow adds batches of some transitions, and finalizes each. The machine then releases all but the newest.
func (w *world) grow(batches, transitions int) {
	w.Helper()
	for range batches {
		w.trade(transitions)
		w.seal()
		w.finalize(w.machine.Position().Batch)
	}
}

func (w *world) record(events ...cursor.Event) {
	w.Helper()
	for _, ev := range events {
		w.must(command.TypeCursor, cursor.Append(nil, ev))
	}
}

// mine adds a block to L1, and finalizes it after the events that fill makes for it.
func (w *world) mine(fill func(cursor.BlockRef) []cursor.Event) {
	w.Helper()
	block := cursor.BlockRef{Number: w.block.Number + 1, Hash: cursor.Hash{1}}
	binary.BigEndian.PutUint64(block.Hash[1:], block.Number)
	w.record(cursor.L1Observed{Latest: block, Safe: w.block, Finalized: w.block, Ring: []cursor.BlockRef{block}})
	w.record(fill(block)...)
	w.record(cursor.L1Observed{Latest: block, Safe: block, Finalized: block})
	w.block = block
}

// finalize takes the batches up to last through all layers.
func (w *world) finalize(last uint64) {
	w.Helper()
	if w.machine.Cursor().Epoch().Counter == 0 {
		w.must(command.TypeEpoch, command.Epoch{TimeMs: w.now()}.Append(nil))
	}
	for n := w.machine.Status().Heads.Finalized + 1; n <= last; n++ {
		b := w.sealed[n]
		w.mine(func(block cursor.BlockRef) []cursor.Event {
			events := []cursor.Event{
				cursor.Executed{Batch: n, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "n1"},
				cursor.Published{Batch: n, Sealed: b.Hash, Ref: da.ArchiveRef(b.Header)},
			}
			for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
				events = append(events,
					cursor.Intent{
						Epoch: 1, Kind: kind, First: n, Last: n, HeaderHashes: []cursor.Hash{b.Hash},
						Nonce: n, TxHash: b.Hash, RawTx: []byte{1},
					},
					cursor.Included{Kind: kind, Nonce: n, TxHash: b.Hash, Block: block},
					cursor.AtDepth{Kind: kind, Nonce: n})
			}
			return events
		})
	}
}

// deposit queues a deposit of asset 1 on L1, and finalizes its block.
func (w *world) deposit(address command.Address, amount uint64) {
	w.Helper()
	w.mine(func(block cursor.BlockRef) []cursor.Event {
		d := cursor.Deposit{Index: uint64(len(w.queue)), Asset: 1, Address: address, Amount: amount, Block: block}
		w.check(w.machine.Read(func(r *fsm.Reader) error {
			asset, _ := r.Asset(1)
			d.Token = asset.Token
			return nil
		}))
		if d.Index > 0 {
			d.Hash = w.queue[d.Index-1].Hash
		}
		d.Hash = state.InboxHash(d.Hash, d.Index, d.Token, d.Address, d.Amount)
		w.queue = append(w.queue, d)
		return []cursor.Event{cursor.Deposited{Deposits: []cursor.Deposit{d}}}
	})
}

// credit credits the next deposit, if there is one.
func (w *world) credit() {
	w.Helper()
	if c := w.machine.Creditable(); c.From < c.To {
		w.must(command.TypeCredit, command.Credit{From: c.From, To: c.From + 1, TimeMs: w.now()}.Append(nil))
		w.receipts[w.applied()] = session.Receipt{Receipt: state.Receipt{Sequence: w.applied()}, TimeMs: w.timeMs}
	}
}

func (w *world) rollBack(to uint64) error {
	w.session = 0
	rollback := command.Rollback{ToBatch: to, Reason: "a test", TimeMs: w.now()}
	err := w.apply(command.TypeRollback, rollback.Append(nil)).Err
	if all := w.machine.Cursor().Rollbacks(); err == nil {
		maps.DeleteFunc(w.receipts, func(n uint64, _ session.Receipt) bool { return n > all[len(all)-1].AppliedTo })
	}
	return err
}

type snapshotSink struct{ bytes.Buffer }

func (*snapshotSink) ID() string    { return "test" }
func (*snapshotSink) Close() error  { return nil }
func (*snapshotSink) Cancel() error { return nil }

func (w *world) snapshot() io.ReadCloser {
	w.Helper()
	captured, err := w.machine.Snapshot()
	w.check(err)
	defer captured.Release()
	sink := &snapshotSink{}
	w.check(captured.Persist(sink))
	return sink
}

func (w *world) checkpoint() *archive.Manifest {
	w.Helper()
	m, _, err := archive.NewCheckpoints(w.archive).Create(w.Context(), archive.Source{Snapshot: w.snapshot()})
	w.check(err)
	return m
}

// restart replaces the machine by one that begins with a snapshot.
func (w *world) restart(snapshot io.ReadCloser) {
	w.Helper()
	w.machine, w.session = fsm.New(fsm.Config{}), 0
	w.check(w.machine.Restore(snapshot))
	w.index = w.machine.AppliedIndex()
}

// unpaced runs all work at once. Before that it calls between, if that is set.
type unpaced struct{ between func() }

func (p unpaced) Live(ctx context.Context, _ time.Duration) error { return p.Bulk(ctx, ctx.Err) }

// Fetch does not call between, because it also runs concurrently with its reader.
func (unpaced) Fetch(_ context.Context, work func() error) error { return work() }

func (p unpaced) Replay(ctx context.Context, work func() error) error { return p.Bulk(ctx, work) }

func (p unpaced) Bulk(_ context.Context, work func() error) error {
	if p.between != nil {
		p.between()
	}
	return work()
}

func (w *world) source() *stream.Source {
	return &stream.Source{
		Machine: w.machine, Pace: unpaced{}, Archive: w.archive, AppendReceipt: appendReceipt,
		LeaseProto: func(l *fsm.Lease) *pb.Lease { return &pb.Lease{Epoch: l.Epoch, EndCause: string(l.Cause)} },
	}
}

// appendReceipt encodes the fields that the tests compare. The server's tests cover its own encoding.
func appendReceipt(dst []byte, r *session.Receipt) []byte {
	m := receiptSummary(&r.Receipt)
	m.Batch, m.TimeMs = r.Batch, r.TimeMs
	dst, _ = proto.MarshalOptions{}.MarshalAppend(dst, m)
	return dst
}

func receiptSummary(r *state.Receipt) *pb.Receipt {
	m := &pb.Receipt{AcceptedSequence: r.Sequence, OrderId: r.Order, Remaining: r.Remaining}
	for _, f := range r.Fills {
		m.Fills = append(m.Fills, &pb.Fill{
			MakerOrderId: f.Maker, Price: f.Price, Size: f.Size, TakerFee: f.TakerFee, TakerClientOrderId: f.TakerClientID,
		})
	}
	return m
}

// follow passes the items of a stream to each, until that fails.
func follow(ctx context.Context, s *stream.Source, req *pb.FollowRequest, each func(*pb.FollowResponse) error) error {
	return s.Follow(ctx, req, func(raw *wire.Raw) error {
		m := &pb.FollowResponse{}
		if err := proto.Unmarshal(*raw, m); err != nil {
			return err
		}
		return each(m)
	})
}
