//go:build linux

package main

// All hosts share one machine, perhaps with other runs and other work. /proc lists the processes of this run alone.

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// maxStretch bounds the factor of stretched, so that a cluster that is stuck fails on any machine.
const maxStretch = 5

// stretched multiplies a time limit by the machine's load per core, if that is above 1.
func stretched(limit time.Duration) time.Duration {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return limit
	}
	load := float64(info.Loads[0]) / (1 << unix.SI_LOAD_SHIFT) / float64(runtime.NumCPU())
	return time.Duration(float64(limit) * min(max(load, 1), maxStretch)).Round(time.Second)
}

// promoteExecutors gives the replicas' executors an ordinary priority, until ctx ends. They choose to run only while
// a core is idle. A real host has idle cores. This machine may have none, and then no batch would be anchored.
func promoteExecutors(ctx context.Context) {
	for harness.Sleep(ctx, time.Second) {
		for _, pid := range ids("/proc") {
			if now, err := unix.SchedGetAttr(pid, 0); err != nil || now.Policy != unix.SCHED_IDLE {
				continue
			}
			// These calls fail if the process has ended, or the kernel has no autogroups.
			dir := filepath.Join("/proc", strconv.Itoa(pid))
			_ = os.WriteFile(filepath.Join(dir, "autogroup"), []byte("0"), 0)
			for _, thread := range ids(filepath.Join(dir, "task")) {
				_ = unix.SchedSetAttr(thread, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_BATCH}, 0)
			}
		}
	}
}

// ids returns the processes or threads that a directory of /proc lists.
func ids(dir string) (all []int) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if id, err := strconv.Atoi(e.Name()); err == nil {
			all = append(all, id)
		}
	}
	return all
}

// cpuTime returns the CPU time of all processes of the run, including those that have ended.
func cpuTime() (total time.Duration) {
	const tick, utime = 10 * time.Millisecond, 11 // stime, cutime and cstime follow; see proc_pid_stat(5)
	for _, pid := range ids("/proc") {
		stat, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
		if err != nil {
			continue
		}
		_, afterName, _ := strings.Cut(string(stat), ") ")
		for _, field := range strings.Fields(afterName)[utime : utime+4] {
			ticks, _ := strconv.Atoi(field)
			total += time.Duration(ticks) * tick
		}
	}
	return total
}
