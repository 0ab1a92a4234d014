package layer1

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// farNodes are endpoints whose host names say how they are slow. Each answers with its chain id, padded with spaces.
type farNodes struct{}

func (farNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	var q struct{ ID json.RawMessage }
	if err := errors.Join(json.NewDecoder(r.Body).Decode(&q), r.Body.Close()); err != nil {
		return nil, err
	}
	answer := io.Reader(strings.NewReader(fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"result":"0x1"}`, q.ID)))
	late := map[string]time.Duration{
		"busy": 12 * time.Second, "hung": time.Hour, "uplink": time.Duration(r.ContentLength>>16) * time.Second,
	}
	if padding := map[string]int{"far": 256 << 10, "endless": 8 << 20}[r.URL.Host]; padding > 0 {
		answer = io.MultiReader(&spaces{r.Context().Done(), padding}, answer)
	}
	select {
	case <-time.After(late[r.URL.Host]):
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(answer)}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// spaces arrive at 16 KiB a second.
type spaces struct {
	done <-chan struct{}
	left int
}

func (s *spaces) Read(p []byte) (int, error) {
	n := copy(p, strings.Repeat(" ", min(s.left, 16<<10)))
	if s.left -= n; n == 0 {
		return 0, io.EOF
	}
	select {
	case <-time.After(time.Duration(n) * time.Second / (16 << 10)):
		return n, nil
	case <-s.done:
		return 0, context.Canceled
	}
}

func TestASlowEndpointIsNotDead(t *testing.T) {
	const replicas = 5 * time.Second // commands configure no timeout
	check := func(c *Client, ctx context.Context) error { return c.CheckChain(ctx) }
	upload := func(c *Client, ctx context.Context) error {
		return c.router.call(ctx, new(string), sendMethod, strings.Repeat("0", 1<<20))
	}
	for name, c := range map[string]struct {
		hosts   string
		timeout time.Duration
		request func(*Client, context.Context) error
		took    time.Duration
		fails   bool
	}{
		"a large answer":             {"far", replicas, check, 16 * time.Second, false},
		"a large transaction":        {"uplink", replicas, upload, 16 * time.Second, false},
		"an endless answer":          {"endless", replicas, check, time.Minute, true},
		"silence":                    {"hung", replicas, check, replicas, true},
		"a command needs the answer": {"busy", 0, check, 12 * time.Second, false},
		"a command gets none":        {"hung", 0, check, 30 * time.Second, true},
		"a command has a quorum":     {"hung good fine", 0, check, 5 * time.Second, false},
		"a replica has a quorum":     {"endless good fine", replicas, check, 5 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := ClientConfig{ChainID: 1, Timeout: c.timeout, Transport: farNodes{}}
				for host := range strings.FieldsSeq(c.hosts) {
					cfg.Endpoints = append(cfg.Endpoints, "http://"+host)
				}
				client, err := NewClient(cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer client.Close()
				began := time.Now()
				err = c.request(client, t.Context())
				if took := time.Since(began).Round(time.Second); (err != nil) != c.fails || took != c.took {
					t.Errorf("%v after %v", err, took)
				}
			})
		})
	}
}
