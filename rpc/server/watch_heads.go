package server

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// headHistory is how many changes are kept for watchers that resume. That is hours of batches, with one each second.
const headHistory = 1 << 15

// headChange is the change that one command made to the heads.
type headChange struct {
	heads     cursor.Heads
	position  fsm.Position
	move      pb.HeadsMove
	rollbacks uint64 // in this history, with this one
}

func (c headChange) at() mark { return mark{index: c.position.Index} }

// headLog keeps the newest changes of the heads, one for each command that moved them.
type headLog struct {
	history[headChange]

	now headChange // the newest change, or the state at the start; mu guards it
}

func newHeadLog(capacity int) *headLog {
	return &headLog{history: newHistory[headChange](capacity)}
}

// run follows the machine until ctx ends. After an interruption the history begins again.
func (l *headLog) run(ctx context.Context, m Machine) error {
	var rolledBack uint64 // index of a rollback, whose HeadsMoved event follows
	return follow(ctx, m, func() { l.reset(m) }, func(ev fsm.Event) {
		switch e := ev.(type) {
		case fsm.RolledBack:
			rolledBack = e.Index
		case fsm.HeadsMoved:
			l.add(e, rolledBack == e.Index)
		case fsm.Restored:
			l.reset(m)
		}
	})
}

// reset makes the history begin at the present state.
func (l *headLog) reset(m Machine) {
	now := headChange{move: pb.HeadsMove_HEADS_MOVE_CURRENT}
	_ = m.Read(func(r *fsm.Reader) error { // all from one state; a later rollback has an event of its own
		now.heads, now.position, now.rollbacks = r.Status().Heads, r.Position(), uint64(len(r.Cursor().Rollbacks()))
		return nil
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now = now
	l.begin(now.position.Index)
}

func (l *headLog) add(e fsm.HeadsMoved, rolledBack bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.startsAfter(e.Index) {
		return
	}
	c := headChange{heads: e.Heads, position: e.Position, move: pb.HeadsMove_HEADS_MOVE_ADVANCED, rollbacks: l.now.rollbacks}
	switch {
	case rolledBack:
		c.move = pb.HeadsMove_HEADS_MOVE_ROLLED_BACK
		c.rollbacks++
	case movedBack(e.Heads, l.now.heads):
		c.move = pb.HeadsMove_HEADS_MOVE_REORGANIZED
	}
	l.now = c
	l.entries = append(l.entries, c)
	l.trimAndWake()
}

// movedBack reports whether a head is lower than before.
func movedBack(now, before cursor.Heads) bool {
	return now.Sealed < before.Sealed || now.Executed < before.Executed || now.Published < before.Published ||
		now.Committed < before.Committed || now.Proven < before.Proven || now.Finalized < before.Finalized ||
		now.Attested < before.Attested
}

// start returns the place where a watcher begins: after its mark if the later changes are kept, or else with the
// present heads. gap reports whether changes after the mark are missing.
func (l *headLog) start(after *uint64) (next uint64, first *headChange, gap bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if after != nil && !endOf(*after).before(l.floor) {
		return l.after(endOf(*after)), nil, false
	}
	now := l.now
	now.move = pb.HeadsMove_HEADS_MOVE_CURRENT
	return l.base + uint64(len(l.entries)), &now, after != nil
}

// changed returns a channel that is closed at the next change of the heads.
func (l *headLog) changed() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wake
}

func (q *sequencerService) WatchHeads(
	req *pb.WatchHeadsRequest, stream grpc.ServerStreamingServer[pb.WatchHeadsResponse],
) error {
	after, err := q.indexMark(req.GetAfter() != nil, req.GetAfter().GetLineage(), req.GetAfter().GetIndex())
	if err != nil {
		return err
	}
	next, first, gap := q.heads.start(after)
	if err := stream.SendHeader(nil); err != nil { // tells the caller that the watch has begun
		return err
	}
	if first != nil {
		m := first.proto(q.cfg.Machine.Position().Lineage)
		m.Gap = gap
		if err := stream.Send(m); err != nil {
			return err
		}
	}
	var from mark
	if after != nil {
		from = endOf(*after)
	}
	return q.heads.watch(stream.Context(), q.contact.cutOff(), next, from, func(c *headChange) error {
		return stream.Send(c.proto(q.cfg.Machine.Position().Lineage))
	})
}

// proto encodes the change. It adds the lineage, because the history may have begun before the lineage was set.
func (c *headChange) proto(lineage [16]byte) *pb.WatchHeadsResponse {
	p := positionProto(c.position)
	p.Lineage = lineage[:]
	return &pb.WatchHeadsResponse{
		Heads: headsProto(c.heads), Position: p, Mark: &pb.HeadsMark{Lineage: p.GetLineage(), Index: p.GetIndex()},
		Move: c.move, Rollbacks: c.rollbacks,
	}
}
