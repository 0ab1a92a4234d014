package web_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// Each protocol gets the gRPC server's own answer, and a request in none of them is refused.
func TestProtocols(t *testing.T) {
	replicas := must(inprocess.Start(inprocess.Options{}))
	t.Cleanup(func() { _ = replicas.Close() })
	r := must(replicas.Leader(t.Context()))
	api := must(server.New(server.Config{NodeID: r.ID, Cluster: r.Node, Machine: r.Machine}))
	mux := http.NewServeMux()
	must(web.New(api, web.Options{})).Register(mux)

	const market, json = "POST /holdfast.v1.StateService/GetMarket", "application/json"
	for name, c := range map[string]struct {
		request, kind, body, timeoutMs string
		status                         int
		says                           string // in the body, or else in gRPC's status
		whole                          bool   // it must have a length
	}{
		"REST":           {request: "GET /v1/markets", status: 200, says: `"markets"`, whole: true},
		"details":        {request: "GET /v1/markets/9", status: 404, says: `"NOT_FOUND"`, whole: true},
		"no path":        {request: "GET /v1/gone", status: 501, says: "/v1/gone"},
		"another verb":   {request: "GET /v1/transitions", status: 405},
		"REST is JSON":   {request: "POST /v1/transitions", kind: "application/proto", body: "{}", status: 501},
		"no body":        {request: market, kind: json, status: 400, says: `"message":"proto:`},
		"binary":         {request: market, kind: "application/proto", body: "\x08\x09", status: 404, says: "market 9"},
		"server decodes": {request: market, kind: "application/proto", body: "\xff", status: 400, says: `"INVALID"`},
		"gRPC-Web": {
			request: market, kind: "application/grpc-web", body: "\x00\x00\x00\x00\x02\x08\x09",
			status: 200, says: "market 9",
		},
		"longest timeout": {request: market, kind: json, body: `{"market":9}`, timeoutMs: "9999999999", status: 404},
		"server's timeout": {
			request: market, kind: json, body: `{"market":9,"read":{"minIndex":"999999"}}`, timeoutMs: "300",
			status: 504, says: "deadline exceeded",
		},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		request := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(c.body))
		request.Header.Set("Content-Type", c.kind)
		if c.timeoutMs != "" {
			request.Header.Set("Connect-Timeout-Ms", c.timeoutMs)
		}
		answer := httptest.NewRecorder()
		mux.ServeHTTP(answer, request)
		said := answer.Body.String() + answer.Header().Get("Grpc-Message")
		if answer.Code != c.status || !strings.Contains(said, c.says) {
			t.Errorf("%s: %d %s, want %d %s", name, answer.Code, said, c.status, c.says)
		}
		if length := answer.Header().Get("Content-Length"); c.whole && length != strconv.Itoa(answer.Body.Len()) {
			t.Errorf("%s: a length of %q for %d bytes", name, length, answer.Body.Len())
		}
	}
}
