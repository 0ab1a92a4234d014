package zkvm_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// exchange is a machine that began with a book: half of the accounts buy, half sell, each with one order of one lot. The orders
// are shuffled, so that trades and cancellations touch records far apart in the tree.
type exchange struct {
	replicaLog
	accounts, session, sequence uint64
	owners                      []uint64 // of the orders, by id from firstOrder on
	firstOrder                  uint64
}

func newExchange(tb testing.TB, accounts int, minVersion uint32) *exchange {
	tb.Helper()
	x := &exchange{tb: tb, timeMs: 1000, index: 1, m: fsm.New(fsm.Config{NodeID: "n1"}), accounts: uint64(accounts)}
	var book bytes.Buffer
	records := 0
	record := func(format string, values ...any) {
		_, _ = fmt.Fprintf(&book, format+"\n", values...)
		records++
	}
	book.WriteString("holdfast book 1\n")
	half := accounts / 2
	record("asset,1,0,0x%040x,%d", 1, half*1_000_000)
	record("asset,2,0,0x%040x,%d", 2, half*1_000_000_000)
	record("market,1,1,2,1,1,10,20,open")
	for i := 1; i <= accounts; i++ {
		record("account,%d,0x%040x", i, i)
		record("balance,%d,%d,%d", i, 2-i%2, []int{1_000_000_000, 1_000_000}[i%2])
	}
	x.firstOrder = uint64(records) + 1
	rng := rand.New(rand.NewPCG(1, 2))
	buyers, sellers := rng.Perm(half), rng.Perm(half)
	for k := range half {
		x.owners = append(x.owners, uint64(2*buyers[k]+2), uint64(2*sellers[k]+1))
		record("order,1,%d,bid,%d,1,0", 2*buyers[k]+2, half-k)
		record("order,1,%d,ask,%d,1,0", 2*sellers[k]+1, half+10+k)
	}
	_, _ = fmt.Fprintf(&book, "end,%d\n", records)
	p, _, err := fsm.ImportBook(fsm.Config{}, &book)
	check(err)
	program := uint32(zkvm.ProgramVersion)
	if minVersion == fsm.Version {
		program = zkvm.NewestVersion
	}
	var snapshot bytes.Buffer
	check(p.WriteGenesis(&snapshot, command.Genesis{
		Lineage: [16]byte{1}, ChainID: deployment.ChainID, Contract: deployment.Contract, ProgramVersion: program,
		PayloadKind: uint8(batch.PayloadTransitions), TimeMs: 1, MinVersion: minVersion,
		Limits: command.Limits{SessionInFlight: 1 << 20, Sessions: 8, SessionExpiryMs: 1 << 40, RecentVersions: 8, RetainedBytes: 1 << 30},
	}))
	check(x.m.Restore(io.NopCloser(&snapshot)))
	x.session = x.apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "sequencer", TimeMs: x.now()}.Append(nil)).Session
	return x
}

// submit applies transitions as one group. All must be accepted.
func (x *exchange) submit(ts []command.Transition) {
	x.tb.Helper()
	entry := command.Entry{TimeMs: x.now()}
	for i := range ts {
		x.sequence++
		entry.Submissions = append(entry.Submissions, command.Submission{Session: x.session, Sequence: x.sequence, Transition: ts[i]})
	}
	for i, r := range x.apply(command.TypeEntry, batch.EncodeEntry(nil, &entry)).Receipts {
		if r.Status != session.Executed || r.Code != state.Accepted {
			x.tb.Fatalf("submission %d: %s %s", i, r.Status, r.Code)
		}
	}
}

// seal seals until no transition is left open.
func (x *exchange) seal() (newest uint64) {
	x.tb.Helper()
	for s := x.m.Status(); !s.AllSealed(); s = x.m.Status() {
		seal := command.Seal{Number: s.Batch + 1, TimeMs: x.now(), ProgramVersion: s.ProgramVersion}
		x.apply(command.TypeSeal, seal.Append(nil))
	}
	return x.m.Position().Batch
}

