//go:build linux

package process_test

// The time is measured as a client sees it: from the signal to the first receipt of a write that was submitted after it.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// failoverEnv says how many rounds TestFailover has.
const failoverEnv = "HOLDFAST_FAILOVER_ROUNDS"

func failoverRounds(t *testing.T) int {
	t.Helper()
	s := os.Getenv(failoverEnv)
	if s == "" {
		return 3
	}
	n, err := strconv.Atoi(s)
	must(t, err)
	if n < 1 {
		t.Fatalf("%s is %d; must be 1 or more", failoverEnv, n)
	}
	return n
}

// Invariants 5 and 6: after SIGKILL of the leader under load, with the shipped defaults, nothing acknowledged is lost and
// nothing is anchored twice.
func TestFailover(t *testing.T) {
	c := newCluster(t, options{shipped: true})
	l := newLoad(c, 7)
	writer := newWriter(c, l)
	l.awaitProgress()
	var took []time.Duration
	for range failoverRounds(t) {
		c.awaitCommit()
		leader := c.awaitLeader()
		writer.write(t) // the writer knows the leader, as a running client does
		began := time.Now()
		c.signal(leader, syscall.SIGKILL)
		writer.write(t)
		took = append(took, time.Since(began))
		t.Logf("%s killed at %s: %v", leader.id, began.UTC().Format("15:04:05.000"), took[len(took)-1].Round(time.Millisecond))
		leader.process.Wait()
		c.start(leader)
		c.awaitCaughtUp()
		l.awaitProgress()
	}
	l.conclude() // fails on any loss or doubled anchor
	slices.Sort(took)
	fmt.Printf("failover after SIGKILL of the leader, %d rounds, to the first accepted write: median %v, p90 %v, p99 %v, max %v; acknowledged lost 0, anchors doubled 0\n",
		len(took), quantile(took, 50), quantile(took, 90), quantile(took, 99), took[len(took)-1].Round(time.Millisecond))
}

// A silent leader closes no connection, so Raft's timers decide. This measures how much longer than the election an order
// waits: in the Go client, and over HTTP at a follower, whose caller repeats a failed request after 10 ms.
func TestFailoverFromASilentLeader(t *testing.T) {
	if os.Getenv(failoverEnv) == "" {
		t.Skipf("a measurement: set %s", failoverEnv)
	}
	hold := relay.Rule{Forward: relay.Flow{Hold: true}, Back: relay.Flow{Hold: true}}
	c := newCluster(t, options{shipped: true, relays: true})
	l := newLoad(c, 7)
	writer := newWriter(c, l)
	for _, fault := range []string{"frozen", "cut off"} {
		var election, inGo, overHTTP []time.Duration
		for round := range failoverRounds(t) {
			l.awaitProgress()
			leader := c.awaitLeader()
			follower := c.followersOf(leader)[0]
			_, _, err := writer.client.FindLeader(t.Context())
			must(t, err)
			writer.write(t)
			if fault == "frozen" {
				c.signal(leader, syscall.SIGSTOP)
			} else {
				c.cut(leader, hold)
			}
			began := time.Now()
			var elected, answered time.Duration
			var all sync.WaitGroup
			all.Go(func() {
				elected = timeUntil(t, began, 2*time.Millisecond, func(ctx context.Context) error {
					s, failed := c.status(ctx, follower)
					if s.GetLeader() == "" || s.GetLeader() == leader.id {
						return cmp.Or(failed, errors.New("no new leader"))
					}
					return nil
				})
			})
			all.Go(func() {
				order := fmt.Sprintf(`{"key":"%s %d","transition":{"cancel":{"account":"%d","orderId":"1"}}}`, fault, round, probeAccount)
				answered = timeUntil(t, began, 10*time.Millisecond, func(ctx context.Context) error {
					_, failed := fetch(ctx, http.MethodPost, follower.http()+"/holdfast.v1.SequencerService/SubmitOnce", order,
						http.Header{"Content-Type": {"application/json"}})
					return failed
				})
			})
			writer.write(t)
			waited := time.Since(began)
			all.Wait()
			election, inGo, overHTTP = append(election, elected), append(inGo, waited-elected), append(overHTTP, answered-elected)
			c.signal(leader, syscall.SIGCONT)
			c.cut(leader, relay.Rule{})
			c.awaitLeader(leader)
			c.awaitCaughtUp()
		}
		for what, took := range map[string][]time.Duration{"election": election, "then Go": inGo, "then HTTP": overHTTP} {
			slices.Sort(took)
			fmt.Printf("leader %s, %s: median %v, max %v\n", fault, what, quantile(took, 50), quantile(took, 100))
		}
	}
	l.conclude()
}

// timeUntil polls until ok returns nil, and returns the time since began.
func timeUntil(t *testing.T, began time.Time, pause time.Duration, ok func(context.Context) error) time.Duration {
	t.Helper()
	if err := harness.Await(t.Context(), patience, pause, ok); err != nil {
		t.Error(err)
	}
	return time.Since(began)
}

// quantile returns a percentile of sorted values, by the nearest rank.
func quantile(sorted []time.Duration, percent int) time.Duration {
	rank := max(1, (len(sorted)*percent+99)/100)
	return sorted[rank-1].Round(time.Millisecond)
}

// writer submits one transition after the other, with a client that has the shipped defaults.
type writer struct {
	client  *client.Client
	session *client.Session
	history *history.Session
}

func newWriter(c *cluster, l *load) *writer {
	c.t.Helper()
	cl, err := client.New(client.Config{Endpoints: c.client.Endpoints(), DialOptions: c.dial})
	must(c.t, err)
	c.t.Cleanup(func() { _ = cl.Close() })
	s, err := cl.OpenSession(c.t.Context(), "writer")
	must(c.t, err)
	w := &writer{client: cl, session: s, history: &history.Session{ID: s.State().ID}}
	l.others = append(l.others, w.history)
	return w
}

func (w *writer) write(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	tr := smallOrder(probeAccount)
	w.history.Submit(tr)
	r, err := w.session.Submit(ctx, tr)
	must(t, err)
	w.history.Answer(r)
	if !client.Accepted(r) {
		t.Fatalf("rejected: %v", r)
	}
}
