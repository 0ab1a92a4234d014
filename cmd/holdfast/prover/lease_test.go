package prover_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// change changes the cluster under its lock.
func (c *cluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// Whatever the next leader answers at first, a proof that is still needed is made once.
func TestRunningProofSurvives(t *testing.T) {
	rival := func(c *cluster) {
		rival := queue.Request{Prover: "rival", Worker: queue.Worker{1}, Resume: 1}
		if l, err := c.q.Assign(rival); err != nil || l.Job.Batch != 1 {
			c.t.Errorf("the rival got %+v, %v", l, err)
		}
	}
	for name, fault := range map[string]func(*cluster){
		"another worker was first":    func(c *cluster) { c.q.Begin(2); rival(c) },
		"the leader's duties restart": func(c *cluster) { c.q.Begin(1) },
		"calls fail for a while": func(c *cluster) {
			c.change(func() { c.down = true })
			c.q.Begin(2)
			time.Sleep(2 * time.Minute)
			c.change(func() { c.down = false })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, l, began := newCluster(t, 2), &log{}, time.Now()
				time.AfterFunc(10*time.Minute+time.Second, func() { fault(c) })
				n, err := prover.Run(t.Context(), c, prover.Config{Name: "w", Jobs: 1, Prover: slow(), Report: l.add})
				got := strings.ReplaceAll(l.kinds(), "trouble 0, ", "")
				if took := time.Since(began); n != 1 || err != nil || got != "leased 1, proved 1" || took != time.Hour {
					t.Errorf("%d proofs in %v, %v: %s", n, took, err, got)
				}
			})
		})
	}
}

// A proof that is no longer needed, or that an operator has taken away, is stopped at the next keepalive.
func TestRunningProofIsStopped(t *testing.T) {
	for name, fault := range map[string]func(*cluster){
		"proved under the last leader": func(c *cluster) { c.change(func() { c.jobs = nil }); c.q.Begin(2) },
		"replaced after a rollback": func(c *cluster) {
			c.change(func() { c.jobs = []queue.Job{{Batch: 1, HeaderHash: [32]byte{1}}} })
			c.q.Begin(2)
		},
		"revoked": func(c *cluster) {
			if _, err := c.q.Revoke(1); err != nil {
				c.t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, l := newCluster(t, 1), &log{}
				time.AfterFunc(time.Second, func() { fault(c) })
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				_, err := prover.Run(ctx, c, prover.Config{Name: "w", Prover: slow(), Report: l.add})
				if err != nil || l.kinds() != "leased 1, lost 1" {
					t.Errorf("%v: %s", err, l.kinds())
				}
			})
		})
	}
}

// The cluster counts and shows a prover's crash and its timeout, but not a bad input or the worker's end.
func TestFailuresReachTheCluster(t *testing.T) {
	crash := script(func(context.Context, prover.Job) ([]byte, error) { return nil, errors.New("killed \xff") })
	for _, x := range []struct {
		prover  script
		timeout time.Duration
		spoil   func([]byte) []byte
		want    string
	}{
		{prover: crash, want: "w: killed ?"},
		{prover: slow(), timeout: time.Second / 4, want: "w: no proof within the job timeout of 250ms"},
		{prover: slow()},
		{prover: crash, spoil: func([]byte) []byte { return nil }},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 1)
			c.spoil = x.spoil
			ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
			defer cancel()
			_, err := prover.Run(ctx, c, prover.Config{Name: "w", Prover: x.prover, JobTimeout: x.timeout})
			job := c.q.State().Waiting[0]
			if err != nil || job.LastFailure != x.want || (job.Failures == 1) != (x.want != "") || job.Lease != nil {
				t.Errorf("%v, %+v; want the failure %q", err, job, x.want)
			}
		})
	}
}

func TestInterruptedWorkerSubmitsItsProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p := script(func(context.Context, prover.Job) ([]byte, error) {
			cancel()
			return []byte("good 1"), nil
		})
		if n, err := prover.Run(ctx, newCluster(t, 1), prover.Config{Name: "w", Prover: p}); n != 1 || err != nil {
			t.Errorf("%d proofs, %v", n, err)
		}
	})
}

// A range's input is the inputs of its batches in order. With another batch in any place, the prover does not start.
func TestWorkerJoinsARange(t *testing.T) {
	want := guest.AppendRangePrefix(nil, 3)
	for n := range uint64(3) {
		in := guest.Input{Header: header(2 + n).Append(nil)}
		want = guest.AppendRangeBatch(want, in.Append(nil))
	}
	for spoiled := range 4 { // the number of the fetch that gives another batch; 0 for none
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 0)
			c.jobs = []queue.Job{{First: 2, Batch: 4, HeaderHash: header(4).Hash(), Ready: true}}
			c.spoil = func(input []byte) []byte {
				if c.fetched != spoiled {
					return input
				}
				other := header(uint64(1 + spoiled))
				other.ProgramVersion++
				in := guest.Input{Header: other.Append(nil)}
				return in.Append(nil)
			}
			p := script(func(_ context.Context, job prover.Job) ([]byte, error) {
				if got, err := io.ReadAll(job.Range); err != nil || !bytes.Equal(got, want) || job.First != 2 {
					t.Errorf("batches %d-%d have the input %x, %v", job.First, job.Batch, got, err)
				}
				return []byte("good"), nil
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
			defer cancel()
			l := &log{}
			n, err := prover.Run(ctx, c, prover.Config{Name: "w", Prover: p, Ranges: true, Report: l.add})
			if err != nil || (n == 1) != (spoiled == 0) {
				t.Errorf("with fetch %d spoiled: %d proofs, %v: %+v", spoiled, n, err, l.events)
			}
		})
	}
}
