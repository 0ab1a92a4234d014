package server

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// BenchmarkWatchedBook measures the copy of a book by itself: its time for a transition, encoding included, and its
// first reading and memory with a deep book, where each order has a level of its own.
func BenchmarkWatchedBook(b *testing.B) {
	const group, deep = 256, 100_000
	for name, key := range map[string]bookKey{"level": {1, false}, "order": {1, true}} {
		b.Run(name, func(b *testing.B) {
			setup, flows, err := workload.Split(1, workload.Options{Accounts: 1000, Markets: 1}, 1)
			if err != nil {
				b.Fatal(err)
			}
			m, submit := benchMachine(b, setup)
			books, ts := newBookLog(), make([]command.Transition, group)
			c, _, _ := readBook(m, key)
			watched := books.add(c, 0, nil)
			var copying time.Duration
			for b.Loop() {
				for i := range ts {
					flows[0].Next(&ts[i])
				}
				submit(ts)
				start := time.Now()
				books.advance(m)
				watched.entries[len(watched.entries)-1].messages()
				copying += time.Since(start)
			}
			b.ReportMetric(float64(copying)/float64(b.N*group), "copy-ns/transition")

			ts = bookSetup()
			for i := range uint64(deep) {
				ts = append(ts, bidOf(i+1, 1))
			}
			m, _ = benchMachine(b, ts)
			start := time.Now()
			c, _, _ = readBook(m, key)
			b.ReportMetric(float64(time.Since(start))/deep, "read-ns/order")
			with := liveHeap()
			runtime.KeepAlive(c.book)
			c.book = nil
			b.ReportMetric((with-liveHeap())/deep, "B/order")
		})
	}
}

func liveHeap() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}

// benchMachine returns a machine that has applied setup, and a function that applies more.
func benchMachine(b *testing.B, setup []command.Transition) (Machine, func([]command.Transition)) {
	b.Helper()
	l := newBareMachine(b)
	id, sequence := l.apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, TimeMs: 2}.Append(nil)).Session, uint64(0)
	submit := func(ts []command.Transition) {
		entry := command.Entry{TimeMs: 3, Acks: []command.Ack{{Session: id, Low: sequence}}}
		for _, t := range ts {
			sequence++
			entry.Submissions = append(entry.Submissions, command.Submission{Session: id, Sequence: sequence, Transition: t})
		}
		l.apply(command.TypeEntry, batch.EncodeEntry(nil, &entry))
		if open := l.machine.Status().Open; open.Transitions > 20_000 {
			l.apply(command.TypeSeal, command.Seal{Number: open.Number, TimeMs: 3, ProgramVersion: 1}.Append(nil))
		}
	}
	for chunk := range slices.Chunk(setup, 1024) {
		submit(chunk)
	}
	return l.machine, submit
}
