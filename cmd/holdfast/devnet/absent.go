package devnet

// Users kill replicas to see a failover. Such a replica stays down until they start it again, in a process that the run
// does not own. A replica that crashes or exits with an error still fails the run.

import (
	"errors"
	"net"
	"os/exec"
	"slices"
)

var errDown = errors.New("the replica is down")

// stoppedBySignal reports whether the result of a replica's process says that a signal ended it. A replica exits with
// status 0 only after SIGINT or SIGTERM.
func stoppedBySignal(result error) bool {
	exit, ok := errors.AsType[*exec.ExitError](result)
	return result == nil || ok && !exit.Exited()
}

// down reports whether a user has stopped the replica, and has not started it again.
func (m *member) down() bool {
	if !m.stopped.Load() {
		return false
	}
	conn, err := net.DialTimeout("tcp", m.config.RPC.Bind, askLimit)
	if err == nil {
		_ = conn.Close() // it only showed that the replica listens
	}
	return err != nil
}

// restartCommand returns the command line that starts the replica again.
func (m *member) restartCommand() string { return commandLine("node", "--config", m.path) }

// up returns the members that are not down.
func (r *replicas) up() []*member { return slices.DeleteFunc(slices.Clone(r.members), (*member).down) }

func (r *replicas) hasQuorum() bool { return len(r.up()) > len(r.members)/2 }

// restoreQuorum restarts replicas that are down until a majority runs. Without one a run could never drain.
func (r *replicas) restoreQuorum() error {
	missing := len(r.members)/2 + 1 - len(r.up())
	for _, m := range r.members {
		if missing > 0 && m.down() {
			if err := r.start(m); err != nil {
				return err
			}
			missing--
		}
	}
	return nil
}

// stoppedByUsers returns the ids of the replicas that users have stopped: those that are down, and those that run in a
// user's process now.
func (r *replicas) stoppedByUsers() (down, restarted []string) {
	down, restarted = []string{}, []string{}
	for _, m := range r.members {
		if m.down() {
			down = append(down, m.config.Node.ID)
		} else if m.stopped.Load() {
			restarted = append(restarted, m.config.Node.ID)
		}
	}
	return down, restarted
}
