package server

import (
	"context"
	"sync"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// markedFill is a fill or a rollback.
type markedFill struct {
	mark
	event    *fillEvent // nil for a rollback
	rollback *pb.Rollback
}

// fillEvent has the fills of one event. They are encoded when the first watcher needs one.
type fillEvent struct {
	fsm.Fills
	encoding  sync.Once
	responses []wire.Raw // a WatchFillsResponse for each fill, the same for every watcher
}

// concerns reports whether an account traded in the fill.
func (f *markedFill) concerns(account uint64) bool {
	fill := &f.event.Fills.Fills[f.offset-f.event.Offset]
	return fill.MakerAccount == account || fill.TakerAccount == account
}

func (f *markedFill) response() *wire.Raw {
	e := f.event
	e.encoding.Do(func() {
		const size = 144 // approximately
		e.responses = make([]wire.Raw, len(e.Fills.Fills))
		for i := range e.responses {
			m := mark{e.Index, e.Offset + uint32(i)}
			e.responses[i] = appendWatched(make([]byte, 0, size), e.Lineage, m, &e.Fills.Fills[i], e.InBatch, e.TimeMs)
		}
	})
	return &e.responses[f.offset-e.Offset]
}

func (m mark) proto(lineage [16]byte) *pb.FillMark {
	return &pb.FillMark{Lineage: lineage[:], Index: m.index, Offset: m.offset}
}

// fillLog keeps the newest fills for watchers, with the rollbacks between them. Voided fills stay, so that
// a resumed stream equals a live one.
type fillLog struct{ history[markedFill] }

func newFillLog(capacity int) *fillLog { return &fillLog{newHistory[markedFill](capacity)} }

// run follows the machine until ctx ends. After an interruption the history
// begins again, at the state of that moment.
func (l *fillLog) run(ctx context.Context, m Machine) error {
	return follow(ctx, m, func() { l.reset(m.Position().Index) }, l.handle)
}

// handle handles one event. There are no events for the fills before a restored
// snapshot, so the history begins after it.
func (l *fillLog) handle(ev fsm.Event) {
	switch e := ev.(type) {
	case fsm.Fills:
		l.add(e)
	case fsm.RolledBack:
		l.addRollback(&e)
	case fsm.Restored:
		l.reset(e.Index)
	}
}

// reset makes the history begin after an index.
func (l *fillLog) reset(index uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.begin(index)
}

func (l *fillLog) add(f fsm.Fills) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.floor.before(mark{f.Index, f.Offset}) { // the floor may be within an earlier event of the same command
		return
	}
	event := &fillEvent{Fills: f}
	for i := range f.Fills {
		l.entries = append(l.entries, markedFill{mark: mark{f.Index, f.Offset + uint32(i)}, event: event})
	}
	l.trimAndWake()
}

func (l *fillLog) addRollback(e *fsm.RolledBack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.startsAfter(e.Index) {
		return
	}
	l.entries = append(l.entries, markedFill{index: e.Index, rollback: rollbackProto(&e.Record)})
	l.trimAndWake()
}

// start returns the place where a watcher begins: after its mark, or without a
// mark after the newest applied command.
func (l *fillLog) start(after *mark, applied uint64) (next uint64, from mark, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case after == nil:
		if from = endOf(applied); from.before(l.floor) {
			from = l.floor
		}
	case after.before(l.floor):
		return 0, from, fail(wire.ReasonMarkReleased, "fills after mark (%d, %d) are no longer held here; the oldest held are after (%d, %d)",
			after.index, after.offset, l.floor.index, l.floor.offset)
	default:
		from = *after
	}
	return l.after(from), from, nil
}

func (q *sequencerService) WatchFills(
	req *pb.WatchFillsRequest, stream grpc.ServerStreamingServer[pb.WatchFillsResponse],
) error {
	after, err := q.resumeMark(req.GetAfter())
	if err != nil {
		return err
	}
	if after == nil && q.contact.isCutOff() {
		return errCutOff // the present state is at other replicas
	}
	next, from, err := q.fills.start(after, q.cfg.Machine.Position().Index)
	if err != nil {
		return err
	}
	lineage := q.cfg.Machine.Position().Lineage
	if err := stream.Send(&pb.WatchFillsResponse{Mark: from.proto(lineage)}); err != nil { // tells the caller that the watch has begun
		return err
	}
	skipped := 0 // fills of other accounts since the last message
	return q.fills.watch(stream.Context(), q.contact.cutOff(), next, from, func(f *markedFill) error {
		if f.rollback == nil {
			if a := req.GetAccount(); a == 0 || f.concerns(a) {
				skipped = 0
				return stream.SendMsg(f.response())
			}
			if skipped++; skipped < q.fills.capacity/16 {
				return nil
			}
		}
		skipped = 0 // a rollback, or else only a mark that is new enough to resume from
		return stream.Send(&pb.WatchFillsResponse{Mark: f.proto(lineage), Rollback: f.rollback})
	})
}

func (q *sequencerService) resumeMark(m *pb.FillMark) (*mark, error) {
	if m == nil {
		return nil, nil //nolint:nilnil // no mark is a choice, not a fault
	}
	return &mark{index: m.GetIndex(), offset: m.GetOffset()}, q.sameLineage(m.GetLineage())
}
