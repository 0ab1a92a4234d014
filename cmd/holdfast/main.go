// Command holdfast runs a replica of a Holdfast cluster, and is the tool to work with a cluster.
//
//	holdfast init --dir c --replicas 1            # write a configuration
//	holdfast node --config c/node1/holdfast.yaml  # run the replica
//	holdfast status                               # ask it, from another shell
//
// cmd/README.md has every command and flag.
//
// Every command prints a table for people, and with -o json one JSON document
// for programs: the fields of the protocol in snake case, 64-bit numbers as
// numbers, bytes as hexadecimal digits, enumerations by their short names in
// lower case. Logs and progress go to standard error.
//
// Exit status:
//
//	0  done
//	1  failed; the message says what to do next
//	2  the command line or the configuration is wrong
//	3  the cluster cannot be reached, or has no leader
//	4  the outcome is unknown: the request may or may not have taken effect
//	5  something is inconsistent: a divergence, a proof that does not hold, an invariant that broke
//	6  the named thing does not exist
//	7  a devnet is not final yet, and nothing is lost
//
// # Layout
//
// Each command has a file of its last name or two: `holdfast cluster halt` is in halt.go. Large subcommands have their
// own, such as contract_fund.go. A function newHalt defines the help and the flags. The work is in its RunE, or in
// runHalt if it is long.
// These files are shared:
//
//	root.go        the global flags, and the top-level commands; former.go keeps released names working
//	app.go         app, which every command gets: an output, a remote, and loadConfig for a replica's configuration
//	context.go     fills the flags that name the cluster and its L1 from the context
//	output.go      output: tables, JSON and progress; format.go formats cells, painter.go repaints a terminal
//	remote.go      remote: the cluster of --endpoints; ask makes one call, withClient several
//	submission.go  submits one transition; operation.go follows a long operation; record.go reads names of records
//	chain.go       L1 and its contract; signer.go opens keys, contract_order.go sends a transaction
//	da_reader.go   batches from L1 and the DA providers, without a replica
//	history.go     the state without a replica; payer.go sends what gets money out; exit_*.go are `holdfast exit`
//	args.go        parsers of arguments and flag values; names.go resolves symbols and amounts
//	exit.go        the exit status of an error, and the next step that is printed with it
//
// Work that needs no command line is in the packages below: config reads configurations, node wires a replica together, traces
// exports its traces, prover is the worker that makes proofs, doctor checks a machine, and devnet runs a whole cluster.
// For `holdfast debug bench`, figures measures the parts and bench puts load on a cluster, with the help of floor and
// latency.
//
// # Adding a command
//
//  1. Write a function that returns a *cobra.Command, in a file of the command's name. consistency.go is a short model: it
//     asks, prints, and returns an error with an exit status.
//  2. Check arguments and flags before the first call, and refuse them with usage. Print results only with print and row,
//     because they serve -o json and escape control characters.
//  3. Add the command to the group of its noun, and the values of its flags to completion.go. A flag that other
//     commands have must mean the same: see TestEachFlagHasOneMeaning. Declare the command's traits (context.go)
//     if it only reads, takes its L1 from the context, or asks no cluster.
//  4. Test it in a script of testdata/script, and run `go generate ./cmd/holdfast` to write cmd/README.md.
package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// version is set by the linker; see the Makefile.
var version string //nolint:gochecknoglobals // the linker sets nothing else

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run is the whole program. It returns the exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	a := newApp(args, os.Environ(), stdout, stderr)
	cmd := newRoot(a)
	cmd.SetArgs(args)
	cmd.SetOut(stdout)
	cmd.SetErr(stderr)
	return a.exit(cmd.ExecuteContext(ctx))
}
