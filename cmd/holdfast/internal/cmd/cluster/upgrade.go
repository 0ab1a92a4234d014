package clustercmd

import (
	"context"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newUpgrade(a *app.App) *cobra.Command {
	return cli.Group("upgrade", "Show the versions in use, or activate new ones",
		newUpgradeStatus(a), newUpgradeActivate(a))
}

func newUpgradeStatus(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the versions in use", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long:        "Status shows the versions in use, and the version and the build of every member.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewUpgradeServiceClient,
				pb.UpgradeServiceClient.Versions, &pb.VersionsRequest{})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				programs := make([]string, len(resp.GetPrograms()))
				for i, v := range resp.GetPrograms() {
					programs[i] = strconv.FormatUint(uint64(v), 10)
				}
				output.Row(w, resp.GetId()+" runs", "version "+strconv.FormatUint(uint64(resp.GetVersion()), 10)+
					", programs "+strings.Join(programs, ", "))
				output.Row(w, "minimum version", resp.GetMinimumVersion())
				output.Row(w, "open batch", resp.GetOpenBatch(), "program", resp.GetProgramVersion())
				for _, x := range resp.GetActivations() {
					activationRow(w, x)
				}
				buildsTable(cmd.Context(), w, a.Cluster)
			})
		},
	}
}

// buildsTable lists the members with their builds, or says why it cannot.
func buildsTable(ctx context.Context, w io.Writer, rem *remote.Cluster) {
	output.Row(w)
	err := rem.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		list, err := remote.ListMembers(ctx, c)
		if err != nil {
			return err
		}
		builds := askBuilds(ctx, c, list)
		output.Row(w, "MEMBER", "VERSION", "BUILD")
		for _, m := range list.GetMembers() {
			output.Row(w, m.GetId(), output.DashZero(uint64(m.GetVersion())), output.OrDash(builds[m.GetId()]))
		}
		return nil
	})
	if err != nil {
		output.Row(w, "the members are not known: "+status.Convert(err).Message())
	}
}

func activationRow(w io.Writer, x *pb.Activation) {
	output.Row(w, "from batch", x.GetAtBatch(), "program", x.GetProgramVersion(),
		"minimum version", x.GetMinimumVersion())
}

func newUpgradeActivate(a *app.App) *cobra.Command {
	var req pb.ActivateRequest
	c := &cobra.Command{
		Use: "activate", Short: "Raise the minimum version, and switch to another program version at a batch",
		Args: cli.NoArgs,
		Long: `Activate sets the minimum version, so that older programs no longer serve, and the program
version that executes from a batch on. It cannot be undone. Every member must be healthy
and run a program that has the version, and the contract must verify the version already
(` + "`holdfast contract program schedule`" + `). Otherwise activate is refused, and the error names the obstacle.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// A repeated call changes nothing more, so any replica may answer.
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewUpgradeServiceClient,
				pb.UpgradeServiceClient.Activate, &req)
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) { activationRow(w, resp.GetActivation()) })
		},
	}
	c.Flags().Uint32Var(&req.ProgramVersion, "program", 0, "new program version (default: keep the ones in use and scheduled)")
	c.Flags().Uint64Var(&req.AtBatch, "at-batch", 0,
		"first batch of the new program version (default: the first one without transitions)")
	c.Flags().Uint32Var(&req.MinimumVersion, "minimum", 0, "minimum version of the state machine (default: the leader's own)")
	return c
}
