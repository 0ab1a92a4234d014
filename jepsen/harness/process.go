package harness

import (
	"errors"
	"os"
	"os/exec"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// Process is one run of a program. Its methods may be called concurrently.
type Process struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

// Start starts cmd, and appends its output to the file at logPath. After the process has ended, Start calls then with it,
// unless then is nil.
func Start(cmd *exec.Cmd, logPath string, then func(*Process)) (*Process, error) {
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() //nolint:errcheck // the program has its own descriptor
	cmd.Stdout, cmd.Stderr = log, log
	p := &Process{cmd: cmd, ended: make(chan struct{})}
	if err = child.Start(cmd, func(error) {
		close(p.ended)
		if then != nil {
			then(p)
		}
	}); err != nil {
		return nil, err
	}
	return p, nil
}

// Pid returns the process id.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Ended returns a channel that is closed when the process has ended.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Running reports whether the process runs. A nil Process does not.
func (p *Process) Running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Signal sends a signal. It is no error if the process has ended already.
func (p *Process) Signal(s os.Signal) error {
	if err := p.cmd.Process.Signal(s); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// Wait waits for the end of the process, and returns its exit status, or -1 if a signal ended it.
func (p *Process) Wait() int {
	<-p.ended
	return p.cmd.ProcessState.ExitCode()
}
