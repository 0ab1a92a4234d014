package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A change's delay runs from the first acknowledgement of its Raft entry to its arrival at a watcher. It is 0 if the watcher
// has it first. Watchers decode only marks, because they share the processors with the cluster that they measure.

const watchedMarket = 1

// ackSlots is the number of Raft entries whose time of acknowledgement is kept.
const ackSlots = 1 << 18

// WatchReport has the figures of the watchers of a load.
type WatchReport struct {
	Watchers int         `json:"watchers"`
	Updates  uint64      `json:"updates"` // that all watchers got together
	TooSlow  uint64      `json:"too_slow"`
	Delay    Percentiles `json:"delay_ms"`
}

type ack struct {
	index uint64
	at    time.Time
}

// watchers are the clients that watch the book during one run. A run without them has a nil *watchers.
type watchers struct {
	measuring        *atomic.Bool
	acks             []atomic.Pointer[ack] // by Raft index, modulo ackSlots
	delays           []latency.Histogram   // of each watcher
	updates, tooSlow atomic.Uint64
	running          errgroup.Group
	stop             context.CancelFunc
}

// watch starts the watchers, each with a connection of its own, at all replicas in turn. It returns once all have the book.
func (g *Generator) watch(ctx context.Context, measuring *atomic.Bool) (*watchers, error) {
	dial, err := g.env.Dial(g.env.Credentials)
	if err != nil || g.Options.Watchers == 0 {
		return nil, err
	}
	dial = append([]grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithInitialWindowSize(wire.StreamWindow), grpc.WithInitialConnWindowSize(wire.ConnWindow),
	}, dial...)
	x := &watchers{
		measuring: measuring, acks: make([]atomic.Pointer[ack], ackSlots), delays: make([]latency.Histogram, g.Options.Watchers),
	}
	ctx, x.stop = context.WithCancel(ctx)
	for i := range x.delays {
		ready := make(chan bool, 2)
		x.running.Go(func() error {
			defer func() { ready <- false }()
			address := g.env.Endpoints[i%len(g.env.Endpoints)]
			failed := x.follow(ctx, address, dial, &x.delays[i], sync.OnceFunc(func() { ready <- true }))
			if ctx.Err() == nil {
				return fmt.Errorf("watcher %d at %s: %w", i+1, address, failed)
			}
			return nil
		})
		if !<-ready {
			interrupted := ctx.Err()
			_, err = x.end()
			return nil, errors.Join(err, interrupted)
		}
	}
	return x, nil
}

// follow is one watcher. It begins again if the replica finds it too slow.
func (x *watchers) follow(
	ctx context.Context, address string, dial []grpc.DialOption, delays *latency.Histogram, ready func(),
) error {
	conn, err := grpc.NewClient("passthrough:///"+address, dial...)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	// A linearizable read waits until a follower has the market.
	if _, err = pb.NewStateServiceClient(conn).GetMarket(ctx, &pb.GetMarketRequest{Market: watchedMarket}); err != nil {
		return err
	}
	for {
		stream, err := pb.NewSequencerServiceClient(conn).WatchBook(ctx, &pb.WatchBookRequest{Market: watchedMarket}, grpc.ForceCodecV2(wire.NewCodec()))
		for err == nil {
			var message wire.Raw
			if err = stream.RecvMsg(&message); err == nil {
				ready()
				x.arrived(markedIndex(message), delays)
			}
		}
		if wire.ErrorDetails(err).Reason != wire.ReasonTooSlow {
			return err
		}
		x.tooSlow.Add(1)
	}
}

// markedIndex returns the index of an encoded WatchBookResponse's mark; 0 if it has none.
func markedIndex(message []byte) uint64 {
	const markField = 6
	for {
		field, _, n := protowire.ConsumeField(message)
		if n < 0 {
			return 0
		}
		if field == markField {
			var m pb.WatchBookResponse
			_ = proto.Unmarshal(message[:n], &m) // a broken mark counts as none
			return m.GetMark().GetIndex()
		}
		message = message[n:]
	}
}

func (x *watchers) acknowledged(index uint64) {
	if x == nil {
		return
	}
	slot := &x.acks[index%ackSlots]
	if old := slot.Load(); old == nil || old.index < index {
		slot.CompareAndSwap(old, &ack{index, time.Now()})
	}
}

func (x *watchers) arrived(index uint64, delays *latency.Histogram) {
	if index == 0 || !x.measuring.Load() {
		return
	}
	var delay time.Duration
	if a := x.acks[index%ackSlots].Load(); a != nil && a.index >= index {
		delay = time.Since(a.at)
	}
	delays.Add(delay)
	x.updates.Add(1)
}

// end stops the watchers, and returns their figures.
func (x *watchers) end() (*WatchReport, error) {
	if x == nil {
		return nil, nil //nolint:nilnil // a run without watchers
	}
	x.stop()
	err := x.running.Wait()
	var all latency.Histogram
	for i := range x.delays {
		all.Merge(&x.delays[i])
	}
	return &WatchReport{
		Watchers: len(x.delays), Updates: x.updates.Load(), TooSlow: x.tooSlow.Load(), Delay: percentilesOf(&all),
	}, err
}
