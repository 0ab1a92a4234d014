//go:build linux

package process_test

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	otlp "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"
)

// collector takes OTLP over HTTP.
type collector struct {
	mu    sync.Mutex          // guards spans
	spans map[string][]string // names, by the id of their trace
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var req otlp.ExportTraceServiceRequest
	body, err := io.ReadAll(r.Body)
	if err = errors.Join(err, proto.Unmarshal(body, &req)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range req.GetResourceSpans() {
		for _, scope := range resource.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				id := hex.EncodeToString(s.GetTraceId())
				c.spans[id] = append(c.spans[id], s.GetName())
			}
		}
	}
}

// http is the address of the replica's HTTP, where `holdfast init` puts it.
func (r *replica) http() string {
	host, port, _ := strings.Cut(r.rpc, ":")
	n, _ := strconv.Atoi(port)
	return fmt.Sprintf("%s:%d", host, n+100)
}

// fetch makes a request to an address with its path. Any answer but 200 is an error.
func fetch(ctx context.Context, method, address, body string, header http.Header) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+address, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header = header
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, text)
	}
	return string(text), errors.Join(err, resp.Body.Close())
}

// A caller's trace goes by HTTP to a follower and by gRPC to the leader. It reaches finalized although leadership moves
// meanwhile, and the latency histograms name it.
func TestTraceFromSubmitToFinalized(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	const id = "000102030405060708090a0b0c0d0e0f"
	got := &collector{spans: map[string][]string{}}
	server := httptest.NewServer(got)
	t.Cleanup(server.Close)
	c := newCluster(t, options{env: []string{"HOLDFAST_TRACES_ENDPOINT=" + server.URL, "OTEL_BSP_SCHEDULE_DELAY=100"}})
	c.l1.Stall(true)
	follower := c.followersOf(c.awaitLeader())[0]
	await(t, "a receipt", func(ctx context.Context) error {
		_, err := fetch(ctx, http.MethodPost, follower.http()+"/v1/transitions", `{"key":"traced","transition":{"endImport":{}}}`,
			http.Header{"Content-Type": {"application/json"}, "Traceparent": {"00-" + id + "-0001020304050607-01"}})
		return err
	})
	c.operate("cluster leader transfer")
	c.l1.Stall(false)
	await(t, "the whole trace", func(context.Context) error {
		got.mu.Lock()
		defer got.mu.Unlock()
		names := slices.Compact(slices.Sorted(slices.Values(got.spans[id])))
		if strings.Join(names, " ") != "committed executed finalized proven published sealed submit" {
			return fmt.Errorf("the collector has %v", got.spans)
		}
		return nil
	})
	var metrics strings.Builder
	for _, r := range c.replicas {
		text, err := fetch(t.Context(), http.MethodGet, r.http()+"/metrics", "", http.Header{"Accept": {"application/openmetrics-text"}})
		must(t, err)
		metrics.WriteString(text)
	}
	for _, histogram := range []string{"holdfast_submit_duration_seconds", "holdfast_rpc_duration_seconds"} {
		if !regexp.MustCompile(histogram + `_bucket.* # \{trace_id="` + id).MatchString(metrics.String()) {
			t.Errorf("%s has no exemplar of the trace", histogram)
		}
	}
}
