package main

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func newRoot(a *app) *cobra.Command {
	root := newBare(a)
	strictDefaults(root)
	addCompletions(a, root)
	return root
}

// newBare returns the tree of all commands of this program.
func newBare(a *app) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         "Keep an order book, its zkVM execution and its L1 anchors the same",
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(*cobra.Command, []string) error {
			if !slices.Contains([]string{"table", "json"}, a.format) {
				return usage("--output is %q; must be table or json", a.format)
			}
			var err error
			a.endpoints, err = checkEndpoints(a.endpoints)
			return err
		},
	}
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return usage("%v; see `%s --help`", err, c.CommandPath())
	})
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	f := root.PersistentFlags()
	f.StringVarP(&a.format, "output", "o", "table", "how to print: table or json")
	f.StringSliceVar(&a.endpoints, "endpoints", defaultEndpoints(a.env), "RPC addresses of replicas (or HOLDFAST_ENDPOINTS)")
	f.StringVar(&a.credentials, "credentials", environmentValue(a.env, "HOLDFAST_CREDENTIALS"), "directory with tls.crt, tls.key and ca.crt, for replicas with TLS (or HOLDFAST_CREDENTIALS)")
	f.DurationVar(&a.timeout, "timeout", 10*time.Second, "limit for a whole call, retries included")
	for _, part := range parts(a) {
		root.AddGroup(&cobra.Group{ID: part.title, Title: part.title + ":"})
		for _, c := range part.commands {
			c.GroupID = part.title
			root.AddCommand(c)
		}
	}
	return root
}

// part is a section of the help.
type part struct {
	title    string
	commands []*cobra.Command
}

// parts returns all commands, in the order of the help.
func parts(a *app) []part {
	return []part{
		{"Run a cluster", []*cobra.Command{
			newInit(a), newConfig(a), newTLS(a), newNode(a), newExecutor(a), newProveWorker(a), newDevnet(a),
		}},
		{"See how it is", []*cobra.Command{
			newStatus(a), newTop(a), newDoctor(a), newConsistency(a), newVerify(a), newProve(a), newFinality(a), newBatch(a), newAudit(a), newVersion(a),
		}},
		{"Trade", []*cobra.Command{newMarket(a), newOrder(a), newBook(a), newTrades(a), newAccount(a), newBalances(a), newWithdraw(a)}},
		{"Operate it", []*cobra.Command{
			newMembers(a), newLeader(a), newSessions(a), newUpgrade(a), newHalt(a), newResume(a), newSynchronize(a), newReconcile(a), newDrill(a), newBench(a),
		}},
		{"Layers, assets and L1", []*cobra.Command{
			newAnchor(a), newContract(a), newDA(a), newProof(a), newEvidence(a), newAsset(a), newDeposit(a), newWithdrawals(a), newClaim(a), newReverted(a),
		}},
		{"Bring it back", []*cobra.Command{newRecover(a), newCheckpoint(a), newSnapshot(a), newLog(a)}},
	}
}

// strictDefaults makes the commands that cobra adds refuse unknown arguments, with the exit status of a wrong command
// line.
func strictDefaults(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	root.InitDefaultVersionFlag()
	for _, c := range root.Commands() {
		switch c.Name() {
		case "completion":
			c.Args, c.RunE = cobra.ArbitraryArgs, needsCommand
		case "help":
			c.Run, c.RunE = nil, func(_ *cobra.Command, args []string) error {
				about, rest, err := root.Find(args)
				if err != nil || len(rest) > 0 {
					return usage("there is no command %q; see `%s --help`", strings.Join(args, " "), root.Name())
				}
				return about.Help()
			}
		}
	}
}

// noArgs is cobra.NoArgs with the exit status of a wrong command line.
func noArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage("%s takes no arguments, got %q", c.CommandPath(), args)
	}
	return nil
}

// exactArgs wants one argument for each name. The error message shows the names.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) != len(names) {
			return usage("%s takes %s; see `%s --help`", c.CommandPath(), strings.Join(names, " "), c.CommandPath())
		}
		return nil
	}
}

// countGiven returns how many of some alternatives are given.
func countGiven(given ...bool) (n int) {
	for _, g := range given {
		if g {
			n++
		}
	}
	return n
}

// hexOf reads exactly n bytes in hexadecimal digits, with or without 0x.
func hexOf(text string, n int) (_ []byte, ok bool) {
	b, err := hex.DecodeString(strings.TrimPrefix(text, "0x"))
	return b, err == nil && len(b) == n
}

// group returns a command that only has subcommands.
func group(use, short string, subs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, RunE: needsCommand,
	}
	c.AddCommand(subs...)
	return c
}

// needsCommand is the error of a command that was called without one of its subcommands.
func needsCommand(c *cobra.Command, args []string) error {
	var names []string
	for _, s := range c.Commands() {
		names = append(names, s.Name())
	}
	if len(args) > 0 {
		return usage("%s has no command %q; it has %s", c.CommandPath(), args[0], strings.Join(names, ", "))
	}
	return usage("%s needs one of %s", c.CommandPath(), strings.Join(names, ", "))
}

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
