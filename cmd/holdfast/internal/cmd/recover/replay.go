package recovercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/undo"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newRevertedReplay(a *app.App) *cobra.Command {
	req := &pb.ReplayRequest{}
	var accounts, sequences []string
	var wait time.Duration
	c := &cobra.Command{
		Use: "replay", Short: "Put the transitions back that a rollback has removed, except a thief's", Args: cli.NoArgs,
		Long: `Replay executes the removed transitions again in their order, with deposits in their old places.
It lists every result and every balance that differs from before the rollback. With --dry-run
it only lists them. It is possible once, between the rollback and ` + "`holdfast cluster resume`" + `.

Name the transitions that stay out by their account, or by the sequences that ` + "`show`" + ` prints.
Their trades are undone for both sides, and everybody else's trades stay as they were.
Cancels, deposits and exit requests are never left out.

If withdrawals come back, or a sequence is left out, the command shows that and asks. Without a
terminal it exits with status 2, and prints the value for --consent. It is refused while a
removed batch can still return to L1. Once it has begun, the cluster finishes it, also after an
interruption or a failover.`,
		Example: "  holdfast recover reverted replay --except-account 666 --dry-run\n" +
			"  holdfast recover reverted replay --except-sequence 1041,1050-1052 --reason theft --wait 30m",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := fillReplay(req, accounts, sequences); err != nil {
				return err
			}
			req.WaitMs = wait.Milliseconds()
			return a.WithConsent(cmd.Context(), req.GetConsent(), func(consent string) (*pb.Payout, error) {
				req.Consent = consent
				return runReplay(cmd.Context(), a, req, wait+reportTimeout)
			})
		},
	}
	f := c.Flags()
	f.StringSliceVar(&accounts, "except-account", nil, "leave out this account's transitions, and transfers to it; repeatable")
	f.StringSliceVar(&sequences, "except-sequence", nil, "leave out the transition with this sequence, or FIRST-LAST; repeatable")
	f.BoolVar(&req.All, "all", false, "leave nothing out")
	f.BoolVar(&req.DryRun, "dry-run", false, "print what would differ and change nothing")
	f.StringVar(&req.Reason, "reason", "", "why; kept in the audit trail")
	f.StringVar(&req.Consent, "consent", "", app.ConsentUsage)
	f.DurationVar(&wait, "wait", 0, "how long to wait until no removed batch can return to L1")
	return c
}

func fillReplay(req *pb.ReplayRequest, accounts, sequences []string) error {
	for _, text := range accounts {
		account, err := literal.Uint(text, 64)
		if err != nil {
			return exitcode.Usagef("--except-account is %q; must be the id of an account", text)
		}
		req.ExceptAccounts = append(req.ExceptAccounts, account)
	}
	for _, text := range sequences {
		from, to, isRange := strings.Cut(text, "-")
		if !isRange {
			to = from
		}
		first, errFirst := literal.Uint(from, 64)
		last, errLast := literal.Uint(to, 64)
		if errFirst != nil || errLast != nil || first == 0 || last < first {
			return exitcode.Usagef("--except-sequence is %q; must be a sequence such as 1041, or a range such as 1050-1052", text)
		}
		req.ExceptSequences = append(req.ExceptSequences, &pb.SequenceRange{First: first, Last: last})
	}
	switch excepts := len(accounts)+len(sequences) > 0; {
	case excepts && req.GetAll():
		return exitcode.Usagef("--all and the exceptions exclude each other")
	case !excepts && !req.GetAll():
		return exitcode.Usagef("name what stays out with --except-account or --except-sequence, or give --all")
	case !req.GetDryRun() && strings.TrimSpace(req.GetReason()) == "":
		return exitcode.Usagef("--reason must say why; the audit trail keeps it")
	}
	return nil
}

// runReplay sends the request and prints its result. It returns the payout if the replay waits for a consent to it.
func runReplay(ctx context.Context, a *app.App, req *pb.ReplayRequest, wait time.Duration) (*pb.Payout, error) {
	all := &pb.ReplayResponse{}
	result, err := app.AwaitResult(ctx, a, wait,
		func(c *client.Client, ctx context.Context, fn func(*pb.ReplayResponse) error) error {
			return c.Replay(ctx, req, func(m *pb.ReplayResponse) error {
				all.Differences, all.Changes = append(all.Differences, m.GetDifferences()...), append(all.Changes, m.GetChanges()...)
				return fn(m)
			})
		})
	if errors.Is(err, client.ErrUnknownOutcome) {
		return nil, fmt.Errorf("%w; a replay that has begun continues, and the same command waits for it", err)
	}
	if err != nil {
		return nil, err
	}
	doc, lists := output.Document(result), output.Document(all)
	doc["differences"], doc["changes"] = lists["differences"], lists["changes"]
	err = a.Print(doc, func(w io.Writer) {
		printReview(w, a.Shown(ctx), all)
		if !result.GetDone() {
			a.PayoutTable(ctx, w, result.GetPayout())
		}
		printReplayed(w, result, req.GetDryRun())
	})
	if err != nil || result.GetDone() || req.GetDryRun() {
		return nil, err
	}
	return result.GetPayout(), nil
}

func printReview(w io.Writer, names units.Catalog, review *pb.ReplayResponse) {
	output.Row(w, "results that differ", len(review.GetDifferences()))
	for _, d := range review.GetDifferences() {
		text := strings.TrimSpace(d.GetOutcome()+" "+d.GetCodeName()) + "; before: " + amountsText(names, d, d.GetBefore())
		if d.GetOutcome() == "changed" {
			text += "; now: " + amountsText(names, d, d.GetAfter())
		}
		output.Row(w, fmt.Sprint("  sequence ", d.GetAcceptedSequence()),
			fmt.Sprintf("%s of account %d: %s", d.GetKind(), d.GetAccount(), text))
	}
	output.Row(w, "balances that differ", len(review.GetChanges()))
	for _, c := range review.GetChanges() {
		asset := names.Asset(c.GetAsset())
		output.Row(w, fmt.Sprint("  account ", c.GetAccount()),
			fmt.Sprintf("asset %s: %s", asset, undo.Signed(asset, c.GetAmount(), c.GetFalls())))
	}
}

func amountsText(names units.Catalog, d *pb.ReplayDifference, x *pb.ReplayAmounts) string {
	switch m := names.Market(d.GetMarket()); {
	case d.GetMarket() != 0:
		return fmt.Sprintf("filled %s for %s, %s rested",
			m.Base.Quantity(x.GetFilled()), m.Quote.Quantity(x.GetQuoteFilled()), m.Base.Quantity(x.GetRemaining()))
	case d.GetAsset() != 0:
		return names.Asset(d.GetAsset()).Describe(x.GetAmount())
	}
	return "accepted"
}

func printReplayed(w io.Writer, r *pb.ReplayResult, dryRun bool) {
	if r.GetObstacle() != "" {
		output.Row(w, "not possible yet", r.GetObstacle())
	}
	switch {
	case r.GetDone():
		output.Row(w, "done", "the cluster stays closed until `holdfast cluster resume --scope all --reason WHY`")
	case dryRun:
		output.Row(w, "nothing was changed", "run the same command without --dry-run to replay")
	}
}
