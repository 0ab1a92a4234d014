package clustercmd

import (
	"context"
	"fmt"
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

func newResume(a *app.App) *cobra.Command {
	var scope, cause, reason string
	c := &cobra.Command{
		Use: "resume", Short: "End a halt once its cause is removed", Args: cli.NoArgs,
		Long: "Resume lets the cluster continue after a halt. `holdfast status` shows what is halted and why.\n" +
			"The cause must be removed first: if it is still there, the cluster halts again.\n\n" +
			"A scope can be halted for several causes. Resume ends and lists them all, unless --cause names one.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			which, err := parseScopes(scope)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef("--reason must say why the cluster may continue; the audit trail keeps it")
			}
			return runResume(cmd.Context(), a, which, cause, reason)
		},
	}
	c.Flags().StringVar(&scope, "scope", "", "part to resume: intake, anchoring or all")
	c.Flags().StringVar(&cause, "cause", "", "end only the halt with this cause, such as operator")
	c.Flags().StringVar(&reason, "reason", "", "why the cluster may continue; kept in the audit trail")
	return c
}

// runResume ends the halts of the given scopes, and prints the last answer.
func runResume(ctx context.Context, a *app.App, which []pb.HaltScope, cause, reason string) error {
	var resp *pb.ResumeResponse
	var ended []*pb.ActiveHalt
	resumed := false
	for _, scope := range which {
		// A repeated resume is harmless, so any replica may answer.
		var err error
		resp, err = remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.Resume,
			&pb.ResumeRequest{Scope: scope, Cause: cause, Reason: reason})
		if err != nil {
			return err
		}
		resumed, ended = resumed || resp.GetResumed(), append(ended, resp.GetEnded()...)
		switch {
		case cause != "" && resp.GetResumed():
			a.Progress("%s is no longer halted for the cause %s", output.NameOf(scope), cause)
		case cause != "":
			a.Progress("%s was not halted for the cause %s", output.NameOf(scope), cause)
		case resp.GetResumed():
			a.Progress("%s is resumed", output.NameOf(scope))
		default:
			a.Progress("%s was not halted", output.NameOf(scope))
		}
	}
	resp.Resumed, resp.Ended = resumed, ended
	return a.Print(output.Document(resp), func(w io.Writer) {
		printEnded(w, ended)
		if len(resp.GetHalts()) == 0 {
			output.Row(w, "nothing is halted")
		}
		for _, h := range resp.GetHalts() {
			output.Row(w, h)
		}
	})
}

// printEnded lists the halts that have ended, and warns of the disputed batches that they kept from L1.
func printEnded(w io.Writer, ended []*pb.ActiveHalt) {
	for _, h := range ended {
		output.Row(w, fmt.Sprintf("ended for %s (%s): %s", output.NameOf(h.GetScope()), h.GetCause(), h.GetReason()))
		if h.GetDisputed() && h.GetScope() == pb.HaltScope_HALT_SCOPE_ANCHORING {
			output.Row(w, fmt.Sprintf(
				"warning: batch %d is disputed, and will be anchored unless another check stops it", h.GetBatch()))
		}
	}
}
