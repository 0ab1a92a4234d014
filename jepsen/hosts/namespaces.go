//go:build linux

package main

// A process that waits for a frozen file system cannot be killed, and its namespaces stay with it. So the outer process
// thaws the file systems that a run left, or else the next run does.

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// insideEnv marks the process that runs in namespaces of its own. Its file 3 is a pipe to which it writes nothing: the
// outer process waits for its end.
const insideEnv = "HOLDFAST_HOSTS_INSIDE"

// home is where a run keeps disks and configurations: in memory, and only in its own mount namespace.
const home = "/run/holdfast-hosts"

// isolate runs this program again in namespaces that end with it, and gives its exit status.
func isolate(args []string) (int, error) {
	thawLeftovers()
	ended, mine, err := os.Pipe()
	if err != nil {
		return 0, fmt.Errorf("make a pipe: %w", err)
	}
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), insideEnv+"=1"), []*os.File{mine}
	// Where the kernel divides CPU time among sessions, a session of its own keeps other work from starving the run.
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET, Setsid: true,
	}
	done := make(chan struct{})
	if err = child.Start(cmd, func(error) { close(done) }); err != nil {
		return 0, fmt.Errorf("start in namespaces of its own: %w", err)
	}
	_ = mine.Close()
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		for range signals {
			_ = cmd.Process.Signal(syscall.SIGTERM)
		}
	}()
	_, _ = io.Copy(io.Discard, ended) // until the process inside has closed its files, which it does before it waits for others
	thawLeftovers()
	<-done
	return max(cmd.ProcessState.ExitCode(), 0), killed(cmd.ProcessState)
}

func killed(s *os.ProcessState) error {
	if s.ExitCode() >= 0 {
		return nil
	}
	return fmt.Errorf("the run ended by %v", s)
}

// mountPrivately makes the mounts that the run works on. They are not seen outside.
func mountPrivately() error {
	unix.CloseOnExec(3)
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts to this run: %w", err)
	}
	for _, m := range []struct{ kind, at string }{{"proc", "/proc"}, {"sysfs", "/sys"}, {"tmpfs", "/run"}} {
		if err := unix.Mount(m.kind, m.at, m.kind, 0, ""); err != nil {
			return fmt.Errorf("mount %s at %s: %w", m.kind, m.at, err)
		}
	}
	return os.MkdirAll(home, 0o700)
}

// thawLeftovers thaws the disks of runs that have ended and left processes waiting for them.
func thawLeftovers() {
	tasks, _ := filepath.Glob("/proc/[0-9]*/task/[0-9]*")
	for _, task := range tasks {
		if _, err := os.Readlink(filepath.Join(task, "root/proc/1/exe")); err == nil {
			continue // the first process of its namespace lives, so this may be another run that goes on
		}
		f, err := os.Open(filepath.Join(task, "mountinfo"))
		if err != nil {
			continue
		}
		for lines := bufio.NewScanner(f); lines.Scan(); {
			if fields := strings.Fields(lines.Text()); len(fields) > 4 && strings.HasPrefix(fields[4], home+"/") {
				_ = thaw(filepath.Join(task, "root", fields[4]))
			}
		}
		_ = f.Close()
	}
}
