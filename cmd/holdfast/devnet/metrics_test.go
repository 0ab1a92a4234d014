package devnet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// A name of a metric; a job's name has a hyphen and does not match.
	metricName = regexp.MustCompile(`\b(?:holdfast|process)_[a-z0-9_]+`)
	// A metric with its labels, in a query or in a scrape.
	selector = regexp.MustCompile(`\b((?:holdfast|process)_[a-z0-9_]+)\{([^}]*)\}`)
	matcher  = regexp.MustCompile(`([a-z_]+)(=~|!=|!~|=)"([^"]*)"`)
	// Labels that a result is grouped, joined or named by.
	grouping = regexp.MustCompile(`\b(?:by|on|group_left|ignoring|without) \(([^)]*)\)`)
	naming   = regexp.MustCompile(`\{\{\s*(?:\$labels\.)?([a-z_]+)\s*\}\}`)
)

// exports are the metrics that replicas export, with their labels, as "name", "name.label" and "name.label=value".
type exports map[string]bool

func readExports(t *testing.T, r *replicas) exports {
	t.Helper()
	seen := exports{".job": true, ".instance": true} // Prometheus gives every metric these
	for _, m := range r.members {
		for line := range strings.Lines(scrape(t, m.config.HTTP.Bind)) {
			name := metricName.FindString(line)
			if strings.HasPrefix(line, "#") || name == "" {
				continue
			}
			seen[name] = true
			if with := selector.FindStringSubmatch(line); with != nil {
				for _, l := range matcher.FindAllStringSubmatch(with[2], -1) {
					seen["."+l[1]], seen[name+"."+l[1]], seen[name+"."+l[1]+"="+l[3]] = true, true, true
				}
			}
		}
	}
	return seen
}

// missing lists the metrics and labels that an expression names and no replica exports.
func (e exports) missing(expr string) (out []string) {
	want := func(what string) {
		if !e[what] && !slices.Contains(out, what) {
			out = append(out, what)
		}
	}
	for _, name := range metricName.FindAllString(expr, -1) {
		// These need TLS or rollup mode, so jepsen/process reads them.
		if !strings.HasPrefix(name, "holdfast_tls_") && name != "holdfast_rebuild_left_seconds" {
			want(name)
		}
	}
	for _, s := range selector.FindAllStringSubmatch(expr, -1) {
		for _, l := range matcher.FindAllStringSubmatch(s[2], -1) {
			if l[1] == "job" {
				continue
			}
			want(s[1] + "." + l[1])
			for value := range strings.SplitSeq(l[3], "|") {
				want(s[1] + "." + l[1] + "=" + value)
			}
		}
	}
	for _, pattern := range []*regexp.Regexp{grouping, naming} {
		for _, g := range pattern.FindAllStringSubmatch(expr, -1) {
			for label := range strings.SplitSeq(g[1], ",") {
				if label != "" { // "on ()" names none
					want("." + strings.TrimSpace(label))
				}
			}
		}
	}
	return out
}

// checkWatchedMetrics checks that the replicas export every metric of the alert rules and the dashboards. An alert on a
// missing metric would never fire. A leader and its followers together export all metrics.
func checkWatchedMetrics(t *testing.T, r *replicas) {
	t.Helper()
	deploy := filepath.Join("..", "..", "..", "deploy")
	rules, err := os.ReadFile(filepath.Join(deploy, "prometheus", "rules", "holdfast.yml"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(deploy, "dashboards", "*.json"))
	if err != nil || len(files) != 4 {
		t.Fatalf("dashboards %v: %v", files, err)
	}
	texts := map[string]string{"the alert rules": string(rules)}
	for _, file := range files {
		texts[file] = dashboardQueries(t, file)
	}
	for where, text := range texts {
		if n := len(metricName.FindAllString(text, -1)); n < 9 {
			t.Errorf("%s: only %d metrics", where, n)
		}
	}
	var exported exports // a new leader has some metrics only after it has read L1
	if err = until(t.Context(), startLimit, func(context.Context) error {
		exported = readExports(t, r)
		var errs []error
		for where, text := range texts {
			for _, what := range exported.missing(text) {
				errs = append(errs, fmt.Errorf("%s: no replica exports %s", where, what))
			}
		}
		return errors.Join(errs...)
	}); err != nil {
		t.Error(err)
	}
	for _, wrong := range []string{"holdfast_nonsense", `holdfast_halted{scope="nonsense"}`, `holdfast_halted{nonsense="x"}`, "sum by (nonsense) (x)", "{{nonsense}}"} {
		if exported.missing(wrong) == nil {
			t.Errorf("%s passes", wrong)
		}
	}
}

// dashboardQueries returns a dashboard's queries and their legends.
func dashboardQueries(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	if err = json.Unmarshal(text, &board); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	var all strings.Builder
	for _, p := range board.Panels {
		for _, q := range p.Targets {
			all.WriteString(q.Expr + "\n" + q.LegendFormat + "\n")
		}
	}
	return all.String()
}

func scrape(t *testing.T, addr string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+"/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(resp.Body)
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		t.Fatal(err)
	}
	return string(text)
}
