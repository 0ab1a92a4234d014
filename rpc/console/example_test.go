package console_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/holdfast-rollup/holdfast/rpc/console"
)

// The page and its files are in the binary.
func Example() {
	mux := http.NewServeMux()
	mux.Handle("GET /", console.Handler())

	for _, path := range []string{"/", "/console.js"} {
		answer := httptest.NewRecorder()
		mux.ServeHTTP(answer, httptest.NewRequestWithContext(context.Background(), http.MethodGet, path, http.NoBody))
		fmt.Println(path, answer.Code, answer.Header().Get("Content-Type"))
	}
	// Output:
	// / 200 text/html; charset=utf-8
	// /console.js 200 text/javascript; charset=utf-8
}
