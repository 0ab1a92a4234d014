package alert

// Alerts about the contract: its money, its assets, and who controls it.

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// firstComparison is how long a server may take after its start to compare the contract's money.
const firstComparison = time.Minute

func (fire fireFunc) asset(a *pb.AssetSolvency) {
	subject := fmt.Sprint("asset ", a.GetAsset())
	fire(subject, "%s: %s", subject, a.GetDetail())
}

// assets fires for each asset with one of these findings, except those of assetUnlisted.
func (fire fireFunc) assets(f *Facts, kinds ...pb.SolvencyKind) {
	for _, a := range f.Consistency.GetSolvency().GetAssets() {
		if slices.Contains(kinds, a.GetKind()) && !unlisted(a) {
			fire.asset(a)
		}
	}
}

// unlisted reports whether an asset's only fault is that it has balances and no listing.
func unlisted(a *pb.AssetSolvency) bool {
	return a.GetKind() == pb.SolvencyKind_SOLVENCY_KIND_UNMATCHED && a.GetMissing() > 0
}

func shortfall(f *Facts, fire fireFunc) { fire.assets(f, pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL) }

func assetMismatch(f *Facts, fire fireFunc) {
	fire.assets(f, pb.SolvencyKind_SOLVENCY_KIND_MISMATCH, pb.SolvencyKind_SOLVENCY_KIND_UNMATCHED)
}

func assetUnlisted(f *Facts, fire fireFunc) {
	for _, a := range f.Consistency.GetSolvency().GetAssets() {
		if unlisted(a) {
			fire.asset(a)
		}
	}
}

func solvencyUnknown(f *Facts, fire fireFunc) {
	s := f.Consistency.GetSolvency()
	starting := s.GetL1Block() == 0 && s.GetAgeMs() < firstComparison.Milliseconds()
	fire.assets(f, pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN)
	if s.GetKind() == pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN && s.GetError() != "" && !starting {
		fire("money", "the contract's money cannot be compared: %s", s.GetError())
	} else if why := f.Consistency.GetContractChanges().GetError(); why != "" {
		fire("changes", "changes of the contract's roles and programs cannot be read: %s", why)
	}
}

func contractChanged(f *Facts, fire fireFunc) {
	for _, c := range f.Consistency.GetContractChanges().GetChanges() {
		a := fire(fmt.Sprint(c.GetBlock(), " ", c.GetText()), "L1 block %d, transaction 0x%x: %s.",
			c.GetBlock(), c.GetTxHash(), c.GetText())
		if f.Members != nil { // only a cluster has settings
			a.Text += " If this and all earlier changes were intended:"
			a.Command = fmt.Sprint("holdfast config set l1.reviewed_block ", c.GetBlock())
		} else {
			a.Text += fmt.Sprintf(" If you accept it, restart the watcher with --reviewed-block %d.", c.GetBlock())
		}
	}
}

func contractPaused(f *Facts, fire fireFunc) {
	if ms := f.Consistency.GetContractChanges().GetPausedSinceMs(); ms != 0 {
		fire("", "the contract is paused since %s: it takes no commits, proofs or deposits, and exit deadlines still run",
			time.UnixMilli(ms).UTC().Format(time.RFC3339))
	}
}
