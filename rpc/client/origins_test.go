package client_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// A page of another origin may call a replica, and read its answers, only if the configuration allows the origin.
func TestHTTPOrigins(t *testing.T) {
	g := startGroup(t, options{replicas: 1})
	const ours, foreign = "https://trade.example", "https://elsewhere.example"
	closed := serveHTTP(t, g.leader(), web.Options{})
	open := serveHTTP(t, g.leader(), web.Options{Origins: []string{ours}})
	for _, c := range []struct {
		name           string
		site           *httpAPI
		method, origin string
		status         int
		shared         bool
	}{
		{"preflight", open, http.MethodOptions, ours, http.StatusNoContent, true},
		{"preflight of a foreign page", open, http.MethodOptions, foreign, http.StatusForbidden, false},
		{"preflight by default", closed, http.MethodOptions, ours, http.StatusForbidden, false},
		{"call", open, http.MethodPost, ours, http.StatusOK, true},
		{"call of a foreign page", open, http.MethodPost, foreign, http.StatusForbidden, false},
		{"call by default", closed, http.MethodPost, ours, http.StatusForbidden, false},
		{"a program's call", open, http.MethodPost, "", http.StatusOK, false},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "_"), func(t *testing.T) {
			for _, path := range []string{"/holdfast.v1.StateService/ListMarkets", "/v1/markets"} {
				method := c.method
				if method == http.MethodPost && path == "/v1/markets" {
					continue // the path takes only GET, where the browser itself hides the answer from the page
				}
				req, err := http.NewRequestWithContext(t.Context(), method, c.site.URL+path, strings.NewReader("{}"))
				if err != nil {
					t.Fatal(err)
				}
				req.Header.Set("Content-Type", "application/json")
				if c.origin != "" {
					req.Header.Set("Origin", c.origin)
					req.Header.Set("Sec-Fetch-Site", "cross-site")
				}
				resp, err := c.site.Client().Do(req)
				if err != nil {
					t.Fatal(err)
				}
				_ = resp.Body.Close()
				allowed := resp.Header.Get("Access-Control-Allow-Origin")
				if resp.StatusCode != c.status || c.shared != (allowed == ours) || !c.shared && allowed != "" {
					t.Errorf("%s: %d, allowed %q", path, resp.StatusCode, allowed)
				}
			}
		})
	}
	for _, text := range []string{"*", "trade.example", "https://trade.example/app", ""} {
		if web.CheckOrigin(text) == nil {
			t.Errorf("%q passes for an origin", text)
		}
	}
}

// What a replica needs behind a proxy that serves plain HTTP at http://book.example:8080: one allowed origin, whichever
// Host the proxy sends, and streams that it does not buffer.
func TestHTTPBehindAProxy(t *testing.T) {
	const page = "http://book.example:8080"
	g := startGroup(t, options{replicas: 1})
	closed, open := serveHTTP(t, g.leader(), web.Options{}), serveHTTP(t, g.leader(), web.Options{Origins: []string{page}})
	for _, c := range []struct {
		site         *httpAPI
		host, origin string
		served       bool
	}{
		{open, "127.0.0.1:7201", page, true},
		{open, "book.example:8080", page, true},
		{open, "Book.example", page, true},
		{open, "book.example:7201", "http://book.example:7201", false},
		{open, "other.example", "", false},
		{closed, "127.0.0.1:7201", page, false},
		{closed, "book.example:8080", page, false},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
			c.site.URL+"/holdfast.v1.SequencerService/WatchHeads", strings.NewReader("\x00\x00\x00\x00\x02{}"))
		if err != nil {
			t.Fatal(err)
		}
		req.Host = c.host
		req.Header.Set("Origin", c.origin)
		req.Header.Set("Content-Type", "application/connect+json")
		resp, err := c.site.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		flags := make([]byte, 1)
		_, err = io.ReadFull(resp.Body, flags) // a refusal is the stream's last envelope, which has a flag
		_ = resp.Body.Close()
		if served := flags[0] == 0; err != nil || served != c.served {
			t.Errorf("host %s, origin %q: served: %t, %v", c.host, c.origin, served, err)
		}
		if c.served && resp.Header.Get("X-Accel-Buffering") != "no" {
			t.Errorf("nginx would buffer a stream with the headers %v", resp.Header)
		}
	}
}
