package client_test

import (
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
