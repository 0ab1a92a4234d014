package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// ConsentUsage describes the flag --consent.
const ConsentUsage = "accept what doubtful batches pay out, with the value that this command has printed for them"

// WithConsent runs a step that may release doubtful batches. If the cluster wants a consent, the step prints its
// answer and returns the payout. A person at a terminal is then asked, and the step runs again with that consent.
func (a *App) WithConsent(ctx context.Context, given string, step func(consent string) (*pb.Payout, error)) error {
	for {
		wanted, err := step(given)
		if err != nil || wanted == nil {
			return err
		}
		why := "L1 would pay these withdrawals, which nobody has checked since the cluster stopped"
		if len(wanted.GetAssets()) == 0 {
			why = "the transitions that are listed as excepted would stay out for good"
		}
		if given != "" {
			why = "the consent is not for these batches and withdrawals, which may have changed since you saw them"
		}
		if !a.Interactive(os.Stdin) {
			return exitcode.Usagef("%s. Nothing was changed. If they are right, repeat the command with --consent %s",
				why, wanted.GetConsent())
		}
		if a.Progress("%s", why); !a.Confirm(ctx, os.Stdin, "Are they right?") {
			return errors.New("nothing was changed; `holdfast status` shows how to remove a wrong batch")
		}
		given = wanted.GetConsent()
	}
}

// PayoutTable writes what some batches pay out; nothing for nil.
func (a *App) PayoutTable(ctx context.Context, w io.Writer, p *pb.Payout) {
	if p == nil {
		return
	}
	if len(p.GetAssets()) > 0 {
		output.Row(w, fmt.Sprintf("from batch %d on, L1 pays out:", p.GetFirstBatch()))
	}
	for _, paid := range p.GetAssets() {
		asset := a.Shown(ctx).Asset(paid.GetAsset())
		output.Row(w, "  "+asset.Describe(paid.GetAmount()),
			fmt.Sprintf("in total; withdrawals: %d, the largest:", paid.GetCount()))
		for _, x := range paid.GetLargest() {
			output.Row(w, "    "+asset.Quantity(x.GetAmount()),
				fmt.Sprintf("to 0x%x, withdrawal %d", x.GetAddress(), x.GetIndex()))
		}
	}
	output.Row(w, "consent", p.GetConsent())
}
