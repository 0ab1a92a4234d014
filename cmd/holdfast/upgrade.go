package main

import (
	"context"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newUpgrade(a *app) *cobra.Command {
	return group("upgrade", "Show the versions in use, or activate new ones", newUpgradeStatus(a), newUpgradeActivate(a))
}

func newUpgradeStatus(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the versions in use", Args: noArgs,
		Annotations: traits(onlyReads),
		Long:        "Status shows the versions in use, and the version and the build of every member.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := ask(cmd.Context(), a.remote, pb.NewUpgradeServiceClient, pb.UpgradeServiceClient.Versions, &pb.VersionsRequest{})
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) {
				programs := make([]string, len(resp.GetPrograms()))
				for i, v := range resp.GetPrograms() {
					programs[i] = strconv.FormatUint(uint64(v), 10)
				}
				row(w, resp.GetId()+" runs", "version "+strconv.FormatUint(uint64(resp.GetVersion()), 10)+", programs "+strings.Join(programs, ", "))
				row(w, "minimum version", resp.GetMinimumVersion())
				row(w, "open batch", resp.GetOpenBatch(), "program", resp.GetProgramVersion())
				for _, x := range resp.GetActivations() {
					activationRow(w, x)
				}
				buildsTable(cmd.Context(), w, a.remote)
			})
		},
	}
}

// buildsTable lists the members with their builds, or says why it cannot.
func buildsTable(ctx context.Context, w io.Writer, rem *remote) {
	row(w)
	err := rem.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		list, err := listMembers(ctx, c)
		if err != nil {
			return err
		}
		builds := askBuilds(ctx, c, list)
		row(w, "MEMBER", "VERSION", "BUILD")
		for _, m := range list.GetMembers() {
			row(w, m.GetId(), dashZero(uint64(m.GetVersion())), orDash(builds[m.GetId()]))
		}
		return nil
	})
	if err != nil {
		row(w, "the members are not known: "+status.Convert(err).Message())
	}
}

func activationRow(w io.Writer, x *pb.Activation) {
	row(w, "from batch", x.GetAtBatch(), "program", x.GetProgramVersion(), "minimum version", x.GetMinimumVersion())
}

func newUpgradeActivate(a *app) *cobra.Command {
	var req pb.ActivateRequest
	c := &cobra.Command{
		Use: "activate", Short: "Raise the minimum version, and switch to another program version at a batch", Args: noArgs,
		Long: `Activate sets the minimum version, so that older programs no longer serve, and the program
version that executes from a batch on. It cannot be undone. Every member must be healthy
and run a program that has the version, and the contract must verify the version already
(` + "`holdfast contract program schedule`" + `). Otherwise activate is refused, and the error names the obstacle.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// A repeated call changes nothing more, so any replica may answer.
			resp, err := ask(cmd.Context(), a.remote, pb.NewUpgradeServiceClient, pb.UpgradeServiceClient.Activate, &req)
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) { activationRow(w, resp.GetActivation()) })
		},
	}
	c.Flags().Uint32Var(&req.ProgramVersion, "program", 0, "new program version (default: keep the ones in use and scheduled)")
	c.Flags().Uint64Var(&req.AtBatch, "at-batch", 0,
		"first batch of the new program version (default: the first one without transitions)")
	c.Flags().Uint32Var(&req.MinimumVersion, "minimum", 0, "minimum version of the state machine (default: the leader's own)")
	return c
}
