// Package debugcmd is `holdfast debug`, which runs benchmarks and fault drills, and inspects a replica's files.
package debugcmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
)

// New returns `holdfast debug`.
func New(a *app.App) *cobra.Command {
	c := cli.Group("debug", "Run benchmarks and fault drills; inspect a replica's files",
		cli.EndsOnHangup(newBench(a)), cli.EndsOnHangup(newDrill(a)), newEvidence(a), newLog(a), newSnapshot(a))
	c.Annotations = cli.Traits(cli.TakesNothing)
	return c
}
