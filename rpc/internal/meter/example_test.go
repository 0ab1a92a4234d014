package meter_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/tap"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
)

// The meter counts a call of any gRPC service while it is open.
func Example() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	m := meter.New(slog.New(slog.DiscardHandler))
	g := grpc.NewServer(grpc.Creds(m.Credentials(insecure.NewCredentials())), grpc.ReadBufferSize(0),
		grpc.InTapHandle(func(call context.Context, _ *tap.Info) (context.Context, error) {
			return meter.BeginCall(call)
		}))
	go func() { _ = m.Run(ctx) }()

	healthpb.RegisterHealthServer(g, health.NewServer())
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = g.Serve(listener) }()
	defer g.Stop()
	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn := must(grpc.NewClient("passthrough:///"+listener.Addr().String(), plaintext))
	defer func() { _ = conn.Close() }()
	must(must(healthpb.NewHealthClient(conn).Watch(ctx, &healthpb.HealthCheckRequest{})).Recv())
	calls, _ := m.Usage()
	fmt.Println("open calls:", calls)
	// Output:
	// open calls: 1
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
