package server

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// partitionableCluster has a leader, except while cut is set.
type partitionableCluster struct {
	followerOnly
	cut, noVote, readReplica atomic.Bool
}

func (c *partitionableCluster) Status() cluster.Status {
	return cluster.Status{NoVote: c.noVote.Load(), ReadReplica: c.readReplica.Load()}
}

func (c *partitionableCluster) Leader() (id, rpcAddr string) {
	if c.cut.Load() {
		return "", ""
	}
	return c.followerOnly.Leader()
}

func (c *partitionableCluster) ReadBarrier(ctx context.Context) (uint64, error) {
	if c.cut.Load() {
		<-ctx.Done()
	}
	return 0, ctx.Err()
}

// unreadStream returns a stream whose messages the test does not read.
func unreadStream[M any](ctx context.Context) *recordingStream[M] {
	return &recordingStream[M]{ctx: ctx, messages: make(chan *M, 8), began: func() {}}
}

// Every wait at a replica that is cut off ends with STALE, also the second time. An election ends no wait.
func TestWaitsEndWhereAReplicaIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peers := &partitionableCluster{}
		s, err := New(Config{NodeID: "n1", Cluster: peers, Machine: newBareMachine(t).machine})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		go func() { _ = s.Run(ctx) }()
		synctest.Wait()
		q, f := &sequencerService{Server: s}, &finalityService{Server: s}
		ask := func(waitMs int64) error {
			_, err := f.Finality(ctx, &pb.FinalityRequest{Subject: &pb.FinalityRequest_Batch{Batch: 9}, WaitFor: pb.Head_HEAD_SEALED, WaitMs: waitMs})
			return err
		}
		waits := map[string]func() error{
			"fills": func() error { return q.WatchFills(&pb.WatchFillsRequest{}, unreadStream[pb.WatchFillsResponse](ctx)) },
			"heads": func() error { return q.WatchHeads(&pb.WatchHeadsRequest{}, unreadStream[pb.WatchHeadsResponse](ctx)) },
			"reverted": func() error {
				return q.WatchReverted(&pb.WatchRevertedRequest{}, unreadStream[pb.WatchRevertedResponse](ctx))
			},
			"finality": func() error { return ask(time.Hour.Milliseconds()) },
		}
		for range 2 {
			ended := map[string]chan error{}
			for name, wait := range waits {
				end := make(chan error, 1)
				ended[name] = end
				go func() { end <- wait() }()
			}
			for _, step := range []struct {
				cut  bool
				took time.Duration
				ends bool
			}{{true, 3 * time.Second, false}, {false, time.Minute, false}, {true, 10 * time.Second, true}} {
				peers.cut.Store(step.cut)
				time.Sleep(step.took)
				for name, end := range ended {
					select {
					case err := <-end:
						if !step.ends || reasonOf(err) != wire.ReasonStale {
							t.Errorf("%s, cut off %t for %v: %v", name, step.cut, step.took, err)
						}
					default:
						if step.ends {
							t.Errorf("%s: nothing is said of a replica that is cut off", name)
						}
					}
				}
			}
			if err := ask(0); err != nil {
				t.Errorf("a question without a wait: %v", err)
			}
			now := unreadStream[pb.WatchFillsResponse](ctx)
			if err := q.WatchFills(&pb.WatchFillsRequest{}, now); reasonOf(err) != wire.ReasonStale || len(now.messages) > 0 {
				t.Errorf("fills from now on, where now is long ago: %v after %d messages", err, len(now.messages))
			}
			peers.cut.Store(false)
			time.Sleep(2 * time.Second)
		}
	})
}

// replayingCluster is a replica whose log takes a moment to apply.
type replayingCluster struct {
	followerOnly
	apply func()
}

func (replayingCluster) Status() cluster.Status { return cluster.Status{} }

func (r replayingCluster) ReadBarrier(context.Context) (uint64, error) {
	r.apply()
	return 0, nil
}

// A replica that has just started reports the heads at the end of its log. It waits for that once.
func TestLayersWaitForTheReplay(t *testing.T) {
	barriers := 0
	s, err := New(Config{NodeID: "n1", Cluster: replayingCluster{apply: func() { barriers++ }}, Machine: newBareMachine(t).machine})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err = (&verifyService{Server: s}).Layers(t.Context(), &pb.LayersRequest{}); err != nil || barriers != 1 {
			t.Errorf("%d read barriers: %v", barriers, err)
		}
	}
}

func TestReadyUnlessTheReplicaAwaitsItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replica := &partitionableCluster{}
		r := &readiness{
			cluster: replica, machine: newBareMachine(t).machine, contact: newLeaderContact(),
			health: health.NewServer(),
		}
		go func() { _ = r.run(t.Context()) }()
		for _, c := range []struct{ noVote, readReplica, ready bool }{
			{true, false, false}, {false, false, true}, {true, false, false}, {true, true, true},
		} {
			replica.noVote.Store(c.noVote)
			replica.readReplica.Store(c.readReplica)
			time.Sleep(2 * readinessInterval)
			got, err := r.health.Check(t.Context(), &healthpb.HealthCheckRequest{})
			if err != nil || (got.GetStatus() == healthpb.HealthCheckResponse_SERVING) != c.ready {
				t.Errorf("%+v: %v, %v", c, got, err)
			}
		}
	})
}
