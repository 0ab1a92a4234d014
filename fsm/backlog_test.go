package fsm_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The backlog falls with each head that moves, without another seal: refused intake makes no batch. What a rollback
// removes counts until it is acknowledged, on a restored replica too.
func TestBacklogFallsWithoutASeal(t *testing.T) {
	h, f := begin(t, testLimits(), batch.PayloadTransitions)
	const batches = 20
	for i := range uint64(batches) {
		h.trade(f, i, 30)
		h.seal()
	}
	unexecuted := h.m.Status().Backlog
	for n := range uint64(batches) {
		h.executed(n + 1)
	}
	executed := h.m.Status().Backlog
	if executed.Batches != batches || executed.Bytes == 0 || executed.Bytes > unexecuted.Bytes*2/3 {
		t.Fatalf("%+v before the executions, %+v after them", unexecuted, executed)
	}
	if r := h.rollback(0); r.Err != nil {
		t.Fatal(r.Err)
	}
	for _, x := range []*harness{h.restart(testConfig()), h} {
		if b := x.m.Status().Backlog; b.Batches != 0 || b.Bytes == 0 || b.Bytes != b.Reverted {
			t.Errorf("after the rollback: %+v", b)
		}
		x.must(command.TypeCursor, cursor.Append(nil, cursor.RevertedAcked{Rollback: 1}))
		if b := x.m.Status().Backlog; b.Bytes != 0 {
			t.Errorf("after its acknowledgement: %+v", b)
		}
	}
}

func liveHeap() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// BenchmarkLayerAway seals batches while execution or L1 is away, and compares the backlog's estimate with the growth
// of the heap. Run it with -benchtime 1x.
func BenchmarkLayerAway(b *testing.B) {
	for _, c := range []struct {
		away                 string
		batches, transitions int
	}{{"execution", 2000, 1000}, {"L1", 1000, 10_000}, {"L1", 3000, 20}, {"L1", 30_000, 20}} {
		b.Run(fmt.Sprintf("%s/%dx%d", c.away, c.batches, c.transitions), func(b *testing.B) {
			x := trading(b, 10_000, 10_000)
			var seals span
			step := func() {
				for left := c.transitions; left > 0; left -= 1000 {
					x.commitEntry(x.trades(min(left, 1000)))
				}
				x.log, x.seals = nil, nil
				seals.time(x.seal)
				for n := x.m.Status().Heads.Executed + 1; c.away == "L1" && n <= x.m.Position().Batch; n++ {
					x.awaitL1(n)
				}
			}
			const warmUp = 40 // fills the buffers that are bounded by themselves
			for range warmUp {
				step()
			}
			heap, before := liveHeap(), x.m.Status().Backlog.Bytes
			for range c.batches - warmUp {
				step()
			}
			b.ReportMetric((liveHeap()-heap)/1e6, "MB-heap")
			b.ReportMetric(float64(x.m.Status().Backlog.Bytes-before)/1e6, "MB-estimate")
			b.ReportMetric(float64(len(x.snapshot()))/1e6, "MB-snapshot")
			report(b, median(seals.cpu[len(seals.cpu)-warmUp:]), "cpu-ms-seal")
		})
	}
}

// awaitL1 records all that three replicas know of a batch before its commit.
func (x *exchange) awaitL1(n uint64) {
	x.executed(n)
	b, _ := x.m.Cursor().Batch(n)
	events := []cursor.Event{cursor.Published{Batch: n, Sealed: b.HeaderHash, Ref: cursor.Ref{Provider: 1}}}
	for _, node := range []string{"node1", "node2", "node3"} {
		events = append(events, cursor.ReplicaRoot{Node: node, Batch: n, Sealed: b.HeaderHash, Root: b.Root})
	}
	for _, ev := range events {
		x.command(command.TypeCursor, cursor.Append(nil, ev))
	}
}
