package failover

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// follower is the Raft and the peer service of a member. Five members vote, and their leader is a.
type follower struct {
	peerv1.PeerServiceClient
	detector *Detector
	last     uint64
}

func (*follower) LeaderID() string    { return "a" }
func (*follower) CurrentTerm() uint64 { return 1 }
func (*follower) Voters() []string    { return []string{"a", "b", "c", "d", "e"} }
func (f *follower) LastIndex() uint64 { return f.last }

func (f *follower) LeaderGone(
	ctx context.Context, req *peerv1.LeaderGoneRequest, _ ...grpc.CallOption,
) (*peerv1.LeaderGoneResponse, error) {
	return f.detector.LeaderGone(ctx, req), nil
}

// It takes a majority to start an election, and only the best candidate campaigns. f has no vote.
func TestWhoCampaigns(t *testing.T) {
	for _, c := range []struct{ refused, longest, want string }{
		{"b", "", ""},
		{"bc", "", ""},
		{"bcd", "", "b"},
		{"bcde", "d", "d"},
		{"bcd", "e", ""},
		{"bcf", "f", ""},
		{"bcdf", "f", "b"},
	} {
		synctest.Test(t, func(t *testing.T) {
			tasks, followers, campaigned := task.NewGroup(t.Context()), map[string]*follower{}, sync.Map{}
			book := peers.NewBook("", []peers.Peer{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}, {ID: "f"}})
			set := peers.NewSet(book, time.Second, func(id, _ string) (peers.Conn, error) {
				return peers.Conn{PeerServiceClient: followers[id]}, nil
			})
			for id := range strings.SplitSeq("bcdef", "") {
				f := &follower{last: uint64(strings.Count(c.longest, id))}
				followers[id], f.detector = f, &Detector{
					Self: id, Raft: f, Peers: set, Tasks: tasks, Logger: slog.New(slog.DiscardHandler),
					Campaign: func() error { campaigned.Store(id, nil); return nil },
					Refuses: func(ctx context.Context, _ string) bool {
						task.Sleep(ctx, time.Millisecond)
						return ctx.Err() == nil && strings.Contains(c.refused, id)
					},
				}
			}
			broken := func(context.Context, peers.Peer) error { return io.EOF }
			for _, f := range followers {
				tasks.Go(func() { f.detector.Watch(tasks.Context(), peers.Peer{ID: "a"}, broken) })
			}
			time.Sleep(time.Second / 4)
			tasks.Cancel()
			<-tasks.Wait()
			got := ""
			for id := range campaigned.Range {
				got += id.(string)
			}
			if got != c.want {
				t.Errorf("%+v: %q campaigned", c, got)
			}
		})
	}
}
