package transport

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// members is a Members in which one replica is expected at every address.
type members struct {
	ids []string
	at  string

	leaderless bool
}

func (m members) Leaderless() bool { return m.leaderless }

func (m members) Peer(id string) (storage.Peer, bool) {
	return storage.Peer{ID: id}, slices.Contains(m.ids, id)
}

func (m members) IDAt(string) (string, bool) { return m.at, m.at != "" }

// authority returns a function that issues credentials of a new authority.
func authority(t *testing.T) func(kind mtls.Kind, name string) *mtls.Store {
	t.Helper()
	ca, err := mtls.NewAuthority("holdfast", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return func(kind mtls.Kind, name string) *mtls.Store {
		dir := t.TempDir()
		cert, key, issueErr := ca.Issue(mtls.Request{
			Identity:  mtls.Identity{Cluster: "holdfast", Kind: kind, Name: name},
			NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		})
		writeErr := mtls.WriteCredentials(dir, cert, key, ca.Certificate())
		store, openErr := mtls.Open(dir)
		if failed := errors.Join(issueErr, writeErr, openErr); failed != nil {
			t.Fatal(failed)
		}
		return store
	}
}

// identity returns a replica of the cluster a, b, c, which expects a wherever it dials.
func identity(node string, own *mtls.Store) *Identity {
	return &Identity{
		Node: node, Cluster: "holdfast", TLS: own, Members: members{ids: []string{"a", "b", "c"}, at: "a"},
		Lineage: func() [16]byte { return [16]byte{1} }, Excluded: func() bool { return false },
		Compare: func(string, time.Time) error { return nil },
	}
}

// testListener is the listener of replica a.
type testListener struct {
	*Listener
	t       *testing.T
	of      func(mtls.Kind, string) *mtls.Store
	addr    string
	refused chan error
}

func newTestListener(t *testing.T, withTLS bool) *testListener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := &testListener{t: t, of: authority(t), addr: l.Addr().String(), refused: make(chan error, 256)}
	id := identity("a", nil)
	if withTLS {
		id.TLS = g.of(mtls.Node, "a")
	}
	g.Listener = Listen(l, id, func(_ string, err error) { g.refused <- err })
	t.Cleanup(func() { _ = g.Close() })
	return g
}

// attempt dials as node with the credentials, and returns the errors of both ends.
func (g *testListener) attempt(node string, own *mtls.Store) (dialed, refused error) {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), time.Minute)
	defer cancel()
	conn, err := identity(node, own).Dial(ctx, KindLiveness, g.addr)
	if err == nil {
		_ = conn.Close()
		return nil, nil
	}
	select {
	case refused = <-g.refused:
	case <-ctx.Done():
	}
	return err, refused
}

func TestAttemptsAtTheRaftListener(t *testing.T) {
	g := newTestListener(t, true)
	if dialed, refused := g.attempt("b", g.of(mtls.Node, "b")); dialed != nil || refused != nil {
		t.Fatalf("a member: %v, %v", dialed, refused)
	}
	stranger := authority(t)
	for _, c := range []struct {
		name, node string
		own        *mtls.Store
		refusal    error
		says       string
	}{
		{"another name", "c", g.of(mtls.Node, "b"), mtls.ErrIdentity, `node "b" says hello as "c"`},
		{"a client's certificate", "b", g.of(mtls.Client, "b"), mtls.ErrIdentity, "no replica"},
		{"a node that is no member", "z", g.of(mtls.Node, "z"), nil, "not a member"},
		{"another authority", "b", stranger(mtls.Node, "b"), nil, ""},
		{"plaintext", "b", nil, ErrPlaintext, ""},
	} {
		dialed, refused := g.attempt(c.node, c.own)
		if dialed == nil || refused == nil && c.name != "another authority" {
			t.Errorf("%s: dialled %v, refused %v", c.name, dialed, refused)
			continue
		}
		if c.refusal != nil && !errors.Is(refused, c.refusal) ||
			c.says != "" && !strings.Contains(refused.Error(), c.says) {
			t.Errorf("%s: refused with %v", c.name, refused)
		}
		if c.name == "plaintext" && !errors.Is(dialed, ErrPlaintext) {
			t.Errorf("plaintext: the dialler is told %v", dialed)
		}
	}
}

// A dial succeeds only if the member of that address answers.
func TestDialKnowsWhomItWants(t *testing.T) {
	g := newTestListener(t, true)
	id := identity("b", g.of(mtls.Node, "b"))
	id.Members = members{at: "c"}
	if _, err := id.Dial(t.Context(), KindRaft, g.addr); !errors.Is(err, mtls.ErrIdentity) {
		t.Errorf("another node answers at the address: %v", err)
	}
	id.Members = members{}
	if _, err := id.Dial(t.Context(), KindRaft, g.addr); err == nil {
		t.Error("an address that no member has was dialled")
	}
}

