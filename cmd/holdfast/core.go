package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newCore(a *app) *cobra.Command {
	return group("core", "Work with the sequencer's trading core and its lease",
		newCoreStatus(a), newCoreDiff(a), newCoreRelease(a))
}

func newCoreStatus(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show who may trade, and the checksums of the state", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: `Status shows the lease: its epoch, its holder and terms, and why it has ended if it has.
The checksums are those that a trading core must have at the accepted sequence shown.
` + "`holdfast cluster audit` lists earlier leases.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := ask(cmd.Context(), a.remote, pb.NewCoreServiceClient, pb.CoreServiceClient.GetLease,
				&pb.GetLeaseRequest{})
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) {
				leaseRows(w, resp.GetLease())
				row(w, "accepted sequence", resp.GetMark().GetSequence())
				row(w, "checksum of orders", resp.GetChecksums().GetOrders())
				row(w, "checksum of funds", resp.GetChecksums().GetFunds())
			})
		},
	}
}

func newCoreRelease(a *app) *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use: "release", Short: "End any lease, and let every session trade again", Args: noArgs,
		Long: `Release fences the holder of the lease, and stops its dead man's switch. Every other session may
then trade, until a sequencer takes the lease again. A standby that waits for the lease does so
at once, so stop the sequencers first.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if strings.TrimSpace(reason) == "" {
				return usage("--reason must say why; the audit trail keeps it")
			}
			var resp *pb.ReleaseResponse
			err := a.withClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				// Only once: a second release could end the lease that a sequencer has taken in between.
				req := &pb.ReleaseRequest{Reason: reason}
				resp, err = client.Order(ctx, c, pb.NewCoreServiceClient, pb.CoreServiceClient.Release, req)
				return err
			})
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) { leaseRows(w, resp.GetLease()) })
		},
	}
	c.Flags().StringVar(&reason, "reason", "", "why; kept in the audit trail")
	return c
}

func leaseRows(w io.Writer, l *pb.Lease) {
	row(w, "lease", leaseText(l))
	if l.GetEpoch() == 0 {
		return
	}
	row(w, "since", timeText(l.GetSinceMs()))
	row(w, "duration", time.Duration(l.GetDurationMs())*time.Millisecond)
	dms := "none"
	if choice := l.GetDeadMansSwitch(); choice != pb.DeadMansSwitch_DEAD_MANS_SWITCH_UNSPECIFIED {
		dms = fmt.Sprintf("%s, %s after the end", nameOf(choice), time.Duration(l.GetGraceMs())*time.Millisecond)
	}
	row(w, "dead man's switch", dms)
}

// leaseText says in one line who may trade.
func leaseText(l *pb.Lease) string {
	switch l.GetState() {
	case pb.LeaseState_LEASE_STATE_HELD:
		return fmt.Sprintf("%s holds epoch %d, in %s mode", l.GetHolder(), l.GetEpoch(), nameOf(l.GetMode()))
	case pb.LeaseState_LEASE_STATE_ENDED:
		return fmt.Sprintf("nobody trades: epoch %d of %s has ended (%s: %s)",
			l.GetEpoch(), l.GetHolder(), l.GetEndCause(), l.GetEndDetail())
	default:
		return fmt.Sprintf("free at epoch %d: every session trades", l.GetEpoch())
	}
}
