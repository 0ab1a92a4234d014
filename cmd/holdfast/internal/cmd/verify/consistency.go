package verifycmd

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newConsistency(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "consistency", Short: "Show the verdicts about the layers", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Consistency shows the last verdict about each pair of layers, and for each asset what the
rollup owes and what the contract can pay. It exits with status 5 if a batch diverges, is
foreign or was reverted, if money is missing, or if the contract lists an asset with another
token or unit than the rollup has. Lag is no inconsistency, and neither is an asset that
the contract does not list. It exits with status 1 if a verdict is unknown, as while L1
does not answer.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
				&pb.ConsistencyRequest{})
			if err != nil {
				return err
			}
			err = a.Print(output.Document(resp), func(w io.Writer) {
				output.Row(w, "LAYERS", "BATCH", "VERDICT", "CAUSE", "SINCE", "DETAIL")
				for _, v := range resp.GetVerdicts() {
					output.Row(w, v.GetLayers(), verdictBatches(v), output.NameOf(v.GetKind()),
						causeName(v), output.TimeText(v.GetSinceMs()), v.GetDetail())
				}
				if s := resp.GetSolvency(); s != nil {
					output.Row(w, app.SolvencyName, output.DashZero(s.GetBatch()),
						output.NameOf(s.GetKind()), "-", "-", s.GetDetail())
				}
				if len(resp.GetVerdicts()) == 0 {
					output.Row(w, "no verdict yet")
				}
				if caveat := config.Caveat(resp.GetProofPolicy()); caveat != "" {
					output.Row(w, caveat)
				}
				solvencyTable(cmd.Context(), w, a, resp.GetSolvency())
			})
			err = cmp.Or(err, solvencyError(resp.GetSolvency()))
			if err == nil && !resp.GetConsistent() {
				err = exitcode.Inconsistentf("the layers differ; the detail of each verdict says what to do")
			}
			return cmp.Or(err, unknownError(resp.GetVerdicts(), resp.GetSolvency()))
		},
	}
}

// verdictBatches names the batches of a verdict. The cluster records "consistent" only when it begins, so its batch is
// not the newest one that was compared.
func verdictBatches(v *pb.Verdict) string {
	if v.GetKind() == pb.VerdictKind_VERDICT_KIND_CONSISTENT && v.GetBatch() > 0 {
		return "since " + output.DashZero(v.GetBatch())
	}
	return output.DashZero(v.GetBatch())
}

// causeName returns the cause of a verdict, and says whether a cause needs an operator.
func causeName(v *pb.Verdict) string {
	switch {
	case v.GetKind() == pb.VerdictKind_VERDICT_KIND_CONSISTENT:
		return "-"
	case v.GetFatal():
		return v.GetCause() + " (does not pass by itself)"
	default:
		return v.GetCause()
	}
}
