package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newResume(a *app.App) *cobra.Command {
	var scope, cause, reason, consent string
	c := &cobra.Command{
		Use: "resume", Short: "End a halt once its cause is removed", Args: cli.NoArgs,
		Long: `Resume ends the halt that ` + "`holdfast cluster halt`" + ` began, and opens a cluster that a
rollback has closed. The removed transitions can then no longer be replayed. A halt with any
other cause ends only if --cause names it, because that can release a doubtful batch to L1.
` + "`holdfast status`" + ` shows each halt with its remedies. Remove the cause first: if it is still
there, the cluster usually halts again.

After a recovery, a dispute, a rollback or a revert, the unverified batches are doubtful. If
they pay something out, resume shows that and asks. Without a terminal it changes nothing,
exits with status 2, and prints the value for --consent.

Resume lists the halts that remain. Without --cause, it exits with status 1 if the scope
is still halted.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			which, err := parseScopes(scope)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef("--reason must say why the cluster may continue; the audit trail keeps it")
			}
			slices.Reverse(which) // anchoring first, so that intake stays halted without a consent
			return a.WithConsent(cmd.Context(), consent, func(consent string) (*pb.Payout, error) {
				return runResume(cmd.Context(), a, which, &pb.ResumeRequest{Cause: cause, Reason: reason, Consent: consent})
			})
		},
	}
	c.Flags().StringVar(&scope, "scope", "", "part to resume: intake, anchoring or all")
	c.Flags().StringVar(&cause, "cause", "", "cause to end, or several with commas between them (default: operator)")
	c.Flags().StringVar(&reason, "reason", "", "why the cluster may continue; kept in the audit trail")
	c.Flags().StringVar(&consent, "consent", "", app.ConsentUsage)
	return c
}

// runResume ends the halts of the given scopes, and prints the last answer. It returns the payout if a halt waits for
// a consent to it.
func runResume(ctx context.Context, a *app.App, which []pb.HaltScope, given *pb.ResumeRequest) (*pb.Payout, error) {
	cause := cmp.Or(given.GetCause(), cursor.HaltOperator.String()) // a leader of 0.5.0 ends every halt without a cause
	var resp *pb.ResumeResponse
	var ended []*pb.ActiveHalt
	var stillHalted []string
	resumed := false
	for _, scope := range which {
		// A repeated resume is harmless, so any replica may answer.
		var err error
		resp, err = remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.Resume,
			&pb.ResumeRequest{Scope: scope, Cause: cause, Reason: given.GetReason(), Consent: given.GetConsent()})
		if err != nil {
			return nil, err
		}
		if p := resp.GetPayout(); p != nil && !resp.GetResumed() {
			return p, a.Print(output.Document(resp), func(w io.Writer) { a.PayoutTable(ctx, w, p) })
		}
		resumed, ended = resumed || resp.GetResumed(), append(ended, resp.GetEnded()...)
		name := output.NameOf(scope)
		switch {
		case slices.ContainsFunc(resp.GetHalts(), func(h string) bool { return strings.HasPrefix(h, name) }):
			stillHalted = append(stillHalted, name)
			a.Progress("%s is still halted, for another cause than %s", name, cause)
		case resp.GetResumed():
			a.Progress("%s is resumed", name)
		default:
			a.Progress("%s was not halted", name)
		}
	}
	resp.Resumed, resp.Ended = resumed, ended
	err := a.Print(output.Document(resp), func(w io.Writer) { printResumed(w, resp) })
	if err != nil || given.GetCause() != "" || len(stillHalted) == 0 {
		return nil, err
	}
	return nil, fmt.Errorf("a resume without --cause ends only an operator's halt, so other halts still stop %s; "+
		"follow their remedies, which `holdfast status` shows too", strings.Join(stillHalted, " and "))
}

// printResumed lists the halts that have ended, and those that remain, with their remedies.
func printResumed(w io.Writer, resp *pb.ResumeResponse) {
	for _, h := range resp.GetEnded() {
		output.Row(w, fmt.Sprintf("ended for %s (%s): %s", output.NameOf(h.GetScope()), h.GetCause(), h.GetReason()))
	}
	if len(resp.GetHalts()) == 0 {
		output.Row(w, "nothing is halted")
	}
	for _, h := range resp.GetHalts() {
		output.Row(w, h)
	}
}
