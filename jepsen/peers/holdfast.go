package main

// Holdfast's figures are the output of its own command.

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// holdfastLoad is the output of `holdfast debug bench submit -o json`.
type holdfastLoad struct {
	PerSecond float64 `json:"transitions_per_second"`
	Latency   struct {
		P50 float64 `json:"p50"`
		P99 float64 `json:"p99"`
	} `json:"latency_ms"`
	CPU struct {
		Leader    float64 `json:"leader"`
		Followers float64 `json:"followers"`
	} `json:"cpu_us_per_transition"`
	Started struct {
		Executor  string  `json:"executor"`
		Fdatasync float64 `json:"fdatasync_ms"`
		RoundTrip float64 `json:"round_trip_ms"`
	} `json:"started"`
}

// floor is the least time of a commit: a sync, and the round trips from the client and to a follower.
func (l holdfastLoad) floor() float64 { return l.Started.Fdatasync + 2*l.Started.RoundTrip }

// submitArgs are the arguments of a load that starts a cluster of its own.
func submitArgs(clients int, s span, args ...string) []string {
	return append([]string{
		"debug", "bench", "submit", "--replicas", strconv.Itoa(members), "--clients", strconv.Itoa(clients),
		"--connections", strconv.Itoa(connections(clients)), "--accounts", "1024",
		"--warmup", s.warmup.String(), "--duration", s.measured.String(), "--timeout", "30s", "-o", "json",
	}, args...)
}

// submit runs a load.
func submit(ctx context.Context, program string, clients int, s span, args ...string) (l holdfastLoad, err error) {
	err = runJSON(ctx, &l, program, submitArgs(clients, s, args...)...)
	return l, err
}

// interruptible returns a command that gets SIGINT when ctx ends, and time to clean up.
func interruptible(ctx context.Context, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, program, args...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = patience
	return c
}

// runJSON runs a program that prints one JSON document.
func runJSON(ctx context.Context, into any, program string, args ...string) error {
	var out, complaint bytes.Buffer
	c := interruptible(ctx, program, args...)
	c.Stdout, c.Stderr = &out, &complaint
	if err := c.Run(); err != nil {
		lines := strings.Split(strings.TrimSpace(complaint.String()), "\n")
		return fmt.Errorf("%s %s: %w: %s", filepath.Base(program), strings.Join(args[:min(2, len(args))], " "), err, strings.Join(lines[max(0, len(lines)-2):], "; "))
	}
	return json.Unmarshal(out.Bytes(), into)
}

// holdfast is a contender whose command starts a cluster for each level.
func holdfast(name, what, program string, args ...string) *contender {
	return &contender{
		name: "Holdfast, " + name, what: what,
		run: func(ctx context.Context, clients int, s span) (rates, error) {
			l, err := submit(ctx, program, clients, s, append(args, "--mode", "unary")...)
			return rates{perSecond: l.PerSecond, p50: l.Latency.P50, p99: l.Latency.P99, floor: l.floor()}, err
		},
	}
}
