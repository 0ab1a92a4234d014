package recovercmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/undo"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const (
	outUsage = "new directory for the tables of everything that the rollback undoes, in Parquet and CSV"
	// reportTimeout is enough for the most receipts that a cluster keeps.
	reportTimeout = 10 * time.Minute
)

func newRevertedShow(a *app.App) *cobra.Command {
	var req pb.DescribeRollbackRequest
	var dir string
	c := &cobra.Command{
		Use: "show", Short: "Show what a rollback has undone, for each account", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Show prints the report that the rollback's plan had: the totals, and for each asset the largest
withdrawals and changes of balances. --out writes every order, fill, posting, deposit and withdrawal
in the tables of ` + "`holdfast recover range`" + `, and the table balance_changes.

The report is available while the cluster is closed, and until the rollback is acknowledged.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := undo.CheckDirectory(dir); err != nil {
				return err
			}
			report, err := readReport(cmd.Context(), a, &req, dir)
			if err != nil {
				return err
			}
			return a.Print(report.Document(), report.Print)
		},
	}
	c.Flags().Uint64Var(&req.Rollback, "rollback", 0, "number of the rollback (default: the newest)")
	c.Flags().StringVar(&dir, "out", "", outUsage)
	return c
}

func readReport(
	ctx context.Context, a *app.App, req *pb.DescribeRollbackRequest, dir string,
) (report *undo.Report, err error) {
	err = a.Allowing(reportTimeout).WithClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
		report, failed = undo.Read(ctx, c, req, dir)
		return failed
	})
	return report, err
}