// A plaintext listener refuses a peer with TLS, and says why.
func TestTLSToAPlaintextListener(t *testing.T) {
	g := newTestListener(t, false)
	_, refused := g.attempt("b", g.of(mtls.Node, "b"))
	if refused == nil || !strings.Contains(refused.Error(), "speaks TLS and this node has no credentials") {
		t.Errorf("refused with %v", refused)
	}
}

// Slow-loris: connections that say nothing do not keep a member out.
func TestSilentConnectionsDoNotKeepMembersOut(t *testing.T) {
	g := newTestListener(t, true)
	var silent []net.Conn
	for range 2 * maxHandshakes {
		c, err := net.Dial("tcp", g.addr)
		if err != nil {
			t.Fatal(err)
		}
		silent = append(silent, c)
	}
	if dialed, _ := g.attempt("b", g.of(mtls.Node, "b")); dialed != nil {
		t.Errorf("a member: %v", dialed)
	}
	// The listener has closed the oldest ones itself, and did not wait for their timeout.
	if err := <-g.refused; !errors.Is(err, net.ErrClosed) {
		t.Errorf("the first silent connection ended with %v", err)
	}
	for _, c := range silent {
		_ = c.Close()
	}
}

// Every request of the peer service names its caller.
func TestEveryPeerCallHasAClaim(t *testing.T) {
	d, err := protoregistry.GlobalFiles.FindDescriptorByName("holdfast.peer.v1.PeerService")
	if err != nil {
		t.Fatal(err)
	}
	methods := d.(protoreflect.ServiceDescriptor).Methods()
	for i := range methods.Len() {
		m := methods.Get(i)
		if m.IsStreamingClient() || m.IsStreamingServer() {
			t.Errorf("%s is a stream: the interceptor sees unary calls alone", m.FullName())
		}
		kind, err := protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName())
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := callerOf(kind.New().Interface()); !ok {
			t.Errorf("%s: peerauth.go does not know for whom a %s speaks", m.FullName(), m.Input().Name())
		}
	}
}

// The hello is refused unless it is whole and from a member.
func TestStrangersAreRefused(t *testing.T) {
	t.Parallel()
	g := newTestListener(t, false)
	good := hello{kind: KindRaft, cluster: clusterID("holdfast"), node: "a"}
	for name, h := range map[string][]byte{
		"http":            []byte("GET / HTTP/1.1\r\nHost: here.example.org\r\n\r\n"),
		"not a member":    hello{kind: KindRaft, cluster: good.cluster, node: "z"}.encode(),
		"another cluster": hello{kind: KindGRPC, cluster: clusterID("x"), node: "a"}.encode(),
		"another lineage": hello{kind: KindGRPC, cluster: good.cluster, lineage: [16]byte{2}, node: "a"}.encode(),
		"no node":         hello{kind: KindGRPC, cluster: good.cluster}.encode(),
	} {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", g.addr)
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write(h); err != nil {
			t.Fatal(err)
		}
		var answer [1]byte
		if n, err := conn.Read(answer[:]); err == nil && n == 1 && answer[0] == helloAccept {
			t.Errorf("%s is accepted", name)
		}
		_ = conn.Close()
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	conn, err := identity("b", nil).Dial(ctx, KindGRPC, g.addr)
	if err != nil {
		t.Fatalf("a member: %v", err)
	}
	_ = conn.Close()
}

func FuzzReadHello(f *testing.F) {
	f.Add(hello{kind: KindRaft, cluster: clusterID("x"), lineage: [16]byte{3}, node: "a"}.encode())
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := readHello(bytes.NewReader(b))
		if err == nil && !bytes.HasPrefix(b, h.encode()) {
			t.Fatal("a hello has two encodings")
		}
	})
}

// A replica without a leader may have missed the caller's addition. It hears the caller, but takes no Raft message.
func TestAStrangerIsHeardOnlyWithoutALeader(t *testing.T) {
	for _, leaderless := range []bool{false, true} {
		id := identity("a", nil)
		id.Members = members{leaderless: leaderless}
		for _, kind := range []Kind{KindRaft, KindGRPC, KindLiveness} {
			answer, _ := id.checkHello(hello{kind: kind, cluster: clusterID("holdfast"), node: "z"})
			if want := leaderless && kind != KindRaft; (answer == helloAccept) != want {
				t.Errorf("leaderless %t, kind %c: answer %d", leaderless, kind, answer)
			}
		}
	}
	ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: helloInfo{node: "z", known: func() bool { return false }}})
	for req, want := range map[any]bool{
		&peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: "z"}}: true, &peerv1.ExecuteRequest{Node: "z"}: false,
	} {
		_, err := checkCaller(ctx, req, nil, func(context.Context, any) (any, error) { return req, nil })
		if (err == nil) != want {
			t.Errorf("%T: %v", req, err)
		}
	}
}