// costliestGroups make groups that touch n records far apart, which costs an executor most.
func costliestGroups() map[string]func(x *exchange, n int) []command.Transition {
	return map[string]func(x *exchange, n int) []command.Transition{
		"sweep": func(x *exchange, n int) (ts []command.Transition) {
			for i := 0; n > 0; i++ {
				size := min(n, 122)
				ts = append(ts, command.Transition{Kind: command.Place, Type: command.Market, TIF: command.IOC, Side: command.Ask, Market: 1, Account: uint64(2*i + 1), Size: uint64(size)})
				n -= size
			}
			return ts
		},
		"cancel": func(x *exchange, n int) []command.Transition {
			ts := make([]command.Transition, n)
			for i, k := range rand.New(rand.NewPCG(3, 4)).Perm(len(x.owners))[:n] {
				ts[i] = command.Transition{Kind: command.Cancel, Account: x.owners[k], Order: x.firstOrder + uint64(k)}
			}
			return ts
		},
		"transfer": func(x *exchange, n int) []command.Transition {
			ts, rng := make([]command.Transition, n), rand.New(rand.NewPCG(7, 8))
			senders, recipients := rng.Perm(int(x.accounts/2)), rng.Perm(int(x.accounts/2))
			for i := range ts {
				ts[i] = command.NewTransfer(uint64(2*senders[i]+2), uint64(2*recipients[i]+1), 2, 1)
			}
			return ts
		},
		"place": func(x *exchange, n int) []command.Transition {
			ts, rng := make([]command.Transition, n), rand.New(rand.NewPCG(5, 6))
			for i, k := range rng.Perm(int(x.accounts / 2))[:n] {
				ts[i] = command.Transition{Kind: command.Place, Market: 1, Account: uint64(2*k + 2), Size: 1, Price: 1 + rng.Uint64N(x.accounts/4)}
			}
			return ts
		},
	}
}

// A guest's memory grows with the cost of a batch, and the most expensive batch fits into a process.
func TestMemoryOfABatchIsBounded(t *testing.T) {
	e := executor(t, zkvm.Config{})
	const base = 8 << 20 // of a guest that has executed nothing
	for name, group := range costliestGroups() {
		x := newExchange(t, 20_000, fsm.Version)
		for _, n := range []int{500, 5000} {
			x.submit(group(x, n))
			cost := x.m.Status().Open.Cost
			task, err := zkvm.Prepare(x.m, x.seal(), deployment)
			check(err)
			result, err := e.Execute(t.Context(), task.Input)
			check(task.Judge(result, err))
			if largest := base + int(result.Stats.MemoryBytes)*(fsm.MaxBatchCost/cost); n == 5000 && largest > zkvm.DefaultProcessMemoryBytes {
				t.Errorf("%s: a batch that costs %d takes %d bytes; the most expensive one, %d", name, cost, result.Stats.MemoryBytes, largest)
			}
			if name == "cancel" {
				break // the second group would name orders of the first
			}
		}
	}
}

// Below the minimum version 2 no batch is bounded, and a batch beyond the bound is still executed. The upgrade closes that
// batch: the next submission goes into another one.
func TestBatchBeyondTheBoundIsExecuted(t *testing.T) {
	x := newExchange(t, 46_000, fsm.BoundedBatches-1)
	x.submit(costliestGroups()["sweep"](x, 22_500))
	if cost := x.m.Status().Open.Cost; cost <= fsm.MaxBatchCost {
		t.Fatalf("the batch costs %d", cost)
	}
	upgrade := command.Activate{MinVersion: fsm.BoundedBatches, ProgramVersion: zkvm.ProgramVersion, AtBatch: 2, TimeMs: x.now()}
	x.apply(command.TypeActivate, upgrade.Append(nil))
	x.submit(costliestGroups()["sweep"](x, 1))
	if newest := x.seal(); newest != 2 {
		t.Fatalf("%d batches", newest)
	}
	p, err := processes(t, "serve", zkvm.Config{Concurrency: 1})
	check(err)
	for n := range uint64(2) {
		task, err := zkvm.Prepare(x.m, n+1, deployment)
		check(err)
		result, err := p.Execute(t.Context(), task.Input)
		if err = task.Judge(result, err); err != nil {
			t.Errorf("batch %d: %v", n+1, err)
		}
	}
}

// BenchmarkBound executes batches that cost as much as one may, over a book of 200,000 accounts and orders: how
// long a core takes, and how much memory the guest needs.
func BenchmarkBound(b *testing.B) {
	for name, group := range costliestGroups() {
		b.Run(name, func(b *testing.B) {
			x := newExchange(b, 200_000, fsm.Version)
			x.submit(group(x, 80_000))
			if x.seal() < 2 {
				b.Fatal("the group fits into one batch")
			}
			task, err := zkvm.Prepare(x.m, 1, deployment)
			check(err)
			e := executor(b, zkvm.Config{})
			begin := processorTime(b)
			for b.Loop() {
				result, err := e.Execute(b.Context(), task.Input)
				check(task.Judge(result, err))
				b.ReportMetric(float64(result.Stats.MemoryBytes)/(1<<20), "MiB")
				b.ReportMetric(float64(len(task.Input))/(1<<20), "input-MiB")
				b.ReportMetric(float64(result.Stats.Transitions), "transitions")
			}
			b.ReportMetric((processorTime(b)-begin).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}
