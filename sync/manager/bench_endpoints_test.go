package manager_test

import (
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// BenchmarkEndpoints runs a cluster at the production intervals, each replica with three endpoints and a quorum of two.
// It times a commit with and without a silent endpoint, and waits for about five minutes.
//
//	go test ./sync/manager -run '^$' -bench Endpoints -benchtime 1x -timeout 20m
func BenchmarkEndpoints(b *testing.B) {
	const slot = 12 * time.Second
	r := &rig{t: b, slot: slot, interval: slot, anchorDepth: 3, exitDeadline: 14 * 24 * time.Hour}
	fronts, clients := map[string][]*quirk.Endpoint{}, map[string]*layer1.Client{}
	r.clientOf = func(id string) *layer1.Client {
		config := layer1.ClientConfig{ChainID: r.chain.ChainID(), Quorum: 2}
		for range 3 {
			e := quirk.Before(b, r.chain.URL())
			fronts[id], config.Endpoints = append(fronts[id], e), append(config.Endpoints, e.URL)
		}
		client, err := layer1.NewClient(config)
		r.check(err)
		b.Cleanup(client.Close)
		clients[id] = client
		return client
	}
	c := startRig(r).l1Contract()
	_, err := c.Send(b.Context(), r.signer(ownerKey), c.ListTokenOrder(1000, [20]byte{}, 9))
	r.check(err)
	leader := r.leader()
	client := clients[leader.id]
	monitor := solvency.NewMonitor(solvency.Config{Rollup: leader.machine, Client: client, Contract: r.contract})
	go monitor.Run(b.Context(), slot)
	go solvency.OpenChangeWatch(layer1.NewContract(client, r.contract), "").Run(b.Context(), slot)
	commit := func() float64 {
		block, sealed := r.chain.Head().Number, r.heads().Sealed
		r.eventually("a new block", func() bool { return r.chain.Head().Number > block })
		began := time.Now()
		r.submit(10)
		r.eventually("committed", func() bool { return r.heads().Committed > sealed })
		return time.Since(began).Seconds()
	}
	b.ReportMetric(commit(), "s/commit")
	r.eventually("finalized", func() bool { return r.heads().Finalized == r.heads().Sealed })
	fronts[leader.id][0].With(quirk.Silent)
	b.ReportMetric(commit(), "s/commit-one-silent")
	if r.check(monitor.Report().Err); r.leader() != leader {
		b.Fatal("the leader has changed")
	}
}
