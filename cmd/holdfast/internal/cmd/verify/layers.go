package verifycmd

// Unlike the other verify commands, these two have a replica do the checking.

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newVerifyLayers(a *app.App) *cobra.Command {
	var wait time.Duration
	c := &cobra.Command{
		Use: "layers", Short: "Have a replica compare all layers now", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Layers compares, on the replica that answers, its state with the zkVM's, with DA, with L1,\n" +
			"with the other replicas' and with the attestations of the trading core. It also counts\n" +
			"again what the rollup owes, and compares that with what the contract can pay.\n" +
			"Like `holdfast verify consistency`, it exits with status 5 if layers differ, and with 1\n" +
			"if one cannot be read. Lag is no inconsistency.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := compareLayers(cmd.Context(), a, wait)
			if err != nil {
				return err
			}
			err = a.Print(output.Document(result), func(w io.Writer) {
				output.Row(w, "LAYERS", "BATCH", "VERDICT", "DETAIL")
				for _, v := range result.GetVerdicts() {
					output.Row(w, v.GetLayers(), output.DashZero(v.GetBatch()),
						output.NameOf(v.GetKind()), v.GetDetail())
				}
				if s := result.GetSolvency(); s != nil {
					output.Row(w, app.SolvencyName, output.DashZero(s.GetBatch()),
						output.NameOf(s.GetKind()), s.GetDetail())
					solvencyTable(cmd.Context(), w, a, s)
				}
			})
			err = cmp.Or(err, solvencyError(result.GetSolvency()))
			if err == nil && !result.GetConsistent() {
				err = exitcode.Inconsistentf("the layers differ; %s", whereToLook(result.GetVerdicts()))
			}
			return cmp.Or(err, unknownError(result.GetVerdicts(), result.GetSolvency()))
		},
	}
	c.Flags().DurationVar(&wait, "wait", time.Minute, "how long to wait in all")
	return c
}

// compareInterval is the pause before a comparison is repeated.
const compareInterval = 500 * time.Millisecond

// compareLayers has a replica compare the layers. It repeats a comparison that L1 has overtaken, for half of wait.
func compareLayers(ctx context.Context, a *app.App, wait time.Duration) (*pb.VerifyResult, error) {
	for began := time.Now(); ; poll.Pause(ctx, compareInterval) {
		result, err := app.AwaitResult(ctx, a, wait-time.Since(began), (*client.Client).Verify)
		if err != nil || !result.GetConsistent() || !overtaken(result.GetVerdicts()) || time.Since(began) > wait/2 {
			return result, err
		}
	}
}

// whereToLook names the command that shows more about the verdicts' contradiction.
func whereToLook(verdicts []*pb.Verdict) string {
	for _, v := range verdicts {
		if cursor.Finding(v.GetKind()).Stops() && v.GetLayers() != cursor.LocalCore.String() {
			return "`holdfast recover reconcile --dry-run` shows what to do"
		}
	}
	return "`holdfast cluster core diff` shows the records in which the trading core differs"
}

func newVerifyRecoverable(a *app.App) *cobra.Command {
	var wait time.Duration
	c := &cobra.Command{
		Use: "recoverable", Short: "Check whether this history could be recovered now", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Recoverable has a replica read what `recover l1` would read: the newest intact checkpoint that L1 " +
			"anchors, and every\nbatch that L1 holds after it. It takes a checkpoint that is published on L1 " +
			"where the archive lacks one, or a batch.\n" +
			"Without an L1 it reads up to the newest published batch. It executes no batch.\n" +
			"It also looks in the archive for the batch of every unclaimed withdrawal.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := app.AwaitResult(cmd.Context(), a, wait, (*client.Client).RecoverStatus)
			if err != nil {
				return err
			}
			err = a.Print(output.Document(result), func(w io.Writer) {
				output.Row(w, "finalized on L1", result.GetFinalized())
				output.Row(w, "committed on L1", result.GetCommitted())
				output.Row(w, "begins at", cmp.Or(result.GetStart(), "-"))
				for _, damaged := range result.GetDamaged() {
					output.Row(w, "damaged checkpoint", damaged)
				}
				output.Row(w, "batches checked", result.GetChecked())
				output.Row(w, "held by no provider", batchesText(result.GetMissing()))
				output.Row(w, "held by one provider", batchesText(result.GetAlone()))
				if unprovable := result.GetUnprovableWithdrawals(); len(unprovable) > 0 {
					output.Row(w, "unprovable withdrawals", batchesText(unprovable))
				}
				if ms := result.GetExpectedMs(); ms > 0 && len(result.GetMissing()) == 0 && result.GetStart() != "none" {
					output.Row(w, "expected time", fmt.Sprint(time.Duration(ms)*time.Millisecond, ", and L1's finality for the take-over"))
				}
				if needs := result.GetRebuildNeeds(); needs != "" {
					output.Row(w, "without the archive, a rebuild needs", needs)
				}
				if result.GetReconciliation() > 0 {
					output.Row(w, "last reconciliation", result.GetReconciliation(),
						result.GetOutcome(), result.GetDetail())
				}
			})
			const remedy = "restore the archive from a copy, or run `holdfast backup checkpoint create` " +
				"and check again when its batch is committed"
			switch {
			case err != nil:
				return err
			case result.GetStart() == "none":
				return exitcode.Inconsistentf("the archive has neither the history's book nor an intact checkpoint, "+
					"and L1 has no usable one: %s", remedy)
			case len(result.GetMissing()) > 0:
				return exitcode.Inconsistentf("no provider has batches %s: %s",
					batchesText(result.GetMissing()), remedy)
			case len(result.GetUnprovableWithdrawals()) > 0:
				return exitcode.Inconsistentf("the archive lacks the batches of unclaimed withdrawals: " +
					"see deploy/manual/runbooks/HoldfastDataMissing.md")
			}
			return nil
		},
	}
	c.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait in all")
	return c
}

// batchesText formats a list of batches for people.
func batchesText(ns []uint64) string {
	if len(ns) == 0 {
		return "none"
	}
	text := make([]string, len(ns))
	for i, n := range ns {
		text[i] = fmt.Sprint(n)
	}
	return strings.Join(text, " ")
}
