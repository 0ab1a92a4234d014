package readindex

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

var errNotLeader = errors.New("not the leader")

// leader believes that it leads five voters in term 5.
type leader struct {
	Raft
	ready  uint64
	commit atomic.Uint64
	port   atomic.Int32 // of its end of the connections to the voters
}

func (*leader) LeadsIn(term uint64) bool { return term == 5 }
func (*leader) CurrentTerm() uint64      { return 5 }
func (*leader) Voters() []string         { return []string{"a", "b", "c", "d", "e"} }
func (*leader) NotLeader() error         { return errNotLeader }
func (l *leader) CommitIndex() uint64    { return l.commit.Load() }
func (l *leader) ReadyTerm() uint64      { return l.ready }

// voter reports a term, is silent if that is a dash, and refuses if it is an x. The leader commits another entry meanwhile.
type voter struct {
	peerv1.PeerServiceClient
	term   byte
	leader *leader
}

func (v voter) ConfirmTerm(
	ctx context.Context, _ *peerv1.ConfirmTermRequest, options ...grpc.CallOption,
) (*peerv1.ConfirmTermResponse, error) {
	for _, option := range options {
		if via, ok := option.(grpc.PeerCallOption); ok {
			via.PeerAddr.LocalAddr = &net.TCPAddr{Port: int(v.leader.port.Load())}
		}
	}
	if v.leader.commit.Add(1); v.term == '-' {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if v.term == 'x' {
		return nil, status.Error(codes.FailedPrecondition, "it may have lost its vote")
	}
	return &peerv1.ConfirmTermResponse{Term: uint64(v.term - '0')}, nil
}

// A leader is confirmed only if it has taken over, and a majority has reached no later term. The index is from before
// the question. It is not unanswered if so many voters refuse that the rest could not elect another leader.
func TestConfirmationNeedsAMajority(t *testing.T) {
	for _, c := range []struct {
		terms                 string // of b to e
		ready                 uint64
		confirmed, unanswered bool
	}{
		{"5555", 5, true, false},
		{"45--", 5, true, false},
		{"5566", 5, true, false},
		{"5---", 5, false, true},
		{"5x--", 5, false, true}, // b, d and e could elect a leader
		{"5xx-", 5, false, false},
		{"5666", 5, false, true}, // Raft deposes it long before that matters
		{"5555", 0, false, false},
		{"4444", 4, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l, tasks := &leader{ready: c.ready}, task.NewGroup(t.Context())
			l.commit.Store(70)
			book := peers.NewBook("a", []peers.Peer{{ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}})
			set := peers.NewSet(book, time.Second, func(id, _ string) (peers.Conn, error) {
				return peers.Conn{PeerServiceClient: voter{term: c.terms[id[0]-'b'], leader: l}}, nil
			})
			reader := New("a", l, l, comparedAt(time.Now()), set, tasks)
			got, err := reader.Confirm(t.Context())
			if (err == nil) != c.confirmed || err == nil && got != (Index{Commit: 70, Term: 5}) {
				t.Errorf("%+v: %+v, %v", c, got, err)
			}
			time.Sleep(roundTimeout)
			if got := reader.Unanswered() == 5; got != c.unanswered {
				t.Errorf("%+v: unanswered: %t", c, got)
			}
			<-tasks.Wait()
		})
	}
}

// Concurrent reads share a round, and a read never takes part in a round that began before it.
func TestRoundsBeginAfterTheCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var began atomic.Int64
		gate := make(chan struct{})
		r := &rounds[int64]{timeout: time.Second, spawn: func(f func()) { go f() }}
		r.run = func(context.Context) (int64, error) {
			v := began.Add(1)
			<-gate
			return v, nil
		}
		got := make(chan int64, 101)
		ask := func() {
			v, err := r.do(t.Context())
			if err != nil {
				t.Error(err)
			}
			got <- v
		}
		go ask()
		synctest.Wait()
		for range 100 {
			go ask()
		}
		synctest.Wait()
		close(gate)
		counts := map[int64]int{}
		for range 101 {
			counts[<-got]++
		}
		if counts[1] != 1 || counts[2] != 100 || began.Load() != 2 {
			t.Fatalf("rounds %v, %d begun", counts, began.Load())
		}
	})
}

// comparedAt is a gate that last compared records with the voters at this time.
type comparedAt time.Time

func (at comparedAt) Compare(_ string, since time.Time) error {
	if since.After(time.Time(at)) {
		return errors.New("not compared")
	}
	return nil
}

// Invariant 11: a new connection may lead to an older copy of a voter, which has forgotten a later term.
func TestAnAnswerOverANewConnectionNeedsAComparison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &leader{ready: 5}
		book := peers.NewBook("a", []peers.Peer{{ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}})
		set := peers.NewSet(book, time.Second, func(_, _ string) (peers.Conn, error) {
			return peers.Conn{PeerServiceClient: voter{term: '5', leader: l}}, nil
		})
		reader := New("a", l, l, comparedAt(time.Now()), set, task.NewGroup(t.Context()))
		for _, port := range []int32{1, 1, 2, 2} {
			l.port.Store(port)
			if _, err := reader.Confirm(t.Context()); (err == nil) != (port == 1) {
				t.Errorf("over connection %d: %v", port, err)
			}
			time.Sleep(time.Second)
		}
	})
}
