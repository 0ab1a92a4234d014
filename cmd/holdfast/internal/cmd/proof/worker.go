package proofcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// Events of jobs go to standard output. The error output of a prover program goes to standard error.

type workerFlags struct {
	name, prover, exec string
	sp1Flags, http     string
	sp1, dry           bool
	parallel, jobs     int
	timeout            time.Duration
}

func newProveWorker(a *app.App) *cobra.Command {
	var f workerFlags
	c := &cobra.Command{
		Use: "worker", Short: "Prove batches: lease, prove, submit, until interrupted", Args: cli.NoArgs,
		Long: `Worker takes jobs from the cluster's prover queue, the oldest first.
A job is one batch, or a range of batches.

--prover development executes the guest and makes a development proof, which proves
nothing. Only clusters with zkvm.proofs: development accept it.

--sp1 makes Groth16 proofs of SP1 with prover-sp1, which must be next to holdfast or in PATH
(` + "`make prover`" + ` builds it). With --dry-run it runs one waiting batch in SP1's executor,
prints the batch's cost, gives the job back and ends.

--exec attaches any other prover. The program is run once per job, without a shell:
  standard input   the guest's input
  standard output  the proof's bytes, selector first, and nothing else
  environment      HOLDFAST_BATCH, HOLDFAST_FIRST_BATCH, HOLDFAST_HEADER_HASH,
                   HOLDFAST_SYSTEM, HOLDFAST_PROGRAM, HOLDFAST_PROGRAM_VERSION,
                   HOLDFAST_PUBLIC_VALUES, HOLDFAST_MAX_PROOF_BYTES
                   (hashes and public values in hexadecimal)
  exit status      0 with a proof; 75 if the prover is unavailable, whatever the job;
                   any other without a proof is a failure
The program and all its children get SIGTERM when the job is lost or has timed out, and
SIGKILL 10 s later. The leader counts failures; "holdfast proof queue" shows them.

If the leader changes, running proofs continue, and the worker takes its leases anew. When
it is interrupted, it gives its jobs back and ends. With -o json each event is one line of
JSON.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runProveWorker(cmd.Context(), a, f) },
	}
	c.Flags().StringVar(&f.name, "name", proverName(os.Hostname()), "name of the prover, for which the leader counts refusals and back-offs (default: the name of this host)")
	c.Flags().Lookup("name").DefValue = "" // so that the help is the same on every host
	c.Flags().StringVar(&f.prover, "prover", "", "built-in prover: development")
	c.Flags().StringVar(&f.exec, "exec", "", "prover program and its arguments, separated by spaces")
	c.Flags().BoolVar(&f.sp1, "sp1", false, "prove with SP1, by the program prover-sp1")
	c.Flags().StringVar(&f.sp1Flags, "sp1-flags", "", "flags for prover-sp1, separated by spaces, such as --memory=16")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "with --sp1: execute one batch, and prove nothing")
	c.Flags().IntVar(&f.parallel, "parallel", 1, fmt.Sprintf("jobs at a time, 1 to %d", queue.MaxParallel))
	c.Flags().DurationVar(&f.timeout, "job-timeout", prover.DefaultJobTimeout,
		"time after which a job's prover is stopped, and has failed")
	c.Flags().StringVar(&f.http, "http", "", "address to serve Prometheus metrics at, in plaintext (default: none)")
	c.Flags().IntVar(&f.jobs, "jobs", 0, "number of proofs after which to end (default: never end)")
	return c
}

// proverName makes a prover's name from a host's.
func proverName(host string, err error) string {
	name := strings.Trim(regexp.MustCompile(`[^A-Za-z0-9._-]+`).ReplaceAllString(host, "-"), "-._")
	if err != nil || name == "" {
		return "prover"
	}
	return name[:min(len(name), 64)]
}

func (f workerFlags) make(out *output.Printer) (prover.Prover, error) {
	switch {
	case f.sp1 && f.prover == "" && f.exec == "":
		path, err := prover.FindSP1()
		return prover.SP1{
			Path: path, Flags: strings.Fields(f.sp1Flags), Stderr: output.Raw(out.Stderr), ExecuteOnly: f.dry,
		}, err
	case f.sp1 || (f.prover == "") == (f.exec == ""):
		return nil, exitcode.Usagef(
			"give one of --prover and --exec, or --sp1 alone; see `holdfast proof worker --help`")
	case f.dry || f.sp1Flags != "":
		return nil, exitcode.Usagef("--dry-run and --sp1-flags need --sp1")
	case f.exec != "":
		command := strings.Fields(f.exec)
		if len(command) == 0 {
			return nil, exitcode.Usagef("--exec names no program")
		}
		if _, err := exec.LookPath(command[0]); err != nil {
			return nil, exitcode.Usagef("--exec: %v", err)
		}
		return prover.Exec{Command: command, Stderr: output.Raw(out.Stderr)}, nil
	case f.prover != "development":
		return nil, exitcode.Usagef("--prover is %q; must be development; attach other provers with --sp1 or --exec",
			f.prover)
	default:
		return prover.Development{}, nil
	}
}

func runProveWorker(ctx context.Context, a *app.App, f workerFlags) (err error) {
	p, err := f.make(a.Printer)
	if err != nil {
		return err
	}
	if f.parallel < 1 || f.parallel > queue.MaxParallel || f.jobs < 0 {
		return exitcode.Usagef("--parallel must be 1 to %d, and --jobs not negative", queue.MaxParallel)
	}
	if f.timeout <= 0 {
		return exitcode.Usagef("--job-timeout must be positive")
	}
	c, err := a.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	count := func(prover.Event) {}
	if f.http != "" {
		var stop func() error
		if count, stop, err = serveMetrics(ctx, f.http); err != nil {
			return err
		}
		defer func() { err = cmp.Or(err, stop()) }()
	}
	_, err = prover.Run(ctx, c, prover.Config{
		Name: f.name, Parallel: f.parallel, Jobs: f.jobs, Prover: p, DryRun: f.dry, Ranges: true, JobTimeout: f.timeout,
		Report: func(e prover.Event) { count(e); printProverEvent(a.Printer, e) },
	})
	return err
}

func printProverEvent(out *output.Printer, e prover.Event) {
	if out.Format == "json" {
		_ = out.PrintCompact(e) // if standard output is closed, no reader is left for an error
		return
	}
	line := e.Event
	if e.First > 0 {
		line += fmt.Sprintf(" batches %d-%d", e.First, e.Batch)
	} else if e.Batch > 0 {
		line += fmt.Sprintf(" batch %d", e.Batch)
	}
	if e.System == "development" && e.Event == prover.Proved {
		line += " (development proof)"
	}
	if e.TookMs > 0 {
		line += fmt.Sprintf(" in %v", time.Duration(e.TookMs)*time.Millisecond)
	}
	if e.Detail != "" {
		line += ": " + e.Detail
	}
	_, _ = fmt.Fprintln(out.Stdout, textfile.Printable(line))
}
