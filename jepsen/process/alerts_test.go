//go:build linux

package process_test

// Prometheus and Alertmanager watch a cluster by the rules of deploy/prometheus, of which only the durations are shortened.
// An alert counts when Alertmanager has delivered it to a webhook, and has ended when Alertmanager has said so.

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

var causeAlerts = flag.Bool("alerts", false, "run TestAlerts, which needs root, prometheus, prometheus-alertmanager and strace")

// Each alert fires through a fault, and ends with it. Meanwhile `holdfast cluster top` says the same as the rules.
func TestAlerts(t *testing.T) {
	if !*causeAlerts {
		t.Skip("`make test-alerts` runs it")
	}
	for _, x := range incidents() {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			w := watch(t, &x)
			if !x.standing {
				w.pager.await(t, "silence before the fault", x.fires, false)
				w.pager.forget()
			}
			heal := x.cause(w)
			w.pager.await(t, "the alerts", x.fires, true)
			if heal != nil {
				w.awaitTop(x.fires)
				for _, name := range x.spares {
					if slices.Contains(w.pager.delivered(), name) {
						t.Errorf("%s fired", name)
					}
				}
				heal()
			}
			w.awaitCaughtUp() // an alert must not end only because its replica is silent
			w.pager.await(t, "the end of the alerts", x.fires, false)
			t.Logf("delivered: %s", strings.Join(w.pager.delivered(), " "))
		})
	}
}

// A new rule needs an incident.
func TestEveryAlertHasAnIncident(t *testing.T) {
	var covered []string
	for _, x := range incidents() {
		for _, alert := range x.fires {
			covered = append(covered, strings.Fields(alert)[0])
		}
	}
	names := matches(`- alert: (\w+)`, source(t, rulesFile))
	for _, name := range names {
		if !slices.Contains(covered, name) {
			t.Errorf("%s has no incident", name)
		}
	}
	for _, name := range covered {
		if !slices.Contains(names, name) {
			t.Errorf("no rule is called %s", name)
		}
	}
}

const rulesFile = "deploy/prometheus/rules/holdfast.yml"

// source reads a file of the repository.
func source(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", path))
	must(t, err)
	return string(text)
}

// matches returns the first group of each match.
func matches(pattern, text string) (out []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		out = append(out, m[1])
	}
	return out
}

// shorten replaces each duration of the rules, of d seconds, by one of √d/2 seconds. So they keep their order: 30 s become 3 s,
// an hour 30 s. Limits below 15 s are about disks and clocks, and stay.
func shorten(rules string) string {
	for _, place := range []struct{ pattern, unit string }{
		{`(for: |offset |\[)(\d+[smh])\b`, "s"},
		{`(_seconds(?:\{[^}]*\})?\)* [<>] )(\d+)\b`, ""},
		{`(\], )(24 \* 3600)`, ""}, // how far predict_linear looks ahead
	} {
		pattern := regexp.MustCompile(place.pattern)
		rules = pattern.ReplaceAllStringFunc(rules, func(match string) string {
			part := pattern.FindStringSubmatch(match)
			text := strings.Replace(part[2], " * 3600", "h", 1)
			if _, err := strconv.Atoi(text); err == nil {
				text += "s"
			}
			d, _ := time.ParseDuration(text) // the patterns match nothing else
			if d < 15*time.Second {
				return match
			}
			return fmt.Sprintf("%s%.0f%s", part[1], math.Round(math.Sqrt(d.Seconds())/2), place.unit)
		})
	}
	return rules
}

func TestShorten(t *testing.T) {
	got := shorten(`for: 1h; x[15m] offset 1m; min(a_seconds{b="c"}) > 3600; d_seconds > 5; entries > 5000; predict_linear(e[30s], 24 * 3600)`)
	if want := `for: 30s; x[15s] offset 4s; min(a_seconds{b="c"}) > 30; d_seconds > 5; entries > 5000; predict_linear(e[3s], 147)`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// pager is the webhook that Alertmanager delivers to.
type pager struct {
	mu     sync.Mutex                   // guards the fields below
	firing map[string]map[string]string // labels by fingerprint
	names  map[string]bool              // of the alerts that fired since forget
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var message struct {
		Alerts []struct {
			Status, Fingerprint string
			Labels              map[string]string
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range message.Alerts {
		if a.Status == "firing" {
			p.firing[a.Fingerprint], p.names[a.Labels["alertname"]] = a.Labels, true
		} else {
			delete(p.firing, a.Fingerprint)
		}
	}
}

// fires reports whether an alert fires. The alert is a name, and then any labels as NAME=VALUE.
func (p *pager) fires(alert string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, labels := range p.firing {
		if !slices.ContainsFunc(strings.Fields("alertname="+alert), func(want string) bool {
			name, value, _ := strings.Cut(want, "=")
			return labels[name] != value
		}) {
			return true
		}
	}
	return false
}

func (p *pager) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.names)
}

func (p *pager) delivered() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.names))
}

