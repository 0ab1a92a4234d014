//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

type options struct {
	seed     uint64
	duration time.Duration
	pause    time.Duration
	faults   string
	kinds    []fault // that faults names
	replicas int
	program  string
	dir      string
}

func main() { os.Exit(start(os.Args[1:], os.Stdout, os.Stderr)) }

// start returns the exit status: 0 if all checks pass or the machine cannot run them, 1 for a violation, 2 for wrong
// arguments.
func start(args []string, out, errs io.Writer) int {
	o, err := parse(args, errs)
	if err != nil {
		if !errors.Is(err, flag.ErrHelp) {
			_, _ = fmt.Fprintln(errs, "hosts:", err)
		}
		return 2
	}
	if missing := missingPrerequisites(); missing != "" {
		_, _ = fmt.Fprintln(out, "skipped: faults on hosts need "+missing)
		return 0
	}
	if os.Getenv(insideEnv) == "" {
		status, failed := isolate(append(args, fmt.Sprintf("-seed=%d", o.seed)))
		if failed != nil {
			_, _ = fmt.Fprintln(errs, "hosts:", failed)
			return 1
		}
		return status
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err = play(ctx, o, out); err != nil {
		_, _ = fmt.Fprintf(errs, "\nFAILED with seed %d: %v\n\nLook at %s/timeline.txt first, then at the replicas' logs beside it.\nAgain: %s\n",
			o.seed, err, o.dir, o.rerunCommand())
		return 1
	}
	return 0
}

// rerunCommand returns the command that repeats the run.
func (o *options) rerunCommand() string {
	text := fmt.Sprintf("make jepsen SEED=%d DURATION=%v REPLICAS=%d PAUSE=%v", o.seed, o.duration, o.replicas, o.pause)
	if o.faults != "" {
		text += " FAULTS=" + o.faults
	}
	return text
}

func parse(args []string, errs io.Writer) (*options, error) {
	o := &options{}
	f := flag.NewFlagSet("hosts", flag.ContinueOnError)
	f.SetOutput(errs)
	f.Uint64Var(&o.seed, "seed", 0, "decides faults, victims and times; 0 for one of the clock's")
	f.DurationVar(&o.duration, "duration", time.Minute, "how long new faults begin; longer if a kind has not had its turn")
	f.DurationVar(&o.pause, "pause", 30*time.Millisecond, "of each client between two calls")
	f.StringVar(&o.faults, "faults", "", "names of faults, separated by commas; all if empty: "+faultNames(allFaults()))
	f.IntVar(&o.replicas, "replicas", 3, "3 or 5")
	f.StringVar(&o.program, "program", "bin/holdfast", "the program under test")
	f.StringVar(&o.dir, "dir", "", "folder for history, logs and timeline; data/jepsen/SEED if empty")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	if f.NArg() > 0 || (o.replicas != 3 && o.replicas != 5) || o.duration <= 0 || o.pause <= 0 {
		return nil, errors.New("-replicas must be 3 or 5, -duration and -pause above 0, and nothing may follow the flags")
	}
	var err error
	if o.kinds, err = chosenFaults(o.faults); err != nil {
		return nil, err
	}
	if o.seed == 0 {
		o.seed = uint64(time.Now().UnixMilli())
	}
	if o.dir == "" {
		o.dir = filepath.Join("data", "jepsen", fmt.Sprint(o.seed))
	}
	if o.dir, err = filepath.Abs(o.dir); err != nil {
		return nil, err
	}
	o.program, err = filepath.Abs(o.program)
	return o, err
}

// missingPrerequisites names the things that the machine lacks.
func missingPrerequisites() string {
	if os.Geteuid() != 0 {
		return "root"
	}
	var missing []string
	for command, of := range map[string]string{"ip": "iproute2", "mkfs.ext4": "e2fsprogs", "nsenter": "util-linux", "mount": "mount"} {
		if _, err := exec.LookPath(command); err != nil {
			missing = append(missing, fmt.Sprintf("%s (Debian's package %s)", command, of))
		}
	}
	for _, device := range []string{"/dev/net/tun", "/dev/loop-control", "/dev/fuse"} {
		if _, err := os.Stat(device); err != nil {
			missing = append(missing, device)
		}
	}
	return strings.Join(missing, ", ")
}
