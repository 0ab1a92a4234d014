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

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// Careless clients take memory, and the replicas must get it back. Each replica is sampled while the clients come and go. It
// passes if it needs no more in the last quarter of the run than in the second; the first quarter is the start.

// sampled are the metrics of a sample. A heap's size varies, so a replica may grow by a tenth plus slack, and still pass.
var sampled = [...]struct {
	name, metric string
	unit, slack  float64
}{
	{"resident_mb", "process_resident_memory_bytes", 1 << 20, 32},
	{"heap_mb", "go_memstats_heap_inuse_bytes", 1 << 20, 32},
	{"goroutines", "go_goroutines", 1, 64},
	{"open_files", "process_open_fds", 1, 32},
}

// sample has the metrics of one replica at one time, in the order of sampled.
type sample struct {
	seconds float64
	replica string
	values  [len(sampled)]float64
}

// CarelessOptions are the options of Careless.
type CarelessOptions struct {
	Load    bench.LoadOptions // of the steady writer
	Every   time.Duration     // between two samples
	Samples string            // CSV file to write
	Chart   string            // SVG file to write; empty for none
}

// CarelessReport says how the careless clients ended, and whether the replicas got their resources back.
type CarelessReport struct {
	Seconds float64                   `json:"seconds"`
	Writer  *bench.LoadReport         `json:"writer"`
	Clients map[string]map[string]int `json:"clients"` // by kind, how many ended in which way
	Needs   []ResourceUse             `json:"needs"`
}

// ResourceUse is one replica's use of one resource, as the medians of two quarters of the run.
type ResourceUse struct {
	Replica string  `json:"replica"`
	Of      string  `json:"of"`
	Second  float64 `json:"second_quarter"`
	Last    float64 `json:"last_quarter"`
	Flat    bool    `json:"flat"`
}

// Careless samples the memory, goroutines and open files of replicas whose clients misbehave.
func Careless(ctx context.Context, env bench.Env, o CarelessOptions, show func(*CarelessReport) error) (err error) {
	if err = o.Load.Validate(); err != nil {
		return err
	}
	if o.Every <= 0 || o.Load.Duration < 8*o.Every {
		return fmt.Errorf("--every is %v; must be positive, and at most an eighth of --duration", o.Every)
	}
	writer, err := startGenerator(ctx, env, o.Load)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writer.Close()) }()
	report, samples, err := o.run(ctx, writer)
	if err != nil {
		return errors.Join(err, writer.Rig.Failure())
	}
	if len(samples) == 0 {
		return fmt.Errorf("no replica answered for a sample within %v", o.Load.Duration)
	}
	report.Needs = compareQuarters(samples, o.Load.Duration.Seconds())
	if o.Chart != "" {
		if err = os.WriteFile(o.Chart, drawChart(samples), 0o644); err != nil { //nolint:gosec // a picture for everybody
			return fmt.Errorf("write the chart: %w", err)
		}
	}
	return show(report)
}

// run runs the writer, the careless clients beside it, and the samples.
func (o *CarelessOptions) run(ctx context.Context, writer *bench.Generator) (*CarelessReport, []sample, error) {
	file, err := os.Create(o.Samples)
	if err != nil {
		return nil, nil, fmt.Errorf("write samples: %w", err)
	}
	defer func() { _ = file.Close() }() // each write has reported its own error
	report := &CarelessReport{Seconds: o.Load.Duration.Seconds()}
	var samples []sample
	g, gctx := errgroup.WithContext(ctx)
	sideCtx, end := context.WithCancel(gctx)
	g.Go(func() (err error) {
		defer end()
		report.Writer, err = writer.Run(gctx)
		return err
	})
	g.Go(func() error {
		report.Clients = carelessClients(sideCtx, writer.Rig.Cluster.Replicas())
		return nil
	})
	g.Go(func() (err error) {
		samples, err = takeSamples(sideCtx, writer.Rig, o.Every, file)
		return err
	})
	err = g.Wait()
	return report, samples, err
}

// takeSamples writes samples as they are taken, until ctx ends. A replica that does not answer is left out.
func takeSamples(ctx context.Context, r *bench.Rig, every time.Duration, to io.Writer) (samples []sample, _ error) {
	line := []byte("seconds,replica")
	for _, m := range sampled {
		line = append(line, ","+m.name...)
	}
	if _, err := fmt.Fprintf(to, "%s\n", line); err != nil {
		return nil, fmt.Errorf("write samples: %w", err)
	}
	start := time.Now()
	for harness.Sleep(ctx, every) && ctx.Err() == nil {
		if ended := r.Failure(); ended != nil {
			return nil, ended
		}
		for _, e := range r.Cluster.Replicas() {
			values, busy := takeSample(e.HTTP)
			if busy != nil {
				continue // the next round sees whether the replica has ended
			}
			s := sample{seconds: time.Since(start).Seconds(), replica: e.ID, values: values}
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
		v, err := bench.Scrape(address, m.metric)
		if err != nil {
			return values, err
		}
		values[i] = v / m.unit
	}
	return values, nil
}

// compareQuarters compares the last quarter of a run with its second, for each replica and metric.
func compareQuarters(samples []sample, seconds float64) (needs []ResourceUse) {
	for _, replica := range replicasOf(samples) {
		for i, m := range sampled {
			var quarters [4][]float64
			for _, s := range samples {
				if s.replica == replica {
					q := min(int(4*s.seconds/seconds), 3)
					quarters[q] = append(quarters[q], s.values[i])
				}
			}
			n := ResourceUse{Replica: replica, Of: m.name, Second: figures.Median(quarters[1]), Last: figures.Median(quarters[3])}
			n.Flat = n.Last <= 1.1*n.Second+m.slack
			needs = append(needs, n)
		}
	}
	return needs
}

func replicasOf(samples []sample) (ids []string) {
	for _, s := range samples {
		if !slices.Contains(ids, s.replica) {
			ids = append(ids, s.replica)
		}
	}
	return ids
}

// drawChart draws resident memory and goroutines, a line for each replica.
func drawChart(samples []sample) []byte {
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
