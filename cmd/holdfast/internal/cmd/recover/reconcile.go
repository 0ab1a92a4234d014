package recovercmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/undo"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// reconcileFlags are an operator's choices.
type reconcileFlags struct {
	dryRun, acceptForeign, reanchor bool
	keepDisputed                    bool
	to, out                         string
	reason, consent                 string
	wait                            time.Duration
}

func (f *reconcileFlags) request() (*pb.ReconcileRequest, error) {
	req := &pb.ReconcileRequest{DryRun: f.dryRun, AcceptForeign: f.acceptForeign, Reanchor: f.reanchor, Reason: f.reason}
	chosen := arg.CountGiven(f.acceptForeign, f.reanchor, f.to != "")
	if chosen > 1 {
		return nil, exitcode.Usagef("--accept-foreign, --re-anchor and --batch exclude each other: give one of them")
	}
	if (f.keepDisputed || f.out != "") && f.to == "" {
		return nil, exitcode.Usagef("--keep-disputed and --out need --batch")
	}
	if f.to != "" {
		n, err := literal.Uint(f.to, 64)
		if err != nil {
			return nil, exitcode.Usagef("--batch: %q is not a batch's number", f.to)
		}
		req.To, req.KeepDisputed = &n, f.keepDisputed
	}
	if chosen > 0 && !f.dryRun && strings.TrimSpace(f.reason) == "" {
		return nil, exitcode.Usagef("--reason must say why; the audit trail keeps it")
	}
	return req, undo.CheckDirectory(f.out)
}

func newReconcile(a *app.App) *cobra.Command {
	var f reconcileFlags
	c := &cobra.Command{
		Use: "reconcile", Short: "Remove a divergence from L1, or show how it would be removed", Args: cli.NoArgs,
		Long: "Reconcile compares this history with L1's, finds the first differing batch and its differing keys, and executes L1's\n" +
			"batches on a copy of the state. With --dry-run it stops there and prints the plan, without any change.\n\n" +
			"By default it follows the strategy l1_wins. So it adopts a batch from L1 if this cluster sealed that batch, or if L1\n" +
			"verified it by a proof and an account of consistency.accepted_submitters submitted it. It does not adopt\n" +
			"an unverified batch that an operator has rolled back. Instead an operator may choose:\n" +
			"  --accept-foreign  adopt other batches too; a batch whose execution does not give its root is still refused\n" +
			"  --re-anchor       keep the batches that the contract's guardian reverted, and send them again if L1 lacks them\n" +
			"  --batch BATCH     keep this batch and remove all later ones; it must not be older than L1's newest\n\n" +
			"A rollback that would keep a disputed batch is refused without --keep-disputed.\n" +
			"If the plan releases doubtful batches that pay something out, the command shows that and asks. Without a terminal it\n" +
			"exits with status 2, and prints the value for --consent.\n" +
			"Reconcile exits with status 5 if the divergence is still there.\n\n" +
			"The plan of a rollback shows what it undoes. Afterwards the cluster stays closed until `holdfast cluster resume`.\n" +
			"Before that, `holdfast recover reverted replay` can put the honest transitions back.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			req, err := f.request()
			if err != nil {
				return err
			}
			return a.WithConsent(cmd.Context(), f.consent, func(consent string) (*pb.Payout, error) {
				req.Consent = consent
				return f.run(cmd.Context(), a, req)
			})
		},
	}
	c.Flags().BoolVar(&f.dryRun, "dry-run", false, "print the plan and change nothing")
	c.Flags().BoolVar(&f.acceptForeign, "accept-foreign", false, "adopt batches from L1 that no rule vouches for, even rolled-back ones")
	c.Flags().BoolVar(&f.reanchor, "re-anchor", false, "send the batches again that the contract's guardian reverted")
	c.Flags().StringVar(&f.to, "batch", "", "roll the state back to this batch, which is the last one kept")
	c.Flags().BoolVar(&f.keepDisputed, "keep-disputed", false, "with --batch: roll back even if a disputed batch stays")
	c.Flags().StringVar(&f.out, "out", "", "with --batch: "+outUsage)
	c.Flags().StringVar(&f.reason, "reason", "", "why; kept in the audit trail")
	c.Flags().StringVar(&f.consent, "consent", "", app.ConsentUsage)
	c.Flags().DurationVar(&f.wait, "wait", 10*time.Minute, "how long to wait for the result")
	return c
}

