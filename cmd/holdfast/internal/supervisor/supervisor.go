// Package supervisor reports a replica's state to the service manager that runs it.
//
//	go supervisor.New(os.Environ(), os.Getpid(), log).Follow(ctx, alive)
package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
)

// A supervisor such as systemd learns by sd_notify(3) that the replica serves, that its loops answer, and that it stops.
// It restarts the replica if the loops have not answered for the time of its watchdog.

// Supervisor is the process that started this one and expects its notifications.
type Supervisor struct {
	socket   string        // empty if no supervisor listens
	watchdog time.Duration // the longest time that the supervisor waits for a message; 0 without a watchdog
	log      *slog.Logger
}

// New returns the supervisor that the environment names for this process. There may be none.
func New(env []string, pid int, log *slog.Logger) *Supervisor {
	s := &Supervisor{socket: shell.Getenv(env, "NOTIFY_SOCKET"), log: log}
	if named := shell.Getenv(env, "WATCHDOG_PID"); named == "" || named == strconv.Itoa(pid) {
		us, _ := strconv.ParseUint(shell.Getenv(env, "WATCHDOG_USEC"), 10, 63) // without a number there is no watchdog
		s.watchdog = time.Duration(us) * time.Microsecond
	}
	return s
}

// Follow tells the supervisor that the replica serves. Until ctx ends it then reports each time that alive has returned
// nil.
func (s *Supervisor) Follow(ctx context.Context, alive func(context.Context) error) {
	s.notify("READY=1")
	defer s.notify("STOPPING=1")
	if s.watchdog <= 0 {
		<-ctx.Done()
		return
	}
	interval := s.watchdog / 3
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		asked, cancel := context.WithTimeout(ctx, interval)
		err := alive(asked)
		cancel()
		if err == nil {
			s.notify("WATCHDOG=1")
		} else if ctx.Err() == nil {
			s.log.Error("the replica's own loops do not answer; without an answer the supervisor starts it again", "limit", s.watchdog, "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// notify sends one message. A failure is only logged: the supervisor's own timeouts then apply.
func (s *Supervisor) notify(message string) {
	if s.socket == "" {
		return
	}
	if err := sendDatagram(s.socket, message); err != nil {
		s.log.Warn("the supervisor cannot be told", "word", message, "error", err)
	}
}

func sendDatagram(socket, message string) error {
	conn, err := net.Dial("unixgram", socket) // as in sd_notify, a name that begins with @ is an abstract one
	if err != nil {
		return fmt.Errorf("reach NOTIFY_SOCKET: %w", err)
	}
	defer conn.Close() //nolint:errcheck // the datagram is sent, or not
	_, err = conn.Write([]byte(message))
	return err
}
