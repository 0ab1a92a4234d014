package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A transfer asks the leader of each term at most once to step down, and never asks the wanted replica.

// leaderPoll is the time between two requests for the leader during a transfer.
const leaderPoll = 20 * time.Millisecond

// leaderReport names the leader, and after a transfer the previous one.
type leaderReport struct {
	Leader  string `json:"leader"`
	Address string `json:"address"`
	From    string `json:"from,omitempty"`
	TookMs  int64  `json:"took_ms,omitempty"`
}

func newLeader(a *app.App) *cobra.Command {
	return cli.Group("leader", "Show the leader, or hand leadership over", newLeaderShow(a), newLeaderTransfer(a))
}

func newLeaderShow(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show the leader", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				var r leaderReport
				if r.Leader, r.Address, err = c.FindLeader(ctx); err != nil {
					return err
				}
				return a.Print(r, func(w io.Writer) { output.Row(w, r.Leader, r.Address) })
			})
		},
	}
}

func newLeaderTransfer(a *app.App) *cobra.Command {
	var to string
	var ifLeader bool
	c := &cobra.Command{
		Use: "transfer", Short: "Hand leadership to another replica", Args: cli.NoArgs,
		Long: "Transfer hands leadership to the replica of --member, or to the one with the newest log, " +
			"and waits until it leads.\n" +
			"Pending writes get their outcome first. New ones are refused for a moment, and clients retry them.\n" +
			"With --if-leader it does nothing unless the replica of --endpoints leads. Use this before you stop that replica.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				if ifLeader {
					st, err := client.AskAt(ctx, c, a.Endpoints[0], pb.NewAdminServiceClient,
						pb.AdminServiceClient.Status, &pb.StatusRequest{})
					if err != nil {
						return err
					}
					if st.GetState() != "leader" {
						r := leaderReport{Leader: st.GetLeader(), Address: st.GetLeaderAddress()}
						return a.Print(r, func(w io.Writer) { output.Row(w, st.GetId()+" does not lead") })
					}
				}
				r, err := transferLeadership(ctx, c, to)
				if err != nil {
					return err
				}
				return a.Print(r, func(w io.Writer) {
					if r.From == r.Leader {
						output.Row(w, r.Leader+" leads already")
						return
					}
					output.Row(w, fmt.Sprintf("%s leads, in place of %s", r.Leader, r.From),
						fmt.Sprintf("after %d ms", r.TookMs))
				})
			})
		},
	}
	c.Flags().StringVar(&to, "member", "", "id of the next leader (default: a preferred replica, or the one with the newest log)")
	c.Flags().BoolVar(&ifLeader, "if-leader", false, "do nothing unless the replica of --endpoints leads")
	return c
}

// transferLeadership asks for a transfer once in each term, until the right replica leads. One request may not be
// enough: a third replica, or the old leader, may win the election.
func transferLeadership(ctx context.Context, c *client.Client, to string) (*leaderReport, error) {
	from, address, err := c.FindLeader(ctx)
	if err != nil {
		return nil, err
	}
	r := &leaderReport{Leader: from, Address: address, From: from}
	start, asked := time.Now(), uint64(0)
	for {
		st, err := client.Order(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		switch {
		case err != nil || st.GetLeaderAddress() == "": // no replica leads for a moment
		case st.GetLeader() == to || to == "" && st.GetLeader() != from:
			r.Leader, r.Address, r.TookMs = st.GetLeader(), st.GetLeaderAddress(), time.Since(start).Milliseconds()
			return r, nil
		case st.GetTerm() > asked:
			asked = st.GetTerm()
			if err := askTransfer(ctx, c, to); err != nil {
				return nil, err
			}
		}
		if poll.Pause(ctx, leaderPoll); ctx.Err() != nil {
			return nil, errors.Join(errors.New("the transfer has begun but not ended; "+
				"see `holdfast cluster leader show`"), context.Cause(ctx))
		}
	}
}

// askTransfer asks the leader for a transfer. It ignores errors that only say that the leader's term has ended.
func askTransfer(ctx context.Context, c *client.Client, to string) error {
	req := &pb.TransferLeadershipRequest{To: to}
	_, err := client.Order(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, req)
	switch wire.ErrorDetails(err).Reason { //nolint:exhaustive // the caller gets all others
	case wire.ReasonNotLeader, wire.ReasonNotApplied, wire.ReasonUnknownOutcome:
		return nil
	}
	return err
}
