package cluster

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Mutual TLS; peer identity checked against membership.

// testCA issues credentials of one authority.
type testCA struct {
	t         testing.TB
	authority *mtls.Authority
	cluster   string
	dir       string
}

func newTestCA(tb testing.TB) *testCA {
	tb.Helper()
	a, err := mtls.NewAuthority("holdfast", time.Now(), time.Hour)
	if err != nil {
		tb.Fatal(err)
	}
	return &testCA{t: tb, authority: a, cluster: "holdfast", dir: tb.TempDir()}
}

func (v *testCA) of(name string) *mtls.Store {
	v.t.Helper()
	dir := filepath.Join(v.dir, string(mtls.Node), name)
	v.issue(dir, mtls.Node, name, time.Hour)
	s, err := mtls.Open(dir)
	if err != nil {
		v.t.Fatal(err)
	}
	return s
}

func (v *testCA) issue(dir string, kind mtls.Kind, name string, life time.Duration) {
	v.t.Helper()
	cert, key, err := v.authority.Issue(mtls.Request{
		Identity:  mtls.Identity{Cluster: v.cluster, Kind: kind, Name: name},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(life),
	})
	if err != nil {
		v.t.Fatal(err)
	}
	if err := mtls.WriteCredentials(dir, cert, key, v.authority.Certificate()); err != nil {
		v.t.Fatal(err)
	}
}

func withTLS(v *testCA) func(*Config) {
	return func(c *Config) { c.TLS = v.of(c.NodeID) }
}

// commit commits one transition as the client, at the present leader.
func (c *client) commit(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.next(ctx); err != nil {
		t.Fatal(err)
	}
}

// A cluster works over mutual TLS as without: it elects, commits, and a leader
// that is gone is replaced.
func TestClusterOverTLS(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, withTLS(newTestCA(t)))
	c := &client{g: g, session: 1}
	c.commit(t)
	g.crash(g.leader())
	c.commit(t)
}

// Config: a certificate of another node, or of another cluster, is not this node's.
func TestCertificateMustBeOfThisNode(t *testing.T) {
	v := newTestCA(t)
	c := Config{
		NodeID: "a", DataDir: t.TempDir(), Bind: "0.0.0.0:0", Peers: []Peer{{ID: "a", Addr: "127.0.0.1:1"}},
		OnFatal: func(error) {}, TLS: v.of("b"),
	}
	if err := c.Validate(); !errors.Is(err, mtls.ErrIdentity) {
		t.Errorf("another node's certificate: %v", err)
	}
	c.TLS = v.of("a")
	if err := c.Validate(); err != nil {
		t.Errorf("off loopback with TLS: %v", err)
	}
	c.Cluster = "other"
	if err := c.Validate(); !errors.Is(err, mtls.ErrIdentity) {
		t.Errorf("another cluster's certificate: %v", err)
	}
	c.Cluster, c.TLS = "", nil
	if err := c.Validate(); !errors.Is(err, ErrPlaintext) {
		t.Errorf("off loopback without TLS: %v", err)
	}
}

// The peer service: a call speaks for the node of its connection alone.
func TestCallsSpeakForTheirConnection(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, withTLS(newTestCA(t)))
	a, b := g.replicas[0], g.replicas[1]
	conn, err := b.node.id.DialPeerService(a.id, a.cfg.Peers[0].Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	client := peerv1.NewPeerServiceClient(conn)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: b.id}}); err != nil {
		t.Fatalf("in its own name: %v", err)
	}
	for name, call := range map[string]func() error{
		"exchange": func() error {
			_, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: "c"}})
			return err
		},
		"report root": func() error {
			_, err := client.ReportRoot(ctx, &peerv1.ReportRootRequest{Root: &peerv1.Root{Node: "c"}})
			return err
		},
		"confirm term": func() error { _, err := client.ConfirmTerm(ctx, &peerv1.ConfirmTermRequest{Node: "c"}); return err },
		"nobody":       func() error { _, err := client.LeaderGone(ctx, &peerv1.LeaderGoneRequest{}); return err },
	} {
		if err := call(); status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s in another's name: %v", name, err)
		}
	}
}

// After all replicas have reloaded their certificates, new connections work and the cluster survives a failover.
func TestClusterGoesOnThroughReloads(t *testing.T) {
	t.Parallel()
	v := newTestCA(t)
	g := newTCP(t, 3, withTLS(v))
	c := &client{g: g, session: 1}
	c.commit(t)
	for _, r := range g.replicas {
		v.issue(filepath.Join(v.dir, string(mtls.Node), r.id), mtls.Node, r.id, 2*time.Hour)
		if changed, err := r.cfg.TLS.Reload(); !changed || err != nil {
			t.Fatal(changed, err)
		}
	}
	g.crash(g.leader()) // the others dial anew
	c.commit(t)
}
