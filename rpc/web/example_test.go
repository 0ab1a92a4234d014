package web_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// A REST path becomes a call of the replica's services, and the call's error an HTTP status.
func Example() {
	ctx := context.Background()
	node, machine, stop := startReplica(ctx)
	defer stop()
	api := must(server.New(server.Config{NodeID: "node1", Cluster: node, Machine: machine}))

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

// startReplica starts a cluster of one replica; package cluster explains how.
func startReplica(ctx context.Context) (node *cluster.Node, machine *fsm.Machine, stop func()) {
	dir, listener := must(os.MkdirTemp("", "holdfast-example")), must(net.Listen("tcp", "127.0.0.1:0"))
	fatal := func(err error) { panic(err) }
	machine = fsm.New(fsm.Config{OnFatal: fatal})
	node = must(cluster.Open(ctx, cluster.Config{
		NodeID: "node1", DataDir: dir, Listener: listener, OnFatal: fatal,
		HeartbeatTimeout: 50 * time.Millisecond, DiskHangLimit: time.Minute,
		Peers:   []cluster.Peer{{ID: "node1", Addr: listener.Addr().String()}},
		Genesis: command.Genesis{ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions)},
	}, machine, slog.New(slog.DiscardHandler)))
	for !node.IsLeader() {
		time.Sleep(time.Millisecond)
	}
	return node, machine, func() { _, _ = node.Close(context.Background()), os.RemoveAll(dir) }
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
