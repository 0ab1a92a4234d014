package recoverplan

// The other commands that recover use only some sources. They keep their results, and warn where `holdfast recover`
// would do better or would refuse.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// compareLimit bounds the look at the other sources, which must not hold up a recovery that does without them.
const compareLimit = 10 * time.Second

// RunPlan makes a restricted plan, and prints it or carries it out. given are the sources that the operator has named.
func RunPlan[P Plan](
	ctx context.Context, a *app.App, f *Flags, s *Sources, given recovery.Sources, makePlan func() (P, error),
) error {
	if f.Evidence != "" {
		given.Directories = append(given.Directories, f.Evidence)
	}
	newest, unknown := planNewest(ctx, s.Config, given) // first, so that only one state is in memory at a time
	plan, err := makePlan()
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	defer plan.Close()
	var warnings []string
	switch own := plan.DryRun(); {
	case errors.Is(unknown, context.DeadlineExceeded):
		warnings = append(warnings, "more may be recoverable: see "+f.newestCommand(given))
	case newest != nil && exceeds(newest, own):
		warnings = append(warnings, fmt.Sprintf("more can be recovered, up to transition %d, by %s",
			newest.Sequence, f.newestCommand(given)))
	}
	trading := s.Config.Contract != nil && askReplicas(ctx, a, s.node).trading()
	if trading {
		warnings = append(warnings, "the cluster of this configuration takes orders, and a take-over ends it for good")
	}
	if f.Dry || !f.Accept {
		if err = f.show(ctx, a.Printer, plan, warnings); err != nil || f.Dry {
			return err
		}
		return errNoConsent()
	}
	a.PrintWarnings(warnings)
	if trading && s.Config.TakeOver != nil && a.Interactive(os.Stdin) && !a.Confirm(ctx, os.Stdin, "Recover anyway?") {
		return errDeclined
	}
	return f.run(ctx, a.Printer, plan, warnings)
}

func planNewest(ctx context.Context, c recovery.Config, given recovery.Sources) (*recovery.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, compareLimit)
	defer cancel()
	c.Progress, c.Logger, c.Evidence = nil, nil, ""
	plan, err := recovery.PlanNewest(ctx, c, given)
	if err != nil {
		return nil, errors.Join(err, ctx.Err())
	}
	defer plan.Close()
	return plan.DryRun(), nil
}

// exceeds reports whether the newest state has more than a plan. A plan of L1's batches does not know its sequence yet.
func exceeds(newest, own *recovery.Report) bool {
	if own.Sequence > 0 {
		return newest.Sequence > own.Sequence
	}
	return newest.Batch > own.Batch || newest.Unsealed > 0
}

func (f *Flags) newestCommand(given recovery.Sources) string {
	line := strings.Join(append([]string{"`holdfast recover --config " + f.File}, given.Directories...), " --survivor ")
	if len(given.Backups) > 0 {
		line += " --backup BACKUP"
	}
	return line + "`"
}
