package main

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newConsistency(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "consistency", Short: "Show the verdicts about the layers", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: `Consistency shows the last verdict about each pair of layers, and for each asset what the
rollup owes and what the contract can pay. It exits with status 5 if a batch diverges, is
foreign or was reverted, if money is missing, or if the contract lists an asset with another
token or unit than the rollup has. Lag is no inconsistency.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := ask(cmd.Context(), a.remote, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
				&pb.ConsistencyRequest{})
			if err != nil {
				return err
			}
			err = a.print(document(resp), func(w io.Writer) {
				row(w, "LAYERS", "BATCH", "VERDICT", "CAUSE", "SINCE", "DETAIL")
				for _, v := range resp.GetVerdicts() {
					row(w, v.GetLayers(), verdictBatches(v), nameOf(v.GetKind()),
						causeName(v), timeText(v.GetSinceMs()), v.GetDetail())
				}
				if s := resp.GetSolvency(); s != nil {
					row(w, solvencyName, dashZero(s.GetBatch()), nameOf(s.GetKind()), "-", "-", s.GetDetail())
				}
				if len(resp.GetVerdicts()) == 0 {
					row(w, "no verdict yet")
				}
				if caveat := config.Caveat(resp.GetProofPolicy()); caveat != "" {
					row(w, caveat)
				}
				solvencyTable(cmd.Context(), w, a, resp.GetSolvency())
			})
			err = cmp.Or(err, solvencyError(resp.GetSolvency()))
			if err == nil && !resp.GetConsistent() {
				err = inconsistent("the layers differ; the detail of each verdict says what to do")
			}
			return err
		},
	}
}

// verdictBatches names the batches of a verdict. The cluster records "consistent" only when it begins, so its batch is
// not the newest one that was compared.
func verdictBatches(v *pb.Verdict) string {
	if v.GetKind() == pb.VerdictKind_VERDICT_KIND_CONSISTENT && v.GetBatch() > 0 {
		return "since " + dashZero(v.GetBatch())
	}
	return dashZero(v.GetBatch())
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
