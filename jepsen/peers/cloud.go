package main

// The comparison under cloud conditions is this program again, started by `delayed`, so the clients are inside too.

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// slowSync is the second delay of a sync, for the slope of the latency.
const slowSync = 10 * time.Millisecond

// measureCloud returns the report's section on cloud conditions.
func measureCloud(ctx context.Context, s settings, to io.Writer) (string, error) {
	var section bytes.Buffer
	args := append([]string{"delayed", s.self, "inside", s.programs}, s.args...)
	err := runChild(interruptible(ctx, s.self, args...), &section, to, func() {})
	return section.String(), err
}

// compareInside is the command `inside`: it compares under whatever delays it was started with, and writes the section.
func compareInside(ctx context.Context, s settings, stdout io.Writer, say progress) error {
	m, err := readMachine(ctx, s.root)
	if err != nil {
		return err
	}
	c, err := compare(ctx, s, true, s.limit/4, say)
	if err != nil {
		return err
	}
	share, err := parentsShare()
	if err != nil {
		return err
	}
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("\n## Replication under cloud conditions\n")
	line("The same, with %v added to every sync and %v to every round trip, between members and from clients.", cloudSync,
		cloudRoundTrip)
	line("Measured under these delays: **fdatasync %.2f ms, round trip %.2f ms** (medians). The process that adds",
		m.fdatasync, m.roundTrip)
	line("them took %.0f %% of the CPU time, which includes the kernel's work to receive every packet.\n", 100*share)
	c.write(line)
	for _, what := range c.missing {
		line("- Left out: %s", what)
	}
	_, err = io.WriteString(stdout, b.String())
	return err
}

// parentsShare is the parent's share of the CPU time that it, this process and its finished children have used.
func parentsShare() (float64, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", os.Getppid()))
	if err != nil {
		return 0, err
	}
	const utime, tick = 11, 10 * time.Millisecond // the field's index after the name; stime follows it
	var parent time.Duration
	for _, field := range strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[utime : utime+2] {
		ticks, err := strconv.Atoi(field)
		if err != nil {
			return 0, fmt.Errorf("read the parent's CPU time: %w", err)
		}
		parent += time.Duration(ticks) * tick
	}
	all := parent
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var usage unix.Rusage
		if err := unix.Getrusage(who, &usage); err != nil {
			return 0, err
		}
		all += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return parent.Seconds() / all.Seconds(), nil
}

// syncsInARow returns for how many syncs one client's order waits: the slope of its median latency over a sync's delay.
func syncsInARow(ctx context.Context, s settings, mode string) (float64, error) {
	var p50 []float64
	for _, added := range []time.Duration{cloudSync, slowSync} {
		var l holdfastLoad
		args := []string{"delayed", "-sync", added.String(), s.holdfast()}
		if err := runJSON(ctx, &l, s.self, append(args, submitArgs(1, s.span(), "--mode", mode)...)...); err != nil {
			return 0, err
		}
		p50 = append(p50, l.Latency.P50)
	}
	return (p50[1] - p50[0]) / float64((slowSync - cloudSync).Milliseconds()), nil
}
