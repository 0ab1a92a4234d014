package verifycmd

import (
	"context"
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// solvencyTable prints the figures of each asset, after the table of verdicts.
func solvencyTable(ctx context.Context, w io.Writer, a *app.App, s *pb.Solvency) {
	if len(s.GetAssets()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, app.SolvencyTimeout) // a cluster without a leader gives no symbols
	defer cancel()
	names := a.Shown(ctx)
	_, _ = fmt.Fprintln(w)
	output.Row(w, "ASSET", "OWED", "WHEN VERIFIED", "PAYABLE", "MISSING", "VERDICT", "DETAIL")
	for _, x := range s.GetAssets() {
		asset, verified := names.Asset(x.GetAsset()), "-"
		if x.OwedVerified != nil {
			verified = asset.Format(x.GetOwedVerified())
		}
		output.Row(w, asset, asset.Format(x.GetOwed()), verified, asset.Format(x.GetPayable()),
			asset.Format(x.GetMissing()),
			output.NameOf(x.GetKind()), x.GetDetail())
	}
}

// solvencyError returns the error with which a command ends on this verdict, or nil.
func solvencyError(s *pb.Solvency) error {
	switch s.GetKind() {
	case pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL:
		return exitcode.Inconsistentf("shortfall of %s; see deploy/manual/runbooks/HoldfastShortfall.md",
			s.GetDetail())
	case pb.SolvencyKind_SOLVENCY_KIND_MISMATCH:
		return exitcode.Inconsistentf("mismatch of %s; see deploy/manual/runbooks/HoldfastAssetMismatch.md",
			s.GetDetail())
	default:
		return nil
	}
}
