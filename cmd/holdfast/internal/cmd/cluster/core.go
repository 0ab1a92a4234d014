package clustercmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newCore(a *app.App) *cobra.Command {
	return cli.Group("core", "Work with the sequencer's trading core and its lease",
		newCoreRun(a), newCoreStatus(a), newCoreDiff(a), newCoreRelease(a))
}

func newCoreStatus(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show who may trade, and the checksums of the state", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Status shows the lease: its epoch, its holder and terms, and why it has ended if it has.
The checksums are those that a trading core must have at the accepted sequence shown.
` + "`holdfast cluster audit` lists earlier leases.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewCoreServiceClient, pb.CoreServiceClient.GetLease,
				&pb.GetLeaseRequest{})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				leaseRows(w, resp.GetLease())
				output.Row(w, "accepted sequence", resp.GetMark().GetSequence())
				output.Row(w, "checksum of orders", resp.GetChecksums().GetOrders())
				output.Row(w, "checksum of funds", resp.GetChecksums().GetFunds())
			})
		},
	}
}

func newCoreRelease(a *app.App) *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use: "release", Short: "End any lease, and let every session trade again", Args: cli.NoArgs,
		Long: `Release fences the holder of the lease, and stops its dead man's switch. Every other session may
then trade, until a sequencer takes the lease again. A standby that waits for the lease does so
at once, so stop the sequencers first.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef("--reason must say why; the audit trail keeps it")
			}
			var resp *pb.ReleaseResponse
			err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				// Only once: a second release could end the lease that a sequencer has taken in between.
				req := &pb.ReleaseRequest{Reason: reason}
				resp, err = client.Order(ctx, c, pb.NewCoreServiceClient, pb.CoreServiceClient.Release, req)
				return err
			})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) { leaseRows(w, resp.GetLease()) })
		},
	}
	c.Flags().StringVar(&reason, "reason", "", "why; kept in the audit trail")
	return c
}

func leaseRows(w io.Writer, l *pb.Lease) {
	output.Row(w, "lease", health.LeaseText(l))
	if l.GetEpoch() == 0 {
		return
	}
	output.Row(w, "since", output.TimeText(l.GetSinceMs()))
	output.Row(w, "duration", time.Duration(l.GetDurationMs())*time.Millisecond)
	dms := "none"
	if choice := l.GetDeadMansSwitch(); choice != pb.DeadMansSwitch_DEAD_MANS_SWITCH_UNSPECIFIED {
		dms = fmt.Sprintf("%s, %s after the end", output.NameOf(choice), time.Duration(l.GetGraceMs())*time.Millisecond)
	}
	output.Row(w, "dead man's switch", dms)
}
