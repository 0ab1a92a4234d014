package client_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// BenchmarkChecked streams the same orders through three replicas, in turns without a lease and in checked mode. The
// core's own matching and the seals between the turns are not timed.
func BenchmarkChecked(b *testing.B) {
	const turn, size = 1 << 16, 512
	g := startGroup(b, options{replicas: 3, minVersion: fsm.Version, limits: limits(65536, 64, 3_600_000)})
	c, core := g.client(nil), newMirror(b)
	plain := openWith(b, c, setup()...)
	orders := slices.Repeat([]command.Transition{
		bid(10, 2, 1), bid(9, 1, 2), ask(10, 2, 3), {Kind: command.Cancel, Account: 1, ClientID: 2},
	}, size/4)
	stream := func(s *client.Session, checked bool) time.Duration {
		claims := make([][]command.Claim, turn/size)
		for i := range claims {
			if made := core.claims(orders...); checked {
				claims[i] = made
			}
		}
		accepted, began := 0, time.Now()
		st := s.Stream(b.Context(), client.StreamConfig{}, func(result client.Result) {
			if client.Accepted(result.Receipts[size-1]) {
				accepted += size
			}
		})
		for i := range claims {
			if err := st.SendClaimed(b.Context(), orders, claims[i]); err != nil {
				b.Fatal(err)
			}
		}
		if err := st.Close(b.Context()); err != nil || accepted != turn {
			b.Fatalf("%d of %d accepted: %v", accepted, turn, err)
		}
		took := time.Since(began)
		g.seal()
		g.catchUp()
		return took
	}
	var none, checked time.Duration
	for b.Loop() {
		none += stream(plain, false)
		lease := mustLead(b, c, &pb.LeadRequest{Holder: "primary", Mode: pb.CoreMode_CORE_MODE_CHECKED})
		checked += stream(lease.Session, true)
		release := &pb.ReleaseRequest{Reason: "next turn"}
		if _, err := client.Order(b.Context(), c, pb.NewCoreServiceClient, pb.CoreServiceClient.Release,
			release); err != nil {
			b.Fatal(err)
		}
		if err := lease.Session.Close(b.Context()); err != nil { // or its receipts would be in every later digest
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N*turn)/none.Seconds(), "none-transitions/s")
	b.ReportMetric(float64(b.N*turn)/checked.Seconds(), "checked-transitions/s")
	b.ReportMetric(none.Seconds()/checked.Seconds(), "checked/none")
}

// BenchmarkTakeover measures the time from a primary's last receipt to its standby's first, on three replicas. After a
// crash, the lease's duration is subtracted. The standby asks for the lease every 5 ms.
func BenchmarkTakeover(b *testing.B) {
	const poll = 5 * time.Millisecond
	g := startGroup(b, options{replicas: 3, minVersion: fsm.Version})
	clients := []*client.Client{g.client(nil), g.client(nil)}
	openWith(b, clients[0], setup()...)
	for _, way := range []struct {
		name       string
		durationMs int64
		resigns    bool
	}{{"crash", 500, false}, {"handover", command.MaxLeaseMs, true}} {
		b.Run(way.name, func(b *testing.B) {
			req := &pb.LeadRequest{Holder: "core", DurationMs: way.durationMs, TakeOver: true}
			primary := mustLead(b, clients[0], req)
			var gaps []time.Duration
			for req.TakeOver = false; b.Loop(); {
				standby, due := clients[(len(gaps)+1)%2], time.Now()
				if !way.resigns {
					due = due.Add(time.Duration(way.durationMs) * time.Millisecond)
				} else if err := primary.Resign(b.Context()); err != nil {
					b.Fatal(err)
				}
				now, err := standby.GetLease(b.Context())
				for err == nil && now.GetLease().GetState() == pb.LeaseState_LEASE_STATE_HELD {
					time.Sleep(poll)
					now, err = standby.GetLease(b.Context())
				}
				if req.ExpectedEpoch = now.GetLease().GetEpoch(); err == nil {
					primary, err = standby.Lead(b.Context(), req)
				}
				if err != nil {
					b.Fatal(err)
				}
				mustAccept(b, primary.Session, bid(1, 1, 0))
				gaps = append(gaps, time.Since(due))
			}
			slices.Sort(gaps)
			b.ReportMetric(gaps[len(gaps)/2].Seconds()*1000, "median-ms")
			b.ReportMetric(gaps[len(gaps)-1].Seconds()*1000, "max-ms")
		})
	}
}
