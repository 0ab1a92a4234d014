//go:build linux

package process_test

// The runbook's own commands are run, while the flow goes on.

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
)

// openCredentials opens a sequencer's credentials for the test, and reloads them when the runbook renews them.
func (c *cluster) openCredentials() []grpc.DialOption {
	c.t.Helper()
	own, err := mtls.Open(filepath.Join(c.dir, "cluster", "clients", "sequencer"))
	must(c.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		own.Watch(ctx, 50*time.Millisecond, slog.New(slog.DiscardHandler))
	}()
	c.t.Cleanup(func() { cancel(); <-done })
	return []grpc.DialOption{grpc.WithTransportCredentials(own.ClientCredentials(mtls.IsAnyNode))}
}

// metric reads one metric of a replica, without labels.
func (r *replica) metric(ctx context.Context, name string) (float64, error) {
	text, err := fetch(ctx, http.MethodGet, r.http()+"/metrics", "", http.Header{})
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", r.id, name)
}

func (c *cluster) awaitMetric(name string, ok func(r *replica, v float64) bool) {
	c.t.Helper()
	for _, r := range c.replicas {
		await(c.t, name+" of "+r.id, func(ctx context.Context) error {
			v, err := r.metric(ctx, name)
			if err == nil && !ok(r, v) {
				err = fmt.Errorf("it is %v", v)
			}
			return err
		})
	}
}

// Replicas load new certificates without a restart, and keep the old one if the new one is broken. All of
// runbooks/key-rotation.md runs under load. Then the leader is killed, so that new connections use the new
// certificates. Nothing is lost or executed twice (invariants 6 and 8).
func TestRotateKeysUnderLoad(t *testing.T) {
	skipWithoutRunbooks(t)
	c, l := underTraffic(t, options{tls: true, env: []string{"HOLDFAST_TLS_RELOAD_INTERVAL=50ms"}})
	rounds := 0
	for _, commands := range commandBlocks(t, "key-rotation.md") {
		before := map[*replica]float64{}
		c.awaitMetric("holdfast_tls_reloads_total", func(r *replica, v float64) bool { before[r] = v; return true })
		c.runBlock(commands)
		if strings.Contains(strings.Join(commands, "\n"), "cluster/node3/tls") &&
			!strings.Contains(commands[0], " tls inspect ") {
			rounds++
			c.awaitMetric("holdfast_tls_reloads_total", func(r *replica, v float64) bool { return v > before[r] })
		}
		c.awaitMetric("holdfast_tls_reload_failing", func(_ *replica, v float64) bool { return v == 0 })
		c.awaitCaughtUp()
		l.awaitProgress()
	}
	if rounds != 4 {
		t.Errorf("the page has %d rounds, and had 4", rounds)
	}
	next := c.replicas[0]
	if c.awaitLeader() == next {
		next = c.replicas[1]
	}
	c.runBlock([]string{"holdfast cluster leader transfer --member " + next.id + " --endpoints " + c.replicas[2].rpc +
		" --timeout 60s --credentials cluster/clients/operator"})
	l.awaitProgress()
	victim := c.awaitLeader()
	broken := filepath.Join(victim.dir, "tls", mtls.CertificateFile)
	good, err := os.ReadFile(broken)
	must(t, err)
	must(t, os.WriteFile(broken, good[:100], 0o600))
	c.awaitMetric("holdfast_tls_reload_failing", func(r *replica, v float64) bool { return (v == 1) == (r == victim) })
	l.awaitProgress()
	must(t, os.WriteFile(broken, good, 0o600))
	c.awaitMetric("holdfast_tls_reload_failing", func(_ *replica, v float64) bool { return v == 0 })
	killed(c, l, victim, 0)
	l.conclude()
}
