package stream_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// These benchmarks read through the real server, with its shares of the CPU, and the Go client. The reference in each
// is the time to read the same data in the process, without pacing or protocol.

// soleReplica is a cluster whose only replica is always current.
type soleReplica struct{ server.Cluster }

func (soleReplica) ReadBarrier(context.Context) (uint64, error) { return 0, nil }

func (w *world) serve() *client.Client {
	w.Helper()
	api, err := server.New(server.Config{NodeID: "n1", Cluster: soleReplica{}, Machine: w.machine, History: w.archive})
	w.check(err)
	listener, err := loopback.Listen()
	w.check(err)
	g := grpc.NewServer(api.Options()...)
	api.Register(g)
	go func() { _ = g.Serve(listener) }()
	w.Cleanup(g.Stop)
	c, err := client.New(client.Config{Endpoints: []string{listener.Addr().String()}})
	w.check(err)
	w.Cleanup(func() { _ = c.Close() })
	return c
}

// benchmarkFollow reads a stream up to CaughtUp, in turns with a reference, and returns the items in a second.
func benchmarkFollow(b *testing.B, c *client.Client, req *pb.FollowRequest, reference func()) float64 {
	b.Helper()
	var direct, streamed time.Duration
	items := 0
	for b.Loop() {
		began := time.Now()
		reference()
		direct += time.Since(began)
		began = time.Now()
		err := c.Follow(b.Context(), req, func(m *pb.FollowResponse) error {
			page := m.GetRecords()
			items += len(m.GetTransitions().GetAccepted())
			items += len(page.GetAccounts()) + len(page.GetBalances()) + len(page.GetOrders())
			if m.GetCaughtUp() != nil {
				return errEnd
			}
			return nil
		})
		if streamed += time.Since(began); !errors.Is(err, errEnd) {
			b.Fatal(err)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(streamed.Seconds()/direct.Seconds(), "stream/direct")
	return float64(items) / streamed.Seconds()
}

// BenchmarkCatchUp reads a million transitions from an archive of files, in the default codec.
func BenchmarkCatchUp(b *testing.B) {
	w := emptyWorld(b, 1, 1000)
	var err error
	w.archive, err = da.OpenArchive(b.Context(), "file://"+b.TempDir(), da.ArchiveOptions{Codec: da.CodecRange})
	w.check(err)
	w.begin(testGenesis())
	for w.applied() < 1_000_000 {
		w.grow(1, 20_000)
		clear(w.receipts)
	}
	c := w.serve()
	readArchive := func() {
		for _, sealed := range w.sealed {
			object, err := w.archive.Load(b.Context(), sealed.Hash)
			w.check(err)
			_, err = batch.DecodePayload(object.Payload, batch.DefaultLimits())
			w.check(err)
		}
	}
	for _, name := range []string{"transitions", "receipts"} {
		b.Run(name, func(b *testing.B) {
			req := &pb.FollowRequest{FromSequence: 1, WithReceipts: name == "receipts"}
			b.ReportMetric(benchmarkFollow(b, c, req, readArchive), "transitions/s")
		})
	}
}

// BenchmarkSnapshot reads a state of a million records.
func BenchmarkSnapshot(b *testing.B) {
	w := newWorld(b, testGenesis(), 1, 250_000)
	w.log, w.receipts = nil, nil
	scan := func() {
		view, err := w.machine.View(w.machine.Position().Batch)
		w.check(err)
		defer view.Close()
		_, err = state.LoadNative(1, view)
		w.check(err)
	}
	b.ReportMetric(1e6/benchmarkFollow(b, w.serve(), &pb.FollowRequest{}, scan), "s/million")
}
