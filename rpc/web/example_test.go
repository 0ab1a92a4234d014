package web_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// A REST path becomes a call of the replica's services, and the call's error an HTTP status.
func Example() {
	ctx := context.Background()
	replicas := must(inprocess.Start(inprocess.Options{}))
	defer func() { _ = replicas.Close() }()
	r := must(replicas.Leader(ctx))
	api := must(server.New(server.Config{NodeID: r.ID, Cluster: r.Node, Machine: r.Machine}))

	handler := must(web.New(api, web.Options{}))
	mux := http.NewServeMux()
	handler.Register(mux)

	for _, path := range []string{"/v1/markets", "/v1/markets/9"} {
		answer := httptest.NewRecorder()
		mux.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, path, http.NoBody))
		var failure struct{ Message string }
		_ = json.Unmarshal(answer.Body.Bytes(), &failure)
		fmt.Printf("%s: %d %q\n", path, answer.Code, failure.Message)
	}
	// Output:
	// /v1/markets: 200 ""
	// /v1/markets/9: 404 "there is no market 9"
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
