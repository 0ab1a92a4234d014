package server

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// fillsAt returns an entry with n fills of ascending sizes.
func fillsAt(index uint64, n int) fsm.Fills {
	f := fsm.Fills{Index: index}
	for i := range n {
		f.Fills = append(f.Fills, state.Fill{Size: index*100 + uint64(i)})
	}
	return f
}

func sizes(t *testing.T, l *fillLog, after *mark) []uint64 {
	t.Helper()
	next, _, err := l.start(after, 0)
	if err != nil {
		t.Fatal(err)
	}
	fills, _, err := l.read(next, make([]markedFill, 0, 100))
	if err != nil {
		t.Fatal(err)
	}
	var out []uint64
	for _, f := range fills {
		m := &pb.WatchFillsResponse{}
		if err := proto.Unmarshal(*f.response(), m); err != nil {
			t.Fatal(err)
		}
		out = append(out, m.GetFill().GetSize())
	}
	return out
}

// The history keeps every fill after its floor, and refuses a mark before the floor.
func TestFillLogResumes(t *testing.T) {
	l := newFillLog(8)
	l.reset(10)
	l.add(fillsAt(9, 1)) // before the floor: ignored
	l.add(fillsAt(11, 2))
	l.add(fillsAt(13, 1))
	for _, c := range []struct {
		after mark
		want  []uint64
	}{
		{mark{11, 0}, []uint64{1101, 1300}},
		{mark{11, 1}, []uint64{1300}},
		{mark{12, 5}, []uint64{1300}},
		{mark{13, 0}, nil},
		{mark{99, 0}, nil},
		{mark{10, ^uint32(0)}, []uint64{1100, 1101, 1300}},
	} {
		got := sizes(t, l, &c.after)
		if len(got) != len(c.want) {
			t.Errorf("after %v: %v, want %v", c.after, got, c.want)
			continue
		}
		for i := range got {
			if got[i] != c.want[i] {
				t.Errorf("after %v: %v, want %v", c.after, got, c.want)
			}
		}
	}
	for _, m := range []mark{{9, 0}, {10, 0}} {
		if _, _, err := l.start(&m, 0); reasonOf(err) != wire.ReasonMarkReleased {
			t.Errorf("mark %v: %v", m, err)
		}
	}
	for applied, want := range map[uint64]struct {
		from  mark
		fills int
	}{9: {endOf(10), 3}, 11: {endOf(11), 1}, 13: {endOf(13), 0}, 20: {endOf(20), 0}} { // without a mark: from now on
		next, from, err := l.start(nil, applied)
		if err != nil {
			t.Fatal(err)
		}
		fills, _, err := l.read(next, make([]markedFill, 0, 100))
		if err != nil || from != want.from || len(fills) != want.fills {
			t.Errorf("behind %d: from %v, %d fills, %v; want %+v", applied, from, len(fills), err, want)
		}
	}
}

