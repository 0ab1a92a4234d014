package bench

// Processor time and profiles of a rig come from the HTTP addresses of its replicas.

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// processorTime is the processor time used so far.
type processorTime struct {
	client   time.Duration
	replicas []time.Duration
}

// CPUReport is processor time in microseconds per transition.
type CPUReport struct {
	Client    float64 `json:"client"`
	Leader    float64 `json:"leader"`    // the busiest replica
	Followers float64 `json:"followers"` // all other replicas together
}

func (r *Rig) processorTime() (*processorTime, error) {
	if r == nil {
		return nil, nil //nolint:nilnil // unknown for a cluster that already ran
	}
	var self unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &self); err != nil {
		return nil, fmt.Errorf("read CPU time: %w", err)
	}
	t := &processorTime{client: time.Duration(self.Utime.Nano() + self.Stime.Nano())}
	for _, e := range r.Cluster.Replicas() {
		seconds, err := Scrape(e.HTTP, "process_cpu_seconds_total")
		if err != nil {
			return nil, err
		}
		t.replicas = append(t.replicas, time.Duration(seconds*float64(time.Second)))
	}
	return t, nil
}

func (t *processorTime) since(before *processorTime, transitions uint64) *CPUReport {
	if t == nil || transitions == 0 {
		return nil
	}
	micros := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(transitions) }
	c := &CPUReport{Client: micros(t.client - before.client)}
	for i := range t.replicas {
		used := micros(t.replicas[i] - before.replicas[i])
		c.Followers += min(used, c.Leader)
		c.Leader = max(used, c.Leader)
	}
	return c
}

// Scrape reads one metric without labels.
func Scrape(address, name string) (float64, error) {
	resp, err := http.Get("http://" + address + "/metrics") //nolint:noctx // the address is on this machine, so it answers or refuses at once
	if err != nil {
		return 0, fmt.Errorf("read the metrics of %s: %w", address, err)
	}
	defer func() { _ = resp.Body.Close() }()
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		if text, ok := strings.CutPrefix(lines.Text(), name+" "); ok {
			return strconv.ParseFloat(text, 64)
		}
	}
	return 0, errors.Join(fmt.Errorf("%s has no metric %s", address, name), lines.Err())
}

// profile takes profiles during most of the measured time. The caller must call wait.
func (r *Rig) profile(ctx context.Context, dir string, during time.Duration) (wait func() error) {
	if r == nil || dir == "" {
		return func() error { return nil }
	}
	seconds := max(1, int(during.Seconds())-1)
	ctx = context.WithoutCancel(ctx)
	var g errgroup.Group
	save := func(name string, write func(io.Writer) error) error {
		file, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			return fmt.Errorf("write a profile: %w", err)
		}
		return errors.Join(write(file), file.Close())
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return func() error { return fmt.Errorf("make the directory of profiles: %w", err) }
	}
	g.Go(func() error {
		return save("client-cpu.pb.gz", func(w io.Writer) error {
			if err := pprof.StartCPUProfile(w); err != nil {
				return err
			}
			harness.Sleep(ctx, time.Duration(seconds)*time.Second)
			pprof.StopCPUProfile()
			return nil
		})
	})
	for _, e := range r.Cluster.Replicas() {
		for name, path := range map[string]string{
			"cpu": "profile", "mutex": "mutex", "block": "block", "allocs": "allocs",
		} {
			g.Go(func() error {
				return save(e.ID+"-"+name+".pb.gz", func(w io.Writer) error {
					return Fetch(ctx, fmt.Sprintf("http://%s/debug/pprof/%s?seconds=%d", e.HTTP, path, seconds), w)
				})
			})
		}
	}
	return g.Wait
}

// Fetch copies the answer to a GET request.
func Fetch(ctx context.Context, url string, w io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, resp.Status)
	}
	_, err = io.Copy(w, resp.Body)
	return err
}
