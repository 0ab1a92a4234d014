//go:build linux

package process_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// One group of market orders sweeps a side of a large book. It ends in several batches that all become final, and no process
// passes its cap on memory. Then all replicas are killed in the middle of a second sweep, and come through that too.
// With HOLDFAST_FIGURES=1 the book has a million accounts.
func TestFlashCrash(t *testing.T) {
	accounts, capMB := 100_000, 1500
	if os.Getenv("HOLDFAST_FIGURES") != "" {
		accounts, capMB = 1_000_000, 3000
	}
	c := &cluster{t: t, dir: workDir(t), l1: startL1(t, blockInterval)}
	book, side := filepath.Join(c.dir, "book.txt"), accounts/4
	must(t, os.WriteFile(book, deepBook(accounts, side), 0o600))
	c.adopt(c.init(filepath.Join(c.dir, "cluster"), freePorts(t), "--book", book), options{})
	c.startAll()
	c.awaitLeader()
	c.sweep(command.Ask, side)
	c.awaitDrained()
	if batches := c.statusOf(c.awaitLeader()).GetHeads().GetFinalized(); batches < 2 {
		t.Errorf("the sweep is in %d batches", batches)
	}
	c.checkMemory(capMB)
	c.sweep(command.Bid, side)
	c.killAll()
	c.startAll()
	c.awaitLeader()
	c.awaitDrained()
	c.checkMemory(capMB)
	c.checkConsistent()
}

// deepBook returns a book file with side orders of one lot on each side, all at different prices. Odd accounts sell and even
// ones buy.
func deepBook(accounts, side int) []byte {
	b := fmt.Appendf(nil, "holdfast book 1\nasset,1,0,0x%040x,%d\nasset,2,0,0x%040x,%d\nmarket,1,1,2,1,1,0,0,open\n", 1, accounts/2*1e9, 2, accounts/2*1e9)
	for i := 1; i <= accounts; i++ {
		b = fmt.Appendf(b, "account,%d,0x%040x\nbalance,%d,%d,1000000000\n", i, i, i, 2-i%2)
	}
	for k := range side {
		b = fmt.Appendf(b, "order,1,%d,bid,%d,1,0\norder,1,%d,ask,%d,1,0\n", 4*k+2, side-k, 4*k+1, side+1+k)
	}
	return fmt.Appendf(b, "end,%d\n", bytes.Count(b, []byte("\n"))-1)
}

// sweep trades with nearly the given number of resting orders, in one request.
func (c *cluster) sweep(side command.Side, resting int) {
	c.t.Helper()
	ctx, each := c.t.Context(), resting/wire.MaxGroup
	group := make([]command.Transition, wire.MaxGroup)
	for i := range group {
		group[i] = command.Transition{Kind: command.Place, Type: command.Market, TIF: command.IOC, Side: side, Market: 1, Account: uint64(2*i + 1), Size: uint64(each)}
		if side == command.Bid { // a market order to buy would need a budget
			group[i].Type, group[i].Price, group[i].Account = command.Limit, uint64(2*resting), uint64(2*i+2)
		}
	}
	session, err := c.client.OpenSession(ctx, "flash crash")
	must(c.t, err)
	fills := 0
	stream := session.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
		for _, receipt := range r.Receipts {
			fills += len(receipt.GetFills())
		}
		c.t.Logf("%d fills, answered in %v", fills, r.Latency)
	})
	must(c.t, stream.Send(ctx, group))
	must(c.t, stream.Close(ctx))
	if fills != each*len(group) {
		c.t.Fatalf("%d fills, want %d", fills, each*len(group))
	}
}

// checkMemory checks that the peak memory of each replica and its executors together stays below a cap.
func (c *cluster) checkMemory(capMB int) {
	c.t.Helper()
	for _, r := range c.replicas {
		pid := r.process.Pid()
		own, executors := procNumber(fmt.Sprintf("/proc/%d/status", pid), "VmHWM")>>10, 0
		all, err := filepath.Glob("/proc/[0-9]*/status")
		must(c.t, err)
		for _, status := range all {
			if procNumber(status, "PPid") == pid {
				executors += procNumber(status, "VmHWM") >> 10
			}
		}
		c.t.Logf("%s: %d MB, its executors %d MB, %d batches", r.id, own, executors, c.statusOf(r).GetHeads().GetSealed())
		if own == 0 || own+executors > capMB {
			c.t.Errorf("%s took %d MB and its executors %d; the cap is %d", r.id, own, executors, capMB)
		}
	}
}

// procNumber reads a field of a process's status; 0 if the process has ended.
func procNumber(status, field string) (n int) {
	text, _ := os.ReadFile(status)
	_, rest, _ := strings.Cut(string(text), "\n"+field+":")
	_, _ = fmt.Sscan(rest, &n)
	return n
}
