package main

// Cloud conditions are made outside the measured programs, so they are the same for all. A command runs in a network
// namespace of its own and under a seccomp filter. One loop in its parent holds back every packet and every sync.

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// The delays of a cluster on network volumes in several zones of one region.
const (
	cloudSync      = 2 * time.Millisecond
	cloudRoundTrip = time.Millisecond
)

// insideEnv marks the process that already has a network namespace of its own.
const insideEnv = "HOLDFAST_PEERS_INSIDE"

// runDelayed is the command `delayed`: it runs another command, and all its descendants, with the delays.
func runDelayed(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	f := flag.NewFlagSet("delayed", flag.ContinueOnError)
	f.SetOutput(stderr)
	sync := f.Duration("sync", cloudSync, "added to each fsync and fdatasync")
	roundTrip := f.Duration("round-trip", cloudRoundTrip, "added to each round trip on 127.0.0.1")
	if err := f.Parse(args); err != nil {
		return err
	}
	if f.NArg() == 0 || *sync < 0 || *roundTrip < 0 {
		return errors.New("usage: delayed [-sync DURATION] [-round-trip DURATION] COMMAND...; no duration is negative")
	}
	if os.Getenv(insideEnv) == "" {
		again := interruptible(ctx, "/proc/self/exe", append([]string{"delayed"}, args...)...)
		again.Env, again.SysProcAttr = append(os.Environ(), insideEnv+"=1"), ownNetwork()
		return runChild(again, stdout, stderr, func() {})
	}
	if err := os.Unsetenv(insideEnv); err != nil {
		return err
	}
	packets, err := divertPackets(ctx, *roundTrip/2)
	if err != nil {
		return err
	}
	syncs, err := divertSyncs(*sync)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	err = runChild(interruptible(ctx, f.Arg(0), f.Args()[1:]...), stdout, stderr, func() {
		runFirst() // only now, or the command would inherit the priority
		go func() { cancel(delay(packets, syncs)) }()
	})
	return errors.Join(err, context.Cause(ctx))
}

// ownNetwork gives a process a network namespace. Without privileges, that needs a user namespace too.
func ownNetwork() *syscall.SysProcAttr {
	if os.Geteuid() == 0 {
		return &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}
	}
	return &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWNET | unix.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
	}
}

// runChild starts c, calls started, and waits for c's exit.
func runChild(c *exec.Cmd, stdout, stderr io.Writer, started func()) error {
	c.Stdout, c.Stderr = stdout, stderr
	ended := make(chan error, 1)
	if err := child.Start(c, func(err error) { ended <- err }); err != nil {
		return fmt.Errorf("start %s: %w", c.Path, err)
	}
	started()
	return <-ended
}

// runFirst gives all threads of this process real-time priority, so that busy CPUs do not stretch the delays. Without
// the privilege they keep their priority.
func runFirst() {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.SchedSetAttr(id, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1}, 0)
		}
	}
}
