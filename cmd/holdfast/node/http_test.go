package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// healthy is a replica that is caught up. It treats the organizational units of a certificate as roles.
type healthy struct{}

func (healthy) Fatal() error               { return nil }
func (healthy) Ready(context.Context) bool { return true }
func (healthy) Permits(p mtls.Peer, need server.Role) bool {
	return slices.Contains(p.Units, string(need))
}

// startHTTP serves HTTP until the test ends.
func startHTTP(t *testing.T, credentials *mtls.Store) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &httpServer{profiles: true, metrics: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), machine: healthy{}, ready: healthy{}, roles: healthy{}, credentials: credentials}
	s.origins = []string{"http://proxy.example"}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.serve(ctx, l) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// Metrics, the console and profiles are for identities with a role; health is for everybody.
func TestHTTPAsksForRoles(t *testing.T) {
	authority, err := mtls.NewAuthority("holdfast", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := mtls.NewAuthority("holdfast", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	write := func(a *mtls.Authority, kind mtls.Kind, name string, units ...string) string {
		cert, key, issueErr := a.Issue(mtls.Request{
			Identity: mtls.Identity{Cluster: "holdfast", Kind: kind, Name: name}, Units: units, Hosts: []string{"127.0.0.1"},
			NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		})
		dir := filepath.Join(root, name)
		if issueErr = errors.Join(issueErr, mtls.WriteCredentials(dir, cert, key, a.Certificate())); issueErr != nil {
			t.Fatal(issueErr)
		}
		return dir
	}
	own, err := mtls.Open(write(authority, mtls.Node, "node1"))
	if err != nil {
		t.Fatal(err)
	}
	addr := startHTTP(t, own)
	get := func(dir, path string) string {
		config := &tls.Config{InsecureSkipVerify: true}
		if dir != "" {
			pair, pairErr := tls.LoadX509KeyPair(filepath.Join(dir, mtls.CertificateFile), filepath.Join(dir, mtls.KeyFile))
			if pairErr != nil {
				t.Fatal(pairErr)
			}
			config.Certificates = []tls.Certificate{pair}
		}
		c := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
		req, reqErr := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+addr+path, http.NoBody)
		if reqErr != nil {
			t.Fatal(reqErr)
		}
		resp, doErr := c.Do(req)
		if doErr != nil {
			return "refused"
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
		return fmt.Sprint(resp.StatusCode)
	}
	for _, c := range []struct{ name, dir, health, metrics, profiles string }{
		{"nobody", "", "200", "401", "401"},
		{"a reader", write(authority, mtls.Client, "r", "reader"), "200", "200", "403"},
		{"an operator", write(authority, mtls.Client, "o", "reader", "operator"), "200", "200", "200"},
		{"without a role", write(authority, mtls.Client, "n"), "200", "403", "403"},
		{"another authority's", write(stranger, mtls.Client, "s", "operator"), "refused", "refused", "refused"},
	} {
		for path, want := range map[string]string{"/healthz": c.health, "/readyz": c.health, "/metrics": c.metrics, "/": c.metrics, "/debug/pprof/cmdline": c.profiles} {
			if got := get(c.dir, path); got != want {
				t.Errorf("%s asks for %s: %s, want %s", c.name, path, got, want)
			}
		}
	}
}

// A page whose name resolves to loopback reads neither metrics nor profiles. A scraper may use any name.
func TestHTTPRefusesForeignPages(t *testing.T) {
	addr := startHTTP(t, nil)
	for _, c := range []struct {
		host, header, value string
		want                int
	}{
		{"page.example", "User-Agent", "Mozilla/5.0", http.StatusForbidden},
		{"page.example", "Accept-Language", "", http.StatusForbidden},
		{"localhost:7201", "User-Agent", "Mozilla/5.0", http.StatusOK},
		{"proxy.example", "User-Agent", "Mozilla/5.0", http.StatusOK},
		{"this-machine:7201", "User-Agent", "Prometheus/2.42.0", http.StatusOK},
	} {
		for _, path := range []string{"/metrics", "/debug/pprof/cmdline", "/"} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+path, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			req.Host, req.Close = c.host, true
			req.Header.Set(c.header, c.value)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if resp.StatusCode != c.want {
				t.Errorf("%s of %+v: %d", path, c, resp.StatusCode)
			}
		}
	}
}

// The server closes a connection whose headers are too large or never end.
func TestHTTPBoundsHeaders(t *testing.T) {
	addr := startHTTP(t, nil)
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err = io.WriteString(c, "GET /metrics HTTP/1.1\r\nHost: x\r\nX-Large: "+strings.Repeat("x", 64<<10)+"\r\n\r\n"); err == nil {
		answer := make([]byte, 12)
		if _, err = io.ReadFull(c, answer); err == nil && string(answer) != "HTTP/1.1 431" {
			t.Errorf("large headers: %q", answer)
		}
	}
	slow, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = slow.Close() }()
	if _, err := io.WriteString(slow, "GET /metrics HTTP/1.1\r\nHost:"); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, slow) // returns because the server ends it
}

// The runtime samples contention only if http.profiles is set.
func TestProfilesOfWaiting(t *testing.T) {
	before := runtime.SetMutexProfileFraction(0)
	defer runtime.SetMutexProfileFraction(before)
	defer runtime.SetBlockProfileRate(0)
	for _, wanted := range []bool{false, true} {
		cfg := config.Default()
		cfg.HTTP.Profiles = wanted
		newHTTPServer(&cfg, prometheus.NewRegistry(), healthy{}, nil, nil, nil)
		if got := runtime.SetMutexProfileFraction(-1) > 0; got != wanted {
			t.Errorf("http.profiles %v: the runtime samples contention: %v", wanted, got)
		}
	}
}

// Plaintext HTTP serves the API only where gRPC serves it in plaintext too.
func TestHTTPOpensTheAPIAsGRPC(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*config.Config)
		open bool
	}{
		{"on loopback", func(*config.Config) {}, true},
		{"off loopback, for metrics", func(c *config.Config) { c.HTTP.Bind, c.HTTP.Insecure = "0.0.0.0:7201", true }, false},
		{"off loopback, on a network of one's own", func(c *config.Config) { c.HTTP.Bind, c.HTTP.Insecure, c.Raft.Insecure = "0.0.0.0:7201", true, true }, true},
		{"plaintext beside TLS", func(c *config.Config) { c.TLS.Directory = "tls" }, false},
		{"with TLS", func(c *config.Config) { c.TLS.Directory, c.HTTP.TLS = "tls", true }, true},
	} {
		cfg := config.Default()
		c.set(&cfg)
		if o := apiOptions(&cfg, nil); (o.Closed == "") != c.open {
			t.Errorf("%s: closed %q, want open: %v", c.name, o.Closed, c.open)
		}
	}
}

func TestWhyUnready(t *testing.T) {
	for want, s := range map[string]cluster.Status{
		"no leader":          {NoVote: true},
		"waits for its vote": {LeaderID: "a", NoVote: true},
		"not caught up":      {LeaderID: "a", NoVote: true, ReadReplica: true},
	} {
		if got := whyUnready(s); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
