package devnet

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

// engineLoad keeps a window of groups in flight, as rpc/rust/examples/load.rs does.
type engineLoad struct{ groups, size, window int }

// BenchmarkEngine has the same orders matched in turns by the devnet's engine in this process, and by the Rust example
// behind the sidecar. There are three replicas. HOLDFAST_RUST_LOAD names the example's program `load`.
func BenchmarkEngine(b *testing.B) {
	program := os.Getenv("HOLDFAST_RUST_LOAD")
	if program == "" {
		b.Skip("needs the Rust example: `.ci/test-full engine` runs it")
	}
	for _, mode := range []sidecar.Mode{sidecar.Checked, sidecar.Attested} {
		for name, l := range map[string]engineLoad{"rate": {256, 512, 32}, "latency": {500, 1, 1}} {
			b.Run(fmt.Sprint(mode, "/", name), func(b *testing.B) {
				c := startExchange(b, 3)
				var rates, latencies []float64
				var goTook, goMedian time.Duration
				for b.Loop() {
					goTook, goMedian = l.inProcess(b, c, mode)
					took, median := l.behindSidecar(b, c, mode, program)
					rates = append(rates, goTook.Seconds()/took.Seconds())
					latencies = append(latencies, median.Seconds()/goMedian.Seconds())
				}
				if name == "rate" {
					b.ReportMetric(float64(l.groups*l.size)/goTook.Seconds(), "go-transitions/s")
					b.ReportMetric(middle(rates), "rust/go")
				} else {
					b.ReportMetric(float64(goMedian.Microseconds()), "go-µs")
					b.ReportMetric(middle(latencies), "rust/go")
				}
			})
		}
	}
}

func middle[T float64 | time.Duration](all []T) T {
	return slices.Sorted(slices.Values(all))[len(all)/2]
}

func (l engineLoad) inProcess(b *testing.B, c *client.Client, mode sidecar.Mode) (took, median time.Duration) {
	b.Helper()
	cycle := []command.Transition{
		limitOrder(1, command.Bid, 10, 2, 1), limitOrder(1, command.Bid, 9, 1, 2), limitOrder(2, command.Ask, 10, 2, 3),
		{Kind: command.Cancel, Account: 1, ClientID: 2},
	}
	orders, latencies := slices.Repeat(cycle, l.size), make(chan time.Duration, l.groups)
	trade := func(_ context.Context, t *client.Tenure) error {
		var all []time.Duration
		began := time.Now()
		for group := range l.groups {
			if group >= l.window {
				all = append(all, <-latencies)
			}
			sent := time.Now()
			if err := t.Submit(orders[group*l.size%len(cycle):][:l.size], func(r client.Result) {
				if !client.Accepted(r.Receipts[l.size-1]) {
					b.Errorf("group %d: %v", group, r.Receipts[l.size-1])
				}
				latencies <- time.Since(sent)
			}); err != nil {
				return err
			}
		}
		for len(all) < l.groups {
			all = append(all, <-latencies)
		}
		took, median = time.Since(began), middle(all)
		return nil
	}
	cfg := client.CoreConfig{Name: "go", Checked: mode == sidecar.Checked, Trade: trade}
	if err := c.RunCore(b.Context(), engine.New(), cfg); err != nil {
		b.Fatal(err)
	}
	return took, median
}

func (l engineLoad) behindSidecar(
	b *testing.B, c *client.Client, mode sidecar.Mode, program string,
) (took, median time.Duration) {
	b.Helper()
	report, stderr := io.Pipe()
	program = fmt.Sprint(program, " ", l.groups, " ", l.size, " ", l.window)
	e, err := sidecar.Start(b.Context(), program, sidecar.Options{Timeout: time.Minute, Stderr: stderr})
	if err != nil {
		b.Fatal(err)
	}
	defer e.Close()
	ctx, stop := context.WithCancel(b.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		stderr.CloseWithError(e.Run(ctx, c, client.CoreConfig{Name: "rust"}, mode))
	}()
	line, err := bufio.NewReader(report).ReadString('\n')
	stop()
	<-ended
	if _, failed := fmt.Sscanf(line, "%d %d", &took, &median); failed != nil {
		b.Fatalf("the engine reports %q: %v", line, err)
	}
	return took, median
}
