//go:build linux

package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/clock"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/child"
)

// host is a machine with a replica on it, or a spare one.
type host struct {
	id      string // of the replica
	number  int    // in the network
	disk    *disk
	program string
	config  string // file
	log     string // file
	env     []string

	mu     sync.Mutex // guards the fields below
	extra  []string   // environment of the runs that begin now
	off    bool       // the replica is not started again
	exits  int        // how often the replica has ended by itself
	offset time.Duration
	run    *harness.Process
}

func (h *host) raft() string { return address(h.number) + ":7001" }
func (h *host) rpc() string  { return address(h.number) + ":7101" }

func (h *host) data() string { return filepath.Join(h.disk.dir, "data") }

// wipe deletes the replica's data directory.
func (h *host) wipe() error { return child.RemoveAll(h.data()) }

// restartAfter is how long a host waits before it starts a replica again that has ended by itself, as systemd does.
const restartAfter = time.Second

// start switches the host on. Its replica runs from now on, and again whenever it ends, until stop. The environment is for
// these runs.
func (h *host) start(env ...string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.off, h.extra = false, env
	return h.launch()
}

// joined makes later runs of the replica those of an ordinary member.
func (h *host) joined() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.extra = nil
}

// launch starts the replica. The caller holds mu.
func (h *host) launch() error {
	cmd := exec.Command("nsenter", "--net=/run/netns/"+namespace(h.number), "--", h.program, "node", "--config", h.config)
	cmd.Env = slices.Concat(os.Environ(), []string{"HOLDFAST_NODE_DATA_DIR=" + h.data()}, h.env, h.extra)
	p, err := harness.Start(cmd, h.log, h.relaunch)
	if err != nil {
		return fmt.Errorf("start %s: %w", h.id, err)
	}
	h.run = p
	if h.offset != 0 {
		return h.shift()
	}
	return nil
}

// relaunch starts the replica again after its process has ended, unless the host is off or runs another process by then.
func (h *host) relaunch(p *harness.Process) {
	time.Sleep(restartAfter)
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.off && h.run == p {
		h.exits++
		_ = h.launch() // if this fails, the checks find that the replica is missing
	}
}

func (h *host) exitCount() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.exits
}

// shift gives the running replica the host's clock. The caller holds mu.
func (h *host) shift() error {
	pid := h.run.Pid()
	for { // nsenter becomes the program
		name, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
		if err != nil || name == h.program {
			break
		}
		time.Sleep(time.Millisecond)
	}
	return clock.Shift(pid, h.offset)
}

// setClock shifts the host's clock by an offset from the true time.
func (h *host) setClock(offset time.Duration) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.offset = offset
	if !h.run.Running() {
		return nil
	}
	return h.shift()
}

func (h *host) signal(s syscall.Signal) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.run.Signal(s); err != nil {
		return fmt.Errorf("signal %s: %w", h.id, err)
	}
	return nil
}

// stop ends the replica by a signal, and waits for its end. It stays off until start.
func (h *host) stop(s syscall.Signal) error {
	h.mu.Lock()
	h.off = true
	p := h.run
	h.mu.Unlock()
	if err := h.signal(s); err != nil {
		return err
	}
	limit := stretched(recoveryLimit)
	select {
	case <-p.Ended():
		return nil
	case <-time.After(limit):
		return fmt.Errorf("%s has not ended %v after the signal %q", h.id, limit, s)
	}
}

// warned reports whether the replica has logged a warning or an error with one of the words, since a position in its log.
func (h *host) warned(since int64, words ...string) bool {
	f, err := os.Open(h.log)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only read from
	b, _ := io.ReadAll(io.NewSectionReader(f, since, h.logEnd()-since))
	for line := range bytes.Lines(b) {
		line = bytes.ToLower(line)
		serious := bytes.Contains(line, []byte("level=warn")) || bytes.Contains(line, []byte("level=error"))
		if serious && slices.ContainsFunc(words, func(word string) bool { return bytes.Contains(line, []byte(word)) }) {
			return true
		}
	}
	return false
}

func (h *host) logEnd() int64 {
	s, err := os.Stat(h.log)
	if err != nil {
		return 0
	}
	return s.Size()
}