// run sends the request and prints its result. It returns the payout if the plan waits for a consent to it.
func (f *reconcileFlags) run(ctx context.Context, a *app.App, req *pb.ReconcileRequest) (*pb.Payout, error) {
	result, err := app.AwaitResult(ctx, a, f.wait,
		func(c *client.Client, ctx context.Context, fn func(*pb.ReconcileResponse) error) error {
			return c.Reconcile(ctx, req, fn)
		})
	if err != nil {
		return nil, err
	}
	verb := result.GetVerb()
	stops := verb == pb.ReconcileVerb_RECONCILE_VERB_WAIT || verb == pb.ReconcileVerb_RECONCILE_VERB_STOP
	doc, report := output.Document(result), f.report(ctx, a, req, result)
	if report != nil {
		doc["undone"] = report.Document()
	}
	err = a.Print(doc, func(w io.Writer) {
		printReconciled(w, result, report, req.GetDryRun())
		if stops || req.GetDryRun() {
			a.PayoutTable(ctx, w, result.GetPayout())
		}
	})
	switch {
	case err != nil || !stops:
		return nil, err
	case result.GetPayout() != nil && !req.GetDryRun():
		return result.GetPayout(), nil
	}
	return nil, exitcode.Inconsistentf("%s; exit: %s", result.GetReason(), result.GetExit())
}

// report returns what an operator's rollback undoes. A dry run has it even if the guardian must act first. The result
// of the rollback does not depend on the report, so a failure is only mentioned.
func (f *reconcileFlags) report(
	ctx context.Context, a *app.App, req *pb.ReconcileRequest, result *pb.ReconcileResult,
) *undo.Report {
	which := &pb.DescribeRollbackRequest{}
	if req.To == nil || !req.GetDryRun() && !result.GetDone() {
		return nil
	}
	if req.GetDryRun() {
		which.ToBatch = req.To
	} else if which.Rollback = result.GetRollback(); which.GetRollback() == 0 {
		return nil
	}
	report, err := readReport(ctx, a, which, f.out)
	if err != nil {
		a.Progress("what the rollback undoes could not be listed: %v", err)
		return nil
	}
	return report
}

func printReconciled(w io.Writer, r *pb.ReconcileResult, report *undo.Report, dryRun bool) {
	output.Row(w, "finding", output.NameOf(r.GetFinding()))
	if r.GetFirstBatch() > 0 {
		output.Row(w, "first batch", r.GetFirstBatch())
	}
	output.Row(w, "reason", r.GetReason())
	if d := r.GetDifference(); d != nil {
		total := fmt.Sprint(d.GetTotal())
		if d.GetMore() {
			total += " and more"
		}
		output.Row(w, "keys that differ", total)
		for _, k := range d.GetRanges() {
			output.Row(w, "  "+k.GetKind(), k.GetCount(), k.GetFirst()+" to "+k.GetLast())
		}
		for _, k := range d.GetKeys() {
			output.Row(w, "  "+k)
		}
	}
	if len(r.GetSteps()) > 0 {
		output.Row(w, "plan", r.GetAction())
		for i, s := range r.GetSteps() {
			output.Row(w, fmt.Sprintf("  %d. %s", i+1, s))
		}
	}
	if report != nil {
		report.Print(w)
	}
	switch {
	case r.GetDone():
		output.Row(w, "done", "reconciliation", r.GetNumber())
		if r.GetAction() == cursor.ActionRollBack.String() {
			output.Row(w, "next", "put the honest transitions back with `holdfast recover reverted replay`, if you want "+
				"them; then open the cluster with `holdfast cluster resume --scope all --reason WHY`")
		}
	case r.GetExit() != "":
		output.Row(w, "exit", r.GetExit())
	case dryRun && r.GetAction() != "":
		output.Row(w, "nothing was changed", "run the same command without --dry-run to carry the plan out")
	case r.GetVerb() == pb.ReconcileVerb_RECONCILE_VERB_NOTHING:
		output.Row(w, "nothing to do")
	}
}
