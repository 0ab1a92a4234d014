package client_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// BenchmarkFollowLatency submits 2,000 orders a second to three replicas that seal a batch every second, and follows
// them at a Raft follower. It compares the time from an order's acknowledgement to its arrival in the stream with the
// time from its submission to its acknowledgement. Run it with -benchtime 20000x.
func BenchmarkFollowLatency(b *testing.B) {
	const gap = time.Second / 2000
	g := startGroup(b, options{replicas: 3, limits: limits(65536, 64, 3_600_000)})
	session := openWith(b, g.client(nil, g.leader().rpc), setup()...)
	first := uint64(len(setup())) + 1
	sent, acknowledged, arrived := make([]time.Time, b.N), make([]time.Time, b.N), make([]time.Time, 0, b.N)

	var background sync.WaitGroup
	ready, done := make(chan struct{}), errors.New("done")
	caughtUp := sync.OnceFunc(func() { close(ready) })
	reader := g.client(nil, g.follower().rpc)
	background.Go(func() {
		defer caughtUp()
		err := reader.Follow(b.Context(), &pb.FollowRequest{FromSequence: first}, func(m *pb.FollowResponse) error {
			caughtUp()
			arrived = append(arrived, slices.Repeat([]time.Time{time.Now()}, len(m.GetTransitions().GetAccepted()))...)
			if len(arrived) == b.N {
				return done
			}
			return nil
		})
		if !errors.Is(err, done) {
			b.Error(err)
		}
	})
	<-ready
	leader := g.leader()
	answered := 0
	orders := session.Stream(b.Context(), client.StreamConfig{}, func(client.Result) {
		acknowledged[answered] = time.Now()
		answered++
	})
	began := time.Now()
	for i := range b.N {
		if i%2000 == 1999 {
			background.Go(func() { cutAndSeal(b, leader) })
		}
		time.Sleep(time.Until(began.Add(time.Duration(i) * gap)))
		order := []command.Transition{bid(10, 1, 0), ask(10, 1, 0)}[i%2]
		sent[i] = time.Now()
		if err := orders.Send(b.Context(), []command.Transition{order}); err != nil {
			b.Fatal(err)
		}
	}
	if err := orders.Close(b.Context()); err != nil {
		b.Fatal(err)
	}
	if background.Wait(); b.Failed() {
		return
	}
	commit, follow := p99Between(sent, acknowledged), p99Between(acknowledged, arrived)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(commit.Seconds()*1000, "commit-p99-ms")
	b.ReportMetric(follow.Seconds()*1000, "follow-p99-ms")
	b.ReportMetric(follow.Seconds()/commit.Seconds(), "follow/commit")
}

// cutAndSeal seals the open batch in two steps, as the leader's duty does.
func cutAndSeal(b *testing.B, leader *replica) {
	b.Helper()
	ctx := context.Background()
	seal := command.Seal{Number: leader.machine.Status().Open.Number, TimeMs: leader.node.TimeMs(), ProgramVersion: 1}
	_, cut := leader.node.Propose(ctx, command.TypeCut, command.Cut(seal).Append(nil))
	hashed := leader.machine.WaitSealing(ctx)
	_, sealed := leader.node.Propose(ctx, command.TypeSeal, seal.Append(nil))
	if err := errors.Join(cut, hashed, sealed); err != nil {
		b.Error(err)
	}
}

func p99Between(from, to []time.Time) time.Duration {
	took := make([]time.Duration, len(from))
	for i := range took {
		took[i] = max(to[i].Sub(from[i]), 0) // the stream may be faster than the acknowledgement
	}
	slices.Sort(took)
	return took[len(took)*99/100]
}
