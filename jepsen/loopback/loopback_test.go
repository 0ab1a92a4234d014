package loopback_test

import (
	"errors"
	"net"
	"testing"

	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// A port lies below the range of outgoing connections, and can be bound again.
func TestListen(t *testing.T) {
	for range 20 {
		l, err := loopback.Listen()
		if err != nil {
			t.Fatal(err)
		}
		address := l.Addr().(*net.TCPAddr)
		if !address.IP.IsLoopback() || address.Port < 20_000 || address.Port >= 32_000 {
			t.Errorf("listens on %s", address)
		}
		if err = l.Close(); err != nil {
			t.Fatal(err)
		}
		again, err := net.Listen("tcp", address.String())
		if err != nil {
			t.Fatal(err)
		}
		_ = again.Close()
	}
}

// Listen does not give out a closed port again. Among 400 random ports, one would repeat by chance.
func TestAClosedPortIsNotGivenAgain(t *testing.T) {
	given := map[string]bool{}
	for range 400 {
		l, err := loopback.Listen()
		if err != nil {
			t.Fatal(err)
		}
		if given[l.Addr().String()] {
			t.Errorf("%s is given twice", l.Addr())
		}
		given[l.Addr().String()] = true
		if err = l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// No port is in two blocks at a time.
func TestBlock(t *testing.T) {
	owner := map[int]int{}
	var releases []func() error
	for range 40 {
		base, release, err := loopback.Block()
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, release)
		for _, offset := range []int{0, 50, 100, 200} {
			for i := 1; i <= 9; i++ {
				if other, taken := owner[base+offset+i]; taken {
					t.Errorf("port %d is in the blocks %d and %d", base+offset+i, other, base)
				}
				if base+offset+i >= 17_000 {
					t.Fatalf("block %d reaches the ports of the recorded releases", base)
				}
				owner[base+offset+i] = base
			}
		}
	}
	for _, release := range releases {
		if err := release(); err != nil {
			t.Error(err)
		}
	}
}

// A call and its answer pass through Carry, whose error reaches the caller. A stream cannot be opened.
func TestConn(t *testing.T) {
	server, lost := health.NewServer(), error(nil)
	server.SetServingStatus("a", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	c := grpc_health_v1.NewHealthClient(loopback.Conn{Service: &grpc_health_v1.Health_ServiceDesc, Carry: func(call func(any) error) error {
		return errors.Join(call(server), lost)
	}})
	q := &grpc_health_v1.HealthCheckRequest{Service: "a"}
	if got, err := c.Check(t.Context(), q); err != nil || got.GetStatus() != grpc_health_v1.HealthCheckResponse_NOT_SERVING {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := c.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: "b"}); err == nil {
		t.Error("the server's error was lost")
	}
	if _, err := c.Watch(t.Context(), q); err == nil {
		t.Error("a stream was opened")
	}
	lost = errors.New("lost")
	if _, err := c.Check(t.Context(), q); !errors.Is(err, lost) {
		t.Errorf("a lost answer: %v", err)
	}
}
