// Package statuscmd is `holdfast status`, which shows the replicas and the layers.
package statuscmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// New returns `holdfast status`.
func New(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the replicas, the heads of all layers and their lags", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Status asks the replicas of --endpoints, and those that they name, for their state.\n" +
			"It exits with status 3 if no replica answers or none knows a leader.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				r := health.Collect(ctx, a.Cluster, c)
				if err := a.Print(r, func(w io.Writer) { health.Table(w, r) }); err != nil {
					return err
				}
				return health.Explain(a, r)
			})
		},
	}
}
