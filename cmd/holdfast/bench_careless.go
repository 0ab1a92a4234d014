package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// Careless clients take memory, and the replicas must get it back. Each replica is sampled while the clients come and go. It
// passes if it needs no more in the last quarter of the run than in the second; the first quarter is the start.

// sampled are the metrics of a sample. A replica may need `spare` more than before, beside a tenth: a heap breathes.
var sampled = [...]struct {
	name, metric string
	unit, spare  float64
}{
	{"resident_mb", "process_resident_memory_bytes", 1 << 20, 32},
	{"heap_mb", "go_memstats_heap_inuse_bytes", 1 << 20, 32},
	{"goroutines", "go_goroutines", 1, 64},
	{"open_files", "process_open_fds", 1, 32},
}

// carelessSample is what one replica needed at one time, in the order of sampled.
type carelessSample struct {
	seconds float64
	replica string
	values  [len(sampled)]float64
}

type carelessFlags struct {
	load           benchFlags // the steady writer
	every          time.Duration
	samples, chart string
}

func newBenchCareless(a *app) *cobra.Command {
	f := carelessFlags{load: steadyWriter()}
	c := &cobra.Command{
		Use: "careless", Short: "Watch the memory of replicas whose clients are careless", Args: noArgs,
		Long: `Careless starts three replicas on this machine, with an L1 in this process, and a
writer that submits steadily. Beside it come clients that leave requests half
sent and answers unread, watch and do not read, send lists that are too long,
connect and leave, open sessions for nothing, ask for large proofs in a crowd,
and use one session in two programs; each kind about once a second.

Samples of each replica's memory, goroutines and open files go to --samples, a
CSV file, and --chart draws them. The exit status is 5 if a replica needs more in
the last quarter of the run than in the second.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.benchCareless(cmd.Context(), f) },
	}
	flags := c.Flags()
	flags.DurationVar(&f.load.duration, "duration", time.Hour, "how long the clients come")
	flags.IntVar(&f.load.rate, "rate", 100, "transitions per second of the writer")
	flags.DurationVar(&f.every, "every", 10*time.Second, "time between two samples")
	flags.StringVar(&f.samples, "samples", "careless.csv", "file for the samples")
	flags.StringVar(&f.chart, "chart", "", "file for a chart of them, an SVG picture")
	flags.StringVar(&f.load.start.profile, "profile", "", "directory for profiles (CPU, mutex, block) of the clients and all replicas")
	flags.StringVar(&f.load.start.dir, "dir", "", "empty directory for what the cluster writes; kept afterwards (default: a temporary one, removed)")
	return c
}

// carelessReport is the JSON of bench careless.
type carelessReport struct {
	Seconds float64                   `json:"seconds"`
	Writer  *benchReport              `json:"writer"`
	Clients map[string]map[string]int `json:"clients"` // by kind, how many ended in which way
	Needs   []carelessNeed            `json:"needs"`
}

// carelessNeed is one replica's need of one thing: medians of two quarters of the run.
type carelessNeed struct {
	Replica string  `json:"replica"`
	Of      string  `json:"of"`
	Second  float64 `json:"second_quarter"`
	Last    float64 `json:"last_quarter"`
	Flat    bool    `json:"flat"`
}

func (r *carelessReport) table(w io.Writer) {
	row(w, "writer", fmt.Sprintf("%.0f/s", r.Writer.TransitionsPerSecond), fmt.Sprintf("p50 %.2f ms, p99 %.2f ms", r.Writer.Latency.P50, r.Writer.Latency.P99))
	for _, k := range carelessKinds {
		row(w, k.name, fmt.Sprint(r.Clients[k.name]))
	}
	row(w, "REPLICA", "NEED", "SECOND QUARTER", "LAST QUARTER", "FLAT")
	for _, n := range r.Needs {
		row(w, n.Replica, n.Of, fmt.Sprintf("%.0f", n.Second), fmt.Sprintf("%.0f", n.Last), n.Flat)
	}
}

func (a *app) benchCareless(ctx context.Context, f carelessFlags) (err error) {
	if err = f.load.validate(); err != nil {
		return err
	}
	if f.every <= 0 || f.load.duration < 8*f.every {
		return usage("--every is %v; must be positive, and at most an eighth of --duration", f.every)
	}
	writer, err := a.contend(ctx, "", f.load)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writer.close()) }()
	report, samples, err := f.beside(ctx, writer)
	if err != nil {
		return errors.Join(err, writer.rig.failure())
	}
	if len(samples) == 0 {
		return fmt.Errorf("no replica answered for a sample within %v", f.load.duration)
	}
	report.Needs = carelessNeeds(samples, f.load.duration.Seconds())
	if f.chart != "" {
		if err = os.WriteFile(f.chart, carelessChart(samples), 0o644); err != nil { //nolint:gosec // a picture for everybody
			return fmt.Errorf("write the chart: %w", err)
		}
	}
	if err = a.print(report, report.table); err == nil && slices.ContainsFunc(report.Needs, func(n carelessNeed) bool { return !n.Flat }) {
		err = inconsistent("a replica needs more than before: see which above, and when in %s", f.samples)
	}
	return err
}

// beside runs the writer, the careless clients beside it, and the samples.
func (f *carelessFlags) beside(ctx context.Context, writer *contender) (*carelessReport, []carelessSample, error) {
	file, err := os.Create(f.samples)
	if err != nil {
		return nil, nil, fmt.Errorf("write samples: %w", err)
	}
	defer func() { _ = file.Close() }() // each sample's write has said whether it is there
	report := &carelessReport{Seconds: f.load.duration.Seconds()}
	var samples []carelessSample
	g, gctx := errgroup.WithContext(ctx)
	besides, end := context.WithCancel(gctx)
	g.Go(func() (err error) {
		defer end()
		report.Writer, err = writer.run(gctx, writer.flows)
		return err
	})
	g.Go(func() error {
		report.Clients = carelessClients(besides, writer.rig.cluster.Replicas())
		return nil
	})
	g.Go(func() (err error) {
		samples, err = takeSamples(besides, writer.rig, f.every, file)
		return err
	})
	err = g.Wait()
	return report, samples, err
}

// takeSamples writes samples as they are taken, until ctx ends. A replica that does not answer is left out.
func takeSamples(ctx context.Context, r *rig, every time.Duration, to io.Writer) (samples []carelessSample, _ error) {
	line := []byte("seconds,replica")
	for _, m := range sampled {
		line = append(line, ","+m.name...)
	}
	if _, err := fmt.Fprintf(to, "%s\n", line); err != nil {
		return nil, fmt.Errorf("write samples: %w", err)
	}
	start := time.Now()
	for pause(ctx, every); ctx.Err() == nil; pause(ctx, every) {
		if ended := r.failure(); ended != nil {
			return nil, ended
		}
		for _, e := range r.cluster.Replicas() {
			values, busy := takeSample(e.HTTP)
			if busy != nil {
				continue // the start of the loop sees whether it has ended
			}
			s := carelessSample{seconds: time.Since(start).Seconds(), replica: e.ID, values: values}
			line = fmt.Appendf(line[:0], "%.0f,%s", s.seconds, s.replica)
			for _, v := range s.values {
				line = fmt.Appendf(line, ",%.0f", v)
			}
			samples = append(samples, s)
			if _, err := fmt.Fprintf(to, "%s\n", line); err != nil {
				return nil, fmt.Errorf("write samples: %w", err)
			}
		}
	}
	return samples, nil
}

func takeSample(address string) (values [len(sampled)]float64, err error) {
	for i, m := range sampled {
		v, err := scrape(address, m.metric)
		if err != nil {
			return values, err
		}
		values[i] = v / m.unit
	}
	return values, nil
}

// carelessNeeds compares the quarters of a run of so many seconds.
func carelessNeeds(samples []carelessSample, seconds float64) (needs []carelessNeed) {
	for _, replica := range replicasOf(samples) {
		for i, m := range sampled {
			var quarters [4][]float64
			for _, s := range samples {
				if s.replica == replica {
					q := min(int(4*s.seconds/seconds), 3)
					quarters[q] = append(quarters[q], s.values[i])
				}
			}
			n := carelessNeed{Replica: replica, Of: m.name, Second: figures.Median(quarters[1]), Last: figures.Median(quarters[3])}
			n.Flat = n.Last <= 1.1*n.Second+m.spare
			needs = append(needs, n)
		}
	}
	return needs
}

func replicasOf(samples []carelessSample) (ids []string) {
	for _, s := range samples {
		if !slices.Contains(ids, s.replica) {
			ids = append(ids, s.replica)
		}
	}
	return ids
}

// carelessChart draws resident memory and goroutines, a line for each replica.
func carelessChart(samples []carelessSample) []byte {
	const (
		width, height, left, top = 640., 160., 60., 30.
		panel                    = height + 50
	)
	colors := [...]string{"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#56b4e9"}
	var b bytes.Buffer
	end := samples[len(samples)-1].seconds
	_, _ = fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %g %g" font-family="sans-serif" font-size="12">`+"\n"+
		`<rect width="100%%" height="100%%" fill="white"/>`+"\n", left+width+20, top+2*panel)
	for i, p := range []struct {
		title  string
		metric int
	}{{"resident memory, MB", 0}, {"goroutines", 2}} {
		y, most := top+float64(i)*panel, 0.
		for _, s := range samples {
			most = max(most, s.values[p.metric])
		}
		_, _ = fmt.Fprintf(&b, `<text x="%g" y="%g">%s</text><path d="M%g %gv%gh%g" fill="none" stroke="black"/>`+"\n", left, y-8, p.title, left, y, height, width)
		_, _ = fmt.Fprintf(&b, `<text x="%g" y="%g" text-anchor="end">%.0f</text><text x="%g" y="%g" text-anchor="end">0</text><text x="%g" y="%g" text-anchor="end">%.0f min</text>`+"\n",
			left-6, y+8, most, left-6, y+height, left+width, y+height+16, end/60)
		for n, replica := range replicasOf(samples) {
			_, _ = fmt.Fprintf(&b, `<text x="%g" y="%g" fill="%s">%s</text><polyline fill="none" stroke="%s" points="`, left+200+float64(n)*60, y-8, colors[n%len(colors)], replica, colors[n%len(colors)])
			for _, s := range samples {
				if s.replica == replica {
					_, _ = fmt.Fprintf(&b, "%.1f,%.1f ", left+width*s.seconds/end, y+height*(1-s.values[p.metric]/most))
				}
			}
			b.WriteString(`"/>` + "\n")
		}
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
