package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// NoArgs is cobra.NoArgs with the exit status of a wrong command line.
func NoArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return exitcode.Usagef("%s takes no arguments, got %q", c.CommandPath(), args)
	}
	return nil
}

// ExactArgs wants one argument for each name. The error message shows the names.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		wanted := strings.Join(names, " ")
		if len(args) > len(names) {
			wanted += fmt.Sprintf(", got %q", args)
			if slices.Contains(names, "AMOUNT") || slices.Contains(names, "SIZE") {
				wanted += "; write an amount without a space, as in 0.5ETH"
			}
		}
		return exitcode.Usagef("%s takes %s; see `%s --help`", c.CommandPath(), wanted, c.CommandPath())
	}
}
