package relay_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/holdfast-rollup/holdfast/jepsen/relay"
)

// A client loses its server behind a relay, and gets it back.
func Example() {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	r, err := relay.Listen(context.Background(), "127.0.0.1:0", server.Listener.Addr().String(), nil)
	if err != nil {
		panic(err)
	}
	defer r.Close() //nolint:errcheck // the example is over

	for _, rule := range []relay.Rule{{Cut: true}, {}} {
		r.Set("", rule) // without an Identify every dialler is ""
		resp, failed := server.Client().Get("http://" + r.Addr())
		if failed == nil {
			_ = resp.Body.Close()
		}
		fmt.Println("cut:", rule.Cut, "answered:", failed == nil)
	}
	// Output:
	// cut: true answered: false
	// cut: false answered: true
}
