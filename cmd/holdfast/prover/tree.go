package prover

// No process of a prover outlives its job: a wrapper's forgotten child would hold gigabytes next to the next attempt.

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// guardScript kills its process group when its input closes, which also happens if the worker is killed.
const guardScript = `trap '' TERM; read -r _; kill -s KILL 0`

// killRounds bounds the search for processes that fork while they are being killed.
const killRounds = 16

// killPause lets an exec finish between two searches: during one, a process shows no environment.
const killPause = 10 * time.Millisecond

// tree is a program with all processes that it starts. They share a process group. On Linux, those that leave the
// group, as timeout(1) and daemons do, are found by a mark in their environment.
type tree struct {
	program *os.Process
	group   int
	mark    string
	exited  chan struct{} // closed when the program has exited and its output has ended
	err     error         // of the program; set before exited is closed

	guard    *exec.Cmd // leads the group; nil on a system without a shell
	lifeline io.Closer // the guard's input
}

func startTree(c *exec.Cmd) (*tree, error) {
	t := &tree{mark: "HOLDFAST_ATTEMPT=" + rand.Text(), exited: make(chan struct{})}
	guard := exec.Command("/bin/sh", "-c", guardScript)
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if in, err := guard.StdinPipe(); err == nil && guard.Start() == nil {
		t.guard, t.lifeline, t.group = guard, in, guard.Process.Pid
	}
	c.Env = append(c.Env, t.mark)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: t.group}
	err := child.Start(c, func(exit error) {
		t.err = exit
		close(t.exited)
	})
	if err != nil {
		t.endGuard()
		return nil, err
	}
	if t.program = c.Process; t.guard == nil {
		t.group = c.Process.Pid
	}
	return t, nil
}

func (t *tree) endGuard() {
	if t.guard != nil {
		_ = t.lifeline.Close()
		_ = t.guard.Wait() // it ends by SIGKILL
	}
}

// wait waits at most d for the program to exit.
func (t *tree) wait(d time.Duration) {
	select {
	case <-t.exited:
	case <-time.After(d):
	}
}

// signal sends a signal to each process, and reports whether it found any outside the group. Errors only say that a
// process has exited meanwhile, or belongs to another user.
func (t *tree) signal(s syscall.Signal) (strays bool) {
	_ = syscall.Kill(-t.group, s)
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if group, _ := syscall.Getpgid(pid); group == t.group {
			continue
		}
		if env, _ := os.ReadFile("/proc/" + e.Name() + "/environ"); bytes.Contains(env, []byte(t.mark)) {
			strays = syscall.Kill(pid, s) == nil || strays
		}
	}
	return strays
}

// kill kills all processes, and returns how the program ended.
func (t *tree) kill() error {
	for round := range killRounds {
		if !t.signal(syscall.SIGKILL) && round > 0 {
			break
		}
		time.Sleep(killPause)
	}
	_ = t.program.Kill() // in case it has left the group without its mark
	<-t.exited
	t.endGuard()
	return t.err
}
