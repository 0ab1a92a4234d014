package doctor

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/grpc"
)

// Each reason why a replica cannot be reached has its own message and next step.
func TestConnection(t *testing.T) {
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	secured := httptest.NewUnstartedServer(http.NotFoundHandler())
	secured.EnableHTTP2 = true
	secured.StartTLS()
	t.Cleanup(secured.Close)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	go func() { _ = server.Serve(plain) }()
	t.Cleanup(server.Stop)
	for _, c := range []struct {
		name, addr string
		withTLS    bool
		says       string
	}{
		{"nobody listens", freeAddress(t), false, "refuses connections; is the replica running, and is this its rpc.bind?"},
		{"the port of HTTP", web.Listener.Addr().String(), false, "is this its http.bind?"},
		{"TLS without a certificate", secured.Listener.Addr().String(), false, "--credentials"},
		{"TLS with one", secured.Listener.Addr().String(), true, ""},
		{"plaintext with a certificate", plain.Addr().String(), true, "leave out --credentials"},
		{"plaintext", plain.Addr().String(), false, ""},
	} {
		problem, next := Connection(t.Context(), c.addr, c.withTLS)
		got := problem
		if problem != "" {
			got += "; " + next
		}
		if !strings.Contains(got, c.says) || (got == "") != (c.says == "") {
			t.Errorf("%s: %q, want %q", c.name, got, c.says)
		}
	}
}
