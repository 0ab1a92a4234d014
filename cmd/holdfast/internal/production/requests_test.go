package production_test

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

var listed = flag.Uint("tokens", 0, "run TestRequestsADay, with so many tokens")

func TestMain(m *testing.M) { simtime.Main(m, "TestRequestsADay", "TestOnABusyChain") }

const epoch = 32 // blocks

// meter counts the requests to three providers, whose finality moves by epochs.
type meter struct {
	mu         sync.Mutex
	byEndpoint [3]int
	byKind     map[string]int
}

func (m *meter) providers(x *exchange) []string {
	m.reset()
	return x.providers(func(i int) quirk.Quirk {
		return quirk.Instead(func(q quirk.Request) *quirk.Answer {
			kind := q.Method
			if lag, ok := map[string]uint64{"latest": 0, "safe": 1, "finalized": 2}[q.Param(0)]; ok {
				if kind += " " + q.Param(0); lag > 0 {
					q.Params[0] = fmt.Appendf(nil, `"%#x"`, (max(x.chain.Head().Number/epoch, lag)-lag)*epoch)
				}
			} else if _, input, isCall := strings.Cut(q.Param(0), `"input":"`); isCall {
				kind += fmt.Sprintf(" %.10s", input)
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			m.byEndpoint[i]++
			m.byKind[kind]++
			return nil
		})
	})
}

func (m *meter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byEndpoint, m.byKind = [3]int{}, map[string]int{}
}

// A whole cluster trades in blobs with production's settings and a quorum of 2 of 3, and watchers follow it.
func TestRequestsADay(t *testing.T) {
	if *listed == 0 || !simtime.Replays() {
		t.Skip("takes minutes, in simulated time: make test-full STEPS=requests")
	}
	if !simtime.Active() { // it outlasts the usual limit on simulated time
		out, err := simtime.Rerun(t, 1, nil, "-test.run="+t.Name(), "-test.timeout=0", fmt.Sprint("-tokens=", *listed))
		if t.Log(out); err != nil {
			t.Error(err)
		}
		return
	}
	time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // after the chain's genesis
	x := deploy(t, counterpart.Embedded, embedded.Config{Interval: slot, FinalizedDepth: 3 * epoch}, uint32(*listed))
	var meters [3]meter // of the cluster, and of the watchers by quorum
	x.open(x.settings(meters[0].providers(x)))
	for quorum := 1; quorum <= 2; quorum++ {
		o := node.WatcherOptions{
			Config: x.settings(meters[quorum].providers(x)), Dir: t.TempDir(), Poll: 4 * time.Second,
			RPC: must(loopback.Listen()), Logger: x.logger(),
		}
		o.Config.L1.Quorum = quorum
		x.run(func(ctx context.Context) error { return node.RunWatcher(ctx, o) })
	}
	const counted, perDay = 30 * time.Minute, 48
	time.Sleep(35 * time.Minute)
	before := x.progress().Heads().Finalized
	for i := range meters {
		meters[i].reset()
	}
	time.Sleep(counted)
	if after := x.progress().Heads().Finalized; before == 0 || after < before+10 {
		t.Errorf("the finalized head went from %d to %d", before, after)
	}
	for i, bound := range []struct {
		who      string
		all, one int
	}{{"the cluster", 150_000, 75_000}, {"a watcher", 30_000, 30_000}, {"a watcher with a quorum", 50_000, 30_000}} {
		if *listed > 50 {
			bound.all, bound.one = bound.all*3/2, bound.one*3/2
		}
		m := &meters[i]
		m.mu.Lock()
		all, one := perDay*(m.byEndpoint[0]+m.byEndpoint[1]+m.byEndpoint[2]), perDay*slices.Max(m.byEndpoint[:])
		t.Logf("%s: %d requests a day, %d to one endpoint; in %s: %v", bound.who, all, one, counted, m.byKind)
		if m.mu.Unlock(); all > bound.all || one > bound.one {
			t.Errorf("%s may send %d, and %d to one endpoint", bound.who, bound.all, bound.one)
		}
	}
}
