// Package cli has the parts from which cobra commands are declared: groups, checks of arguments, and the traits by
// which the context fills a command's flags.
//
//	show := &cobra.Command{Use: "show", Args: cli.NoArgs, Annotations: cli.Traits(cli.OnlyReads)}
//	leader := cli.Group("leader", "Show the leader", show)
package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// Group returns a command that only has subcommands.
func Group(use, short string, subs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, RunE: NeedsCommand,
	}
	c.AddCommand(subs...)
	return c
}

// Omitted stands for a command that the build tag nodevnet leaves out, and says where to find it. The container image
// has that tag: it holds the keys, and the devnet's Ethereum node would bring a third of the program's modules.
func Omitted(name string) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: "Not in the container image", DisableFlagParsing: true, Annotations: Traits(TakesNothing),
		RunE: func(c *cobra.Command, _ []string) error {
			return exitcode.Usagef("the container image lacks `%s`; use the binary of a release", c.CommandPath())
		},
	}
}

// NeedsCommand is the error of a command that was called without one of its subcommands.
func NeedsCommand(c *cobra.Command, args []string) error {
	var names []string
	for _, s := range c.Commands() {
		if !s.Hidden {
			names = append(names, s.Name())
		}
	}
	if len(args) > 0 {
		return exitcode.Usagef("%s has no command %q; it has %s", c.CommandPath(), args[0], strings.Join(names, ", "))
	}
	return exitcode.Usagef("%s needs one of %s", c.CommandPath(), strings.Join(names, ", "))
}
