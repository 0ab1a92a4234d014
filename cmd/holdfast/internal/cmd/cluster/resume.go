package clustercmd

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The text of every halt names this command as the way to end it.

func newResume(a *app.App) *cobra.Command {
	var scope, reason string
	c := &cobra.Command{
		Use: "resume", Short: "End a halt once its cause is removed", Args: cli.NoArgs,
		Long: "Resume lets the cluster continue after a halt. `holdfast status` shows what is halted and why.\n" +
			"The cause must be removed first: if it is still there, the cluster halts again.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			which, err := parseScopes(scope)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef("--reason must say why the cluster may continue; the audit trail keeps it")
			}
			return runResume(cmd.Context(), a, which, reason)
		},
	}
	c.Flags().StringVar(&scope, "scope", "", "part to resume: intake, anchoring or all")
	c.Flags().StringVar(&reason, "reason", "", "why the cluster may continue; kept in the audit trail")
	return c
}

// runResume ends the halts of the given scopes, and prints the last answer.
func runResume(ctx context.Context, a *app.App, which []pb.HaltScope, reason string) error {
	var resp *pb.ResumeResponse
	ended := false
	for _, scope := range which {
		// A repeated resume is harmless, so any replica may answer.
		var err error
		resp, err = remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.Resume,
			&pb.ResumeRequest{Scope: scope, Reason: reason})
		if err != nil {
			return err
		}
		if resp.GetResumed() {
			ended = true
			a.Progress("%s is resumed", output.NameOf(scope))
		} else {
			a.Progress("%s was not halted", output.NameOf(scope))
		}
	}
	resp.Resumed = ended
	return a.Print(output.Document(resp), func(w io.Writer) {
		if len(resp.GetHalts()) == 0 {
			output.Row(w, "nothing is halted")
		}
		for _, h := range resp.GetHalts() {
			output.Row(w, h)
		}
	})
}
