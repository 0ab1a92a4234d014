package main

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// newRoot returns the whole command line: the commands, their help and their completions.
func newRoot(a *app) *cobra.Command {
	root := newCommandTree(a)
	strictDefaults(root)
	addCompletions(a, root)
	return root
}

// newCommandTree returns all commands with the global flags, without the help and completion commands that cobra adds.
func newCommandTree(a *app) *cobra.Command {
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
	for _, section := range helpSections(a) {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title + ":"})
		for _, c := range section.commands {
			c.GroupID = section.title
			root.AddCommand(c)
		}
	}
	return root
}

// helpSection is a heading of the help, with its commands.
type helpSection struct {
	title    string
	commands []*cobra.Command
}

// helpSections returns all commands, in the order of the help.
func helpSections(a *app) []helpSection {
	return []helpSection{
		{"Run a cluster", []*cobra.Command{
			newInit(a), newConfig(a), newTLS(a), newNode(a), newExecutor(a), newProveWorker(a), newDevnet(a),
		}},
		{"See how it is", []*cobra.Command{
			newStatus(a), newTop(a), newDoctor(a), newConsistency(a), newVerify(a), newProve(a), newFinality(a), newBatch(a), newAudit(a), newVersion(a),
		}},
		{"Trade", []*cobra.Command{
			newMarket(a), newOrder(a), newBook(a), newTrades(a), newFollow(a), newAccount(a), newBalances(a), newWithdraw(a),
			newTransfer(a),
		}},
		{"Operate it", []*cobra.Command{
			newMembers(a), newLeader(a), newSessions(a), newCore(a), newUpgrade(a), newHalt(a), newResume(a),
			newSynchronize(a), newReconcile(a), newDrill(a), newBench(a),
		}},
		{"Layers, assets and L1", []*cobra.Command{
			newAnchor(a), newContract(a), newDA(a), newProof(a), newEvidence(a), newAsset(a), newDeposit(a),
			newReverted(a),
		}},
		{"Get money out", []*cobra.Command{newWithdrawals(a), newClaim(a), newExit(a), newWatcher(a)}},
		{"Bring it back", []*cobra.Command{
			newBackup(a), newRestore(a), newRecover(a), newCheckpoint(a), newSnapshot(a), newLog(a),
		}},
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
