package cli

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/daemon"
)

// EndsOnHangup makes SIGHUP interrupt a command and those below it. It is for commands that have replicas to stop or
// temporary directories to remove.
func EndsOnHangup(c *cobra.Command) *cobra.Command {
	for _, sub := range c.Commands() {
		EndsOnHangup(sub)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(cmd *cobra.Command, args []string) error {
			ctx, stop := daemon.EndOnHangup(cmd.Context())
			defer stop()
			cmd.SetContext(ctx)
			return run(cmd, args)
		}
	}
	return c
}
