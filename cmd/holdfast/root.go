package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// newRoot returns the whole command line: the commands under their names and their former names, their help, and their
// completions.
func newRoot(a *app) *cobra.Command {
	root, spare := newProgram(a), &cobra.Command{}
	for _, tree := range []*cobra.Command{root, spare} {
		addCommands(a, tree)
		addCompletions(a, tree)
	}
	addFormerNames(root, spare)
	strictDefaults(root)
	return root
}

// newProgram returns the root command with the global flags.
func newProgram(a *app) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         "Keep an order book, its zkVM execution and its L1 anchors the same",
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if !slices.Contains([]string{"table", "json"}, a.format) {
				return usage("--output is %q; must be table or json", a.format)
			}
			var err error
			if a.endpoints, err = checkEndpoints(a.endpoints); err != nil {
				return err
			}
			return a.useContext(c, taken(c))
		},
	}
	root.SetFlagErrorFunc(flagError)
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	f := root.PersistentFlags()
	f.StringVarP(&a.format, "output", "o", "table", "how to print: table or json")
	f.StringSliceVar(&a.endpoints, "endpoints", defaultEndpoints(a.env), "replicas, or HOLDFAST_ENDPOINTS")
	f.StringVar(&a.credentials, "credentials", a.getenv("HOLDFAST_CREDENTIALS"),
		"directory with tls.crt, tls.key and ca.crt, or HOLDFAST_CREDENTIALS")
	f.StringVar(&a.contextFlag, "context", a.getenv("HOLDFAST_CONTEXT"),
		"file that names cluster and L1, or HOLDFAST_CONTEXT")
	f.DurationVar(&a.timeout, "timeout", 10*time.Second, "limit for a whole call, retries included")
	standard := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		if c != root {
			return standard(c)
		}
		_, err := io.WriteString(c.OutOrStderr(), overview(root))
		return err
	})
	return root
}

// flagError explains a flag that cannot be parsed, and suggests the flags that an unknown one resembles.
func flagError(c *cobra.Command, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		flags := &cobra.Command{SuggestionsMinimumDistance: 2} // cobra suggests only commands
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if _, former := f.Value.(flagAlias); !former && !f.Hidden {
				flags.AddCommand(&cobra.Command{Use: f.Name, RunE: needsCommand})
			}
		})
		if similar := flags.SuggestionsFor(unknown.GetSpecifiedName()); len(similar) > 0 {
			return usage("%v; did you mean --%s?", err, strings.Join(similar, " or --"))
		}
	}
	return usage("%v; see `%s --help`", err, c.CommandPath())
}

// addCommands adds all commands under today's names.
func addCommands(a *app, root *cobra.Command) {
	for _, section := range helpSections(a) {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title + ":"})
		for _, c := range section.commands {
			c.GroupID = section.title
			root.AddCommand(c)
		}
	}
	root.AddCommand(newVersion(a), newExecutor(a))
	annotate(root, "", takesCluster)
}

// nameAnnotation is the key of today's name of a command, such as "cluster halt". It has it under a former name too.
const nameAnnotation = "name"

// annotate records in each command what follows from its place in the tree, because a former name gives it another.
func annotate(c *cobra.Command, name string, inherited trait) {
	own := c.Annotations
	c.Annotations = map[string]string{nameAnnotation: name, takesAnnotation: string(inherited)}
	maps.Copy(c.Annotations, own)
	for _, sub := range c.Commands() {
		annotate(sub, strings.TrimSpace(name+" "+sub.Name()), taken(c))
	}
}

// overview is the help of the root command. It is denser than cobra's, to fit one screen.
func overview(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("Usage:\n  holdfast COMMAND [flags]   (also: help COMMAND, version, completion SHELL)\n")
	for _, section := range root.Groups() {
		b.WriteString(section.Title + "\n")
		for _, c := range root.Commands() {
			if c.GroupID == section.ID {
				fmt.Fprintf(&b, "  %-9s %s\n", c.Name(), c.Short)
			}
		}
	}
	return b.String() + "Flags:\n" + root.LocalFlags().FlagUsages()
}

// about returns the text with which a command's help begins.
func about(c *cobra.Command) string { return cmp.Or(c.Long, c.Short) }

// helpSection is a heading of the help, with its commands.
type helpSection struct {
	title    string
	commands []*cobra.Command
}

// helpSections returns the commands that the help lists.
func helpSections(a *app) []helpSection {
	return []helpSection{
		{"Set up", []*cobra.Command{newDevnet(a), newInit(a), newConfig(a), newDoctor(a), newNode(a)}},
		{"Trade", []*cobra.Command{
			newAccount(a), newMarket(a), newOrder(a), newDeposit(a), newWithdraw(a), newClaim(a), newExit(a),
		}},
		{"Operate", []*cobra.Command{
			newStatus(a), newBatch(a), newVerify(a), newProof(a), newContract(a),
			group("cluster", "Manage members, leader, sessions, TLS, upgrades and halts",
				newMembers(a), newLeader(a), newSessions(a), newCore(a), newTLS(a), newUpgrade(a), newHalt(a),
				newResume(a), newTop(a), newAudit(a), newFollow(a)),
		}},
		{"Repair", []*cobra.Command{newBackup(a), newRecover(a), newDebug(a)}},
	}
}

func newDebug(a *app) *cobra.Command {
	c := group("debug", "Run benchmarks and fault drills; inspect a replica's files",
		newBench(a), newDrill(a), newEvidence(a), newLog(a), newSnapshot(a))
	c.Annotations = traits(takesNothing)
	return c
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
				c, rest, err := root.Find(args)
				if err != nil || len(rest) > 0 {
					return usage("there is no command %q; see `%s --help`", strings.Join(args, " "), root.Name())
				}
				return c.Help()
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
		if !s.Hidden {
			names = append(names, s.Name())
		}
	}
	if len(args) > 0 {
		return usage("%s has no command %q; it has %s", c.CommandPath(), args[0], strings.Join(names, ", "))
	}
	return usage("%s needs one of %s", c.CommandPath(), strings.Join(names, ", "))
}
