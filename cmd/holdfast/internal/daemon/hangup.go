package daemon

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// IgnoreHangups keeps SIGHUP from killing a server until stop is called. Operators and tools such as logrotate send it
// to ask for a reload, often to all replicas at once.
func IgnoreHangups(log *slog.Logger) (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	var logging sync.WaitGroup
	logging.Go(func() {
		for range hangups {
			log.Warn("SIGHUP is ignored: restart to read the configuration again")
		}
	})
	return func() {
		signal.Stop(hangups)
		close(hangups)
		logging.Wait()
	}
}

// EndOnHangup returns a context that SIGHUP cancels, so that a command cleans up when its terminal closes. Under nohup
// the signal stays ignored.
func EndOnHangup(ctx context.Context) (_ context.Context, stop func()) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	// The hangup also ends a reader such as tee, and the next line of output would then kill this process. SIGPIPE must
	// not cancel the context, because every broken connection raises it too.
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGHUP)
	return ctx, func() {
		cancel()
		signal.Stop(pipes)
	}
}
