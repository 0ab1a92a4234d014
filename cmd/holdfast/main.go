// Command holdfast runs a replica of a Holdfast cluster, and is the tool to work with a cluster.
//
//	holdfast init --dir c --replicas 1            # write a configuration
//	holdfast node --config c/node1/holdfast.yaml  # run the replica
//	holdfast status                               # ask it, from another shell
//
// deploy/manual/reference/commands.md has every command and flag.
//
// Every command prints a table for people, and with -o json one JSON document
// for programs; that page describes its form. Logs and progress go to
// standard error.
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
// Each command of `holdfast --help` has a package in internal/cmd, with a file for each large subcommand:
// `holdfast cluster halt` is in internal/cmd/cluster/halt.go. A function newHalt defines the help and the flags. The
// work is in its RunE, or in runHalt if it is long. Only internal/root imports these packages. It has the global flags,
// completion, the next step that is printed with an error, and the tests that drive the whole command line.
//
// Most commands use these packages of internal:
//
//	app       App, which every command gets: a printer, a cluster, configurations, and the catalog of symbols
//	cli       groups, checks of arguments, and the context, which fills the flags that name the cluster and its L1
//	arg       readers of arguments and flag values; root gives them to pflag's integers and durations
//	literal   the reader of whole numbers, in place of strconv
//	output    tables, JSON and progress
//	exitcode  the exit status of an error
//	remote    the cluster of --endpoints
//	onchain   L1 and its contract, signers and transactions
//
// These decide about money and deployments. Like all packages but root, cli and the commands, they do not import cobra:
//
//	payer, payout              claims, exits and refunds
//	funding, sweep             the tokens of a book, into a new contract and out of the old one
//	setup, deploy, production  a new cluster, its contract, and the rules for a real chain
//	recoverplan                recoveries and restores
//
// `go list -f '{{.Name}}: {{.Doc}}' ./cmd/holdfast/internal/...` describes the others.
//
// The packages outside internal can be imported: config reads configurations, node wires a replica together, traces
// exports its traces, prover is the worker that makes proofs, doctor checks a machine, and devnet runs a whole cluster.
// For `holdfast debug bench`, figures measures the parts and bench puts load on a cluster, with the help of floor and
// latency. commandline runs a command inside another program.
//
// # Adding a command
//
//  1. Write a function that returns a *cobra.Command, in the package of its group and a file of its name.
//     internal/cmd/verify/consistency.go is a short model: it asks, prints, and returns an error with an exit status.
//     Code that another group needs, or that decides about money or deployments, goes into a package of internal.
//  2. Check arguments and flags before the first call, and refuse them with exitcode.Usagef. Print results only with
//     Print and output.Row, because they serve -o json and keep a user's text in its cell. A 64-bit integer is a
//     string in JSON, unless fsm/exactjson/counters.go lists its name.
//  3. Add the command to its group's New, or a new group to helpSections in internal/root/root.go, and the values of
//     its flags to internal/root/completion.go. A flag that other commands have must mean the same: see
//     TestEachFlagHasOneMeaning. Declare the command's cli.Traits if it only reads, takes its L1 from the context, or
//     asks no cluster.
//  4. Test it in a script of internal/root/testdata/script, and run `go generate ./cmd/holdfast` to write
//     deploy/manual/reference/commands.md.
package main

import (
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/root"
)

//go:generate go test -count=1 -run TestCommandsPage ./internal/root -update

// version is set by the linker; see the Makefile.
var version string //nolint:gochecknoglobals // the linker sets nothing else

func main() { os.Exit(root.Main(version)) }
