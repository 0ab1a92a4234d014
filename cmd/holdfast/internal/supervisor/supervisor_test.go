package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"testing"
)

// A supervisor hears READY at once, WATCHDOG only after the loops have answered, and STOPPING at the end.
func TestSupervisorIsTold(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close() //nolint:errcheck // a test's
	words := make(chan string)
	go func() {
		defer close(words)
		b := make([]byte, 64)
		for {
			n, err := l.Read(b)
			if err != nil {
				return
			}
			words <- string(b[:n])
		}
	}()
	env := []string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=3000", "WATCHDOG_PID=7"}
	log := slog.New(slog.DiscardHandler)
	ctx, stop := context.WithCancel(t.Context())
	asked := make(chan error)
	alive := func(ctx context.Context) error {
		select {
		case err := <-asked:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ended := make(chan struct{})
	go func() { New(env, 7, log).Follow(ctx, alive); close(ended) }()
	expect := func(want string) {
		t.Helper()
		if got := <-words; got != want {
			t.Fatalf("heard %q, want %q", got, want)
		}
	}
	expect("READY=1")
	asked <- errors.New("no answer") // sends no WATCHDOG
	asked <- nil
	expect("WATCHDOG=1")
	stop()
	expect("STOPPING=1")
	<-ended

	if s := New(env, 8, log); s.watchdog != 0 {
		t.Errorf("the watchdog of another process counts: %v", s.watchdog)
	}
	if s := New(nil, 7, log); s.socket != "" || s.watchdog != 0 {
		t.Errorf("without a supervisor: %+v", s)
	}
}
