// Package root assembles the groups of commands into one command line, with the global flags, help and completion.
// The tests that drive the whole command line are here, so that they link only once.
//
//	os.Exit(root.Main(version))
package root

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

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	accountcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/account"
	backupcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/backup"
	batchcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/batch"
	claimcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/claim"
	clustercmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/cluster"
	configcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/config"
	contractcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/contract"
	debugcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/debug"
	depositcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/deposit"
	devnetcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/devnet"
	doctorcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/doctor"
	exitcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/exit"
	initcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/init"
	marketcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/market"
	nodecmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/node"
	ordercmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/order"
	proofcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/proof"
	recovercmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/recover"
	statuscmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/status"
	verifycmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/verify"
	versioncmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/version"
	withdrawcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/withdraw"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
)

// newRoot returns the whole command line: the commands, their help, and their completions.
func newRoot(a *app.App) *cobra.Command {
	root := newProgram(a)
	addCommands(a, root)
	if a.HasArgument(cobra.ShellCompRequestCmd) || a.HasArgument(cobra.ShellCompNoDescRequestCmd) {
		addCompletions(a, root) // cobra keeps them, and so the tree, for as long as the process lives
	}
	strictDefaults(root)
	useReaders(root)
	return root
}

// useReaders gives the flags of a command, and of all below it, the readers of package arg.
func useReaders(c *cobra.Command) {
	c.Flags().VisitAll(arg.UseReader)
	c.PersistentFlags().VisitAll(arg.UseReader)
	for _, sub := range c.Commands() {
		useReaders(sub)
	}
}

const purpose = "Keep an order book, its zkVM execution and its L1 anchors the same"

// mainTasks names the commands that serve this purpose, which the list of groups would hide.
const mainTasks = `  batch synchronize   wait for all layers    debug drill     rehearse a fault
  verify consistency  find a divergence      recover         restore a lost cluster
  recover reconcile   repair a divergence    exit watcher    check the operator from L1`

// newProgram returns the root command with the global flags.
func newProgram(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         purpose,
		Long:          purpose + ":\n" + mainTasks,
		Version:       a.Version,
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if !slices.Contains([]string{"table", "json"}, a.Format) {
				return exitcode.Usagef("--output is %q; must be table or json", a.Format)
			}
			var err error
			if a.Endpoints, err = remote.CheckEndpoints(a.Endpoints); err != nil {
				return err
			}
			return cli.UseContext(a, c, cli.Taken(c))
		},
	}
	root.DisableSuggestions = true // cobra knows only the top level; see withSuggestions
	root.SetFlagErrorFunc(flagError)
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	f := root.PersistentFlags()
	f.StringVarP(&a.Format, "output", "o", "table", "how to print: table or json")
	f.StringSliceVar(&a.Endpoints, "endpoints", remote.DefaultEndpoints(a.Env), "replicas, or HOLDFAST_ENDPOINTS")
	f.StringVar(&a.Credentials, "credentials", a.Getenv("HOLDFAST_CREDENTIALS"),
		"directory with tls.crt, tls.key and ca.crt, or HOLDFAST_CREDENTIALS")
	f.StringVar(&a.ContextFlag, "context", a.Getenv("HOLDFAST_CONTEXT"),
		"file that names cluster and L1, or HOLDFAST_CONTEXT")
	f.DurationVar(&a.Timeout, "timeout", 10*time.Second, "limit for a whole call, retries included")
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
			if !f.Hidden {
				flags.AddCommand(&cobra.Command{Use: f.Name, RunE: cli.NeedsCommand})
			}
		})
		if similar := flags.SuggestionsFor(unknown.GetSpecifiedName()); len(similar) > 0 {
			return exitcode.Usagef("%v; did you mean --%s?", err, strings.Join(similar, " or --"))
		}
	}
	return exitcode.Usagef("%v; see `%s --help`", err, c.CommandPath())
}

// addCommands adds all commands.
func addCommands(a *app.App, root *cobra.Command) {
	for _, section := range helpSections(a) {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title + ":"})
		for _, c := range section.commands {
			c.GroupID = section.title
			root.AddCommand(c)
		}
	}
	root.AddCommand(versioncmd.New(a), nodecmd.NewExecutor(a))
	inheritTraits(root, cli.TakesCluster)
}

// inheritTraits makes each command take from the context what its parent takes, unless it declares otherwise.
func inheritTraits(c *cobra.Command, inherited cli.Trait) {
	own := c.Annotations
	c.Annotations = cli.Traits(inherited)
	maps.Copy(c.Annotations, own)
	for _, sub := range c.Commands() {
		inheritTraits(sub, cli.Taken(c))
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
func helpSections(a *app.App) []helpSection {
	return []helpSection{
		{
			"Set up",
			[]*cobra.Command{devnetcmd.New(a), initcmd.New(a), configcmd.New(a), doctorcmd.New(a), nodecmd.New(a)},
		},
		{"Trade", []*cobra.Command{
			accountcmd.New(a), marketcmd.New(a), ordercmd.New(a), depositcmd.New(a),
			withdrawcmd.New(a), claimcmd.New(a), exitcmd.New(a),
		}},
		{"Operate", []*cobra.Command{
			statuscmd.New(a), batchcmd.New(a), verifycmd.New(a), proofcmd.New(a), contractcmd.New(a),
			clustercmd.New(a),
		}},
		{"Repair", []*cobra.Command{backupcmd.New(a), recovercmd.New(a), debugcmd.New(a)}},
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
			c.Args, c.RunE = cobra.ArbitraryArgs, cli.NeedsCommand
		case "help":
			c.Run, c.RunE = nil, func(_ *cobra.Command, args []string) error {
				c, rest, err := root.Find(args)
				if err != nil || len(rest) > 0 {
					return exitcode.Usagef("there is no command %q; see `%s --help`",
						strings.Join(args, " "), root.Name())
				}
				return c.Help()
			}
		}
	}
}
