package daemon

import (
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
