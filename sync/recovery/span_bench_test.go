//go:build unix

package recovery_test

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// BenchmarkExport exports batches of 20,000 submissions, which arrive at 2,000 a second. It compares the CPU time with
// that of a recovery of the same history from the archive, and reports the sizes and the most memory in use.
//
//	go test ./sync/recovery -run '^$' -bench Export -benchtime 1x
func BenchmarkExport(b *testing.B) {
	for _, batches := range []uint64{10, 100} {
		b.Run(fmt.Sprint(batches, " batches"), func(b *testing.B) {
			w := flowWorld(b, batches)
			transitions := float64(w.m.Status().Heads.Applied)
			for b.Loop() {
				c := w.config(filepath.Join(b.TempDir(), "data"))
				c.Machine, c.TakeOver = fastConfig(), nil
				recovering := cpuOf(func() {
					plan, err := recovery.PlanDA(b.Context(), c, w.m.Position().Root)
					w.check(err)
					_, err = plan.Run(b.Context())
					w.check(err)
				})
				b.ReportMetric(float64(recovering.Nanoseconds())/transitions, "recovery-ns/transition")
				for _, format := range []tables.Format{tables.Parquet, tables.CSV} {
					span := spanOf(after(0), after(batches), b.TempDir())
					span.Export.Formats = []tables.Format{format}
					export := func() { _, err := w.tryExport(c, span); w.check(err) }
					b.ReportMetric(float64(cpuOf(export))/float64(recovering), string(format)+"/recovery")
					b.ReportMetric(bytesIn(w, span.Export.Directory)/transitions, string(format)+"-B/transition")
					if format == tables.Parquet {
						span.Export.Directory = b.TempDir()
						b.ReportMetric(peakOf(&c, export)/(1<<20), "live-MiB")
					}
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(bytesIn(w, filepath.Join(w.archive, "annexes"))/transitions, "annex-B/transition")
		})
	}
}

func flowWorld(b *testing.B, batches uint64) *world {
	b.Helper()
	w := beginWorld(b, da.ProviderArchive, batch.PayloadTransitions, fsm.Annexes)
	flow, err := workload.Generator(7, workload.Options{Accounts: 2000, Markets: 4, Live: 20_000})
	w.check(err)
	for n, setup := uint64(1), flow.Setup(); n <= batches; n, setup = n+1, nil {
		for group := range slices.Chunk(append(setup, nextOf(flow, 20_000)...), 4) {
			w.ms += 2
			e := &command.Entry{TimeMs: w.ms, Acks: []command.Ack{{Session: w.session, Low: w.sequence}}}
			for _, t := range group {
				w.sequence++
				e.Submissions = append(e.Submissions, command.Submission{Session: w.session, Sequence: w.sequence, Transition: t})
			}
			w.must(command.TypeEntry, batch.EncodeEntry(nil, e))
		}
		if w.batch(0); n%10 == 0 {
			w.anchor(n)
		}
	}
	w.chain.Stall(true) // its blocks would count as the export's work
	return w
}

func cpuOf(work func()) time.Duration {
	used := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for another target
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	runtime.GC()
	before := used()
	work()
	return used() - before
}

// peakOf returns by how many bytes the live heap has grown at most, after any batch of the work.
func peakOf(c *recovery.Config, work func()) (peak float64) {
	live := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	before := live()
	c.Progress = func(recovery.Progress) { peak = max(peak, live()-before) }
	work()
	c.Progress = nil
	return peak
}

func bytesIn(w *world, dir string) (total float64) {
	w.check(filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			total += float64(info.Size())
		}
		return err
	}))
	return total
}