// A watcher that falls behind the kept fills gets TOO_SLOW, never a gap.
func TestSlowWatcherIsTold(t *testing.T) {
	l := newFillLog(4)
	next, _, err := l.start(nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(20) {
		l.add(fillsAt(i+1, 1))
	}
	if _, _, err := l.read(next, make([]markedFill, 0, 8)); reasonOf(err) != wire.ReasonTooSlow {
		t.Errorf("got %v", err)
	}
	if m := (mark{5, 0}); true {
		if _, _, err := l.start(&m, 0); reasonOf(err) != wire.ReasonMarkReleased {
			t.Errorf("an old mark: %v", err)
		}
	}
	if len(l.entries) > 5 {
		t.Errorf("%d fills are held, capacity is 4", len(l.entries))
	}
}

// If the history begins again after an interruption or a snapshot, its watchers wake and get TOO_SLOW, never a gap.
func TestInterruptedWatcherIsTold(t *testing.T) {
	for name, interrupt := range map[string]func(*fillLog){
		"a slow subscription": func(l *fillLog) { l.reset(20) },
		"a snapshot":          func(l *fillLog) { l.handle(fsm.Restored{Index: 20}) },
	} {
		l := newFillLog(8)
		l.reset(10)
		l.handle(fillsAt(11, 1))
		next, _, err := l.start(nil, 11) // at the tip
		if err != nil {
			t.Fatal(err)
		}
		_, wake, err := l.read(next, make([]markedFill, 0, 8))
		if err != nil {
			t.Fatal(err)
		}
		interrupt(l)
		select {
		case <-wake:
		default:
			t.Errorf("%s wakes nobody", name)
		}
		l.handle(fillsAt(21, 1))
		if fills, _, err := l.read(next, make([]markedFill, 0, 8)); reasonOf(err) != wire.ReasonTooSlow {
			t.Errorf("behind %s: %v, %v", name, fills, err)
		}
	}
}

// recordingStream keeps the messages of a watch. It calls began for each header and message.
type recordingStream[M any] struct {
	grpc.ServerStream
	ctx      context.Context
	messages chan *M
	began    func()
}

func (s *recordingStream[M]) Context() context.Context { return s.ctx }

func (s *recordingStream[M]) SendHeader(metadata.MD) error {
	s.began()
	return nil
}

func (s *recordingStream[M]) Send(m *M) error {
	s.began()
	s.messages <- m
	return nil
}

// SendMsg takes a message that is encoded already.
func (s *recordingStream[M]) SendMsg(raw any) error {
	m := new(M)
	if err := proto.Unmarshal(*raw.(*wire.Raw), any(m).(proto.Message)); err != nil {
		return err
	}
	return s.Send(m)
}

// watched runs a watch until it has sent n messages, and returns the last one. It calls began once the watch has begun.
func watched[M any](t *testing.T, began func(), n int, watch func(grpc.ServerStreamingServer[M]) error) (m *M) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	s := &recordingStream[M]{ctx: ctx, messages: make(chan *M, 8), began: sync.OnceFunc(began)}
	done := make(chan error, 1)
	go func() { done <- watch(s) }()
	for range n {
		m = <-s.messages
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	return m
}

// A watcher resumes with the mark of a replica that was ahead of this one. It gets no entry from before the mark.
func TestAWatchResumesAtAReplicaThatIsBehind(t *testing.T) {
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	q := &sequencerService{Server: s}
	s.fills.reset(10)
	s.heads.reset(s.cfg.Machine)
	fills := func() {
		for index := uint64(11); index <= 14; index++ {
			s.fills.add(fillsAt(index, 2))
		}
	}
	fill := watched(t, fills, 2, func(out grpc.ServerStreamingServer[pb.WatchFillsResponse]) error { // the first says where it begins
		return q.WatchFills(&pb.WatchFillsRequest{After: &pb.FillMark{Lineage: make([]byte, 16), Index: 13}}, out)
	})
	if m := fill.GetMark(); fill.GetFill() == nil || m.GetIndex() != 13 || m.GetOffset() != 1 {
		t.Errorf("behind fill 0 of 13 came %v", fill)
	}
	heads := func() {
		for index := uint64(11); index <= 14; index++ {
			s.heads.add(fsm.HeadsMoved{Index: index, Heads: cursor.Heads{Sealed: index}}, false)
		}
	}
	change := watched(t, heads, 1, func(out grpc.ServerStreamingServer[pb.WatchHeadsResponse]) error {
		return q.WatchHeads(&pb.WatchHeadsRequest{After: &pb.HeadsMark{Lineage: make([]byte, 16), Index: 13}}, out)
	})
	if change.GetMark().GetIndex() != 14 || change.GetGap() {
		t.Errorf("behind the heads of 13 came %v", change)
	}
	if err := s.forwarder.close(); err != nil {
		t.Error(err)
	}
}

// The watcher of a quiet account can resume after many fills of other accounts, without a message for each of them.
func TestAWatchOfAQuietAccountCanBeResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: newBareMachine(t).machine, FillHistory: 64})
		if err != nil {
			t.Fatal(err)
		}
		q := &sequencerService{Server: s}
		ctx, cancel := context.WithCancel(t.Context())
		out := &recordingStream[pb.WatchFillsResponse]{ctx: ctx, messages: make(chan *pb.WatchFillsResponse, 1000), began: func() {}}
		done := make(chan error, 1)
		go func() { done <- q.WatchFills(&pb.WatchFillsRequest{Account: 7}, out) }()
		for index := uint64(11); index <= 410; index++ {
			synctest.Wait()
			s.fills.add(fillsAt(index, 1))
		}
		synctest.Wait()
		cancel()
		if err = <-done; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		close(out.messages)
		n, last := 0, &pb.WatchFillsResponse{}
		for last = range out.messages {
			n++
		}
		after, err := q.resumeMark(last.GetMark())
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.fills.start(after, 0); err != nil || n > 1+400/4 {
			t.Errorf("after %d messages: %v", n, err)
		}
	})
}

// An entry within which a batch is cut has an event for each batch. The first one may overflow the history.
func TestFillLogKeepsTheSecondBatchOfAnEntry(t *testing.T) {
	l := newFillLog(8)
	l.add(fillsAt(1, 20))
	second := fillsAt(1, 1)
	second.Offset = 20
	l.add(second)
	if got := sizes(t, l, &mark{1, 19}); len(got) != 1 {
		t.Errorf("fills after the first batch: %v, want one", got)
	}
}