// await waits until all of the alerts fire at one time, or none does.
func (p *pager) await(t *testing.T, what string, alerts []string, firing bool) {
	t.Helper()
	await(t, what, func(context.Context) error {
		for _, alert := range alerts {
			if p.fires(alert) != firing {
				return fmt.Errorf("%s fires: %v; delivered: %v", alert, !firing, p.delivered())
			}
		}
		return nil
	})
}

const (
	prometheusConfig = `
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
scrape_configs: [{job_name: holdfast, static_configs: [%s]}]
`
	alertmanagerConfig = `
route: {receiver: test, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: test, webhook_configs: [{url: %q, send_resolved: true}]}]
`
)

// monitor starts Prometheus and Alertmanager, and returns when Prometheus has scraped every replica.
func (c *cluster) monitor() *pager {
	t := c.t
	t.Helper()
	p := &pager{firing: map[string]map[string]string{}, names: map[string]bool{}}
	webhook := httptest.NewServer(p)
	t.Cleanup(webhook.Close)
	base := freePorts(t)
	prometheus, alertmanager := fmt.Sprintf("127.0.0.1:%d", base+1), fmt.Sprintf("127.0.0.1:%d", base+2)
	var targets []string
	for _, r := range c.replicas {
		targets = append(targets, fmt.Sprintf("{targets: [%q], labels: {instance: %s}}", r.http(), r.id))
	}
	file := func(name, text string) string {
		must(t, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600))
		return filepath.Join(c.dir, name)
	}
	file("rules.yml", shorten(source(t, rulesFile)))
	c.background("prometheus-alertmanager", "--config.file", file("alertmanager.yml", fmt.Sprintf(alertmanagerConfig, webhook.URL)),
		"--storage.path", filepath.Join(c.dir, "alertmanager"), "--web.listen-address", alertmanager, "--cluster.listen-address=")
	c.background("prometheus", "--config.file", file("prometheus.yml", fmt.Sprintf(prometheusConfig, alertmanager, strings.Join(targets, ", "))),
		"--storage.tsdb.path", filepath.Join(c.dir, "prometheus"), "--web.listen-address", prometheus, "--rules.alert.resend-delay", "5s")
	awaitEvery(t, 250*time.Millisecond, "Prometheus to scrape every replica", func(ctx context.Context) error {
		text, err := fetch(ctx, http.MethodGet, prometheus+"/api/v1/query?query=count(holdfast_raft_term)", "", http.Header{})
		if err == nil && !strings.Contains(text, `"3"]`) {
			err = errors.New(text)
		}
		return err
	})
	return p
}

// background runs a program until stop is called or the test ends.
func (c *cluster) background(program string, args ...string) (stop func()) {
	c.t.Helper()
	p := run(c.t, program, filepath.Join(c.dir, filepath.Base(program)+".log"), nil, args...)
	stop = func() {
		_ = p.Signal(os.Kill) // it may have ended already
		p.Wait()
	}
	c.t.Cleanup(stop)
	return stop
}

// awaitTop waits until `holdfast cluster top` names no alert that does not fire, and each of these alerts that it
// knows. It knows HoldfastHeadLagging only by the limits that are not shortened.
func (w *watched) awaitTop(alerts []string) {
	w.t.Helper()
	known := matches(`"(Holdfast\w+)"`, source(w.t, "rpc/internal/alert/rules.go"))
	awaitEvery(w.t, time.Second, "top to say the same as the rules", func(context.Context) error {
		out, _ := w.runLine(w.commandLine("cluster top --count 1")) // it fails without a leader
		named := matches(`ALERT (\w+):`, out)
		for _, name := range named {
			// Only Prometheus has a separate alert for a cluster in which no replica answers.
			if allDown := name == "HoldfastNoLeader" && w.pager.fires("HoldfastClusterDown"); !allDown && !w.pager.fires(name) {
				return fmt.Errorf("only top names %s:\n%s", name, out)
			}
		}
		for _, alert := range alerts {
			name := strings.Fields(alert)[0]
			if !w.pager.fires(alert) {
				return fmt.Errorf("%s has ended before its fault", alert)
			}
			if slices.Contains(known, name) && name != "HoldfastHeadLagging" && !slices.Contains(named, name) {
				return fmt.Errorf("top does not name %s:\n%s", name, out)
			}
		}
		return nil
	})
}
