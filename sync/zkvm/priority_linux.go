package zkvm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// ownSession gives a process a session of its own. So a terminal's signals reach only the replica, which then ends the process.
// Where the kernel divides processor time among sessions, executions do not use up the replica's share.
func ownSession(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// idlePolicy is Linux's SCHED_IDLE. Such a thread yields at once to every other thread that wakes up; one with the lowest nice
// value does not.
const idlePolicy = 5

// lowest is the nice value of a session that gets only the time that others leave.
const lowest = "19"

// StandBack gives this process idle priority: it runs only when no other process wants the processor. Only the executor's process
// calls it. A new thread inherits its policy from the thread that starts it. So StandBack sets the policy of the existing
// threads, and repeats that until all have it.
func StandBack() error {
	var errs []error
	err := os.WriteFile("/proc/self/autogroup", []byte(lowest), 0)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.EAGAIN) { // a kernel without autogroups, or one just set
		errs = append(errs, err)
	}
	for left := true; left; {
		left = false
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			errs = append(errs, err)
		}
		for _, t := range threads {
			id, err := strconv.Atoi(t.Name())
			if err != nil {
				continue
			}
			now, err := unix.SchedGetAttr(id, 0)
			if err != nil || now.Policy == idlePolicy {
				continue // the thread has ended, or has the policy already
			}
			if err := unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: idlePolicy}, 0); err != nil {
				return fmt.Errorf("zkvm: lower the priority: %w", errors.Join(append(errs, err)...))
			}
			left = true
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("zkvm: lower the priority: %w", err)
	}
	return nil
}
