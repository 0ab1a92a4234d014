package recoverplan

// The other commands that recover use only some sources. They refuse a cluster that runs, as `holdfast recover` does,
// and they refuse to lose what `holdfast recover` would bring back.

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// RunPlan makes a restricted plan, and prints it or carries it out. given are the sources that the operator has named.
func RunPlan[P Plan](
	ctx context.Context, a *app.App, f *Flags, s *Sources, given recovery.Sources, makePlan func() (P, error),
) error {
	if f.Evidence != "" {
		given.Directories = append(given.Directories, f.Evidence)
	}
	voters := askReplicas(ctx, a, s.node)
	if !f.Dry { // before the plan, which must not be older than the cluster's last order
		if err := f.refuseRunning(ctx, a, s.Config, voters); err != nil {
			return err
		}
	}
	var newest *recovery.Report
	var unknown error
	if !f.force && !f.Targeted { // first, so that only one state is in memory at a time
		newest, unknown = s.planNewest(ctx, a, voters, given)
	}
	plan, err := makePlan()
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	defer plan.Close()
	loss := avoidableLoss(plan.DryRun(), newest, unknown, f.newestCommand(given))
	if f.Accept && !f.Dry && loss == "" {
		return f.run(ctx, a.Printer, plan)
	}
	warnings := voters.warnings(0)
	if f.Dry && loss != "" {
		warnings = append(warnings, loss)
	}
	switch err = f.show(ctx, a.Printer, plan, warnings); {
	case err != nil || f.Dry:
		return err
	case loss != "":
		return refusal("%s", loss)
	}
	return errNoConsent()
}

// planNewest returns the plan that `holdfast recover` would make with the same sources; nil if they have no history.
func (s *Sources) planNewest(
	ctx context.Context, a *app.App, voters replicas, from recovery.Sources,
) (*recovery.Report, error) {
	from.Directories = withOwnDirectory(a, s.node, voters, from.Directories)
	if s.Config.Contract != nil {
		if err := s.addReplaced(ctx, &from); err != nil {
			return nil, err
		}
	}
	c := s.Config
	c.Progress, c.Logger, c.Evidence = nil, nil, ""
	plan, err := recovery.PlanNewest(ctx, c, from)
	if errors.Is(err, recovery.ErrNothing) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	return plan.DryRun(), nil
}

// avoidableLoss says what a restricted plan may lose although another source has it; it is empty if there is nothing.
// newest is the plan of the command line better, and unknown says why that plan could not be made.
func avoidableLoss(own, newest *recovery.Report, unknown error, better string) string {
	switch {
	case unknown != nil:
		return fmt.Sprintf("another source may have more, and could not be read (%v): see %s", unknown, better)
	case newest == nil:
		return ""
	case exceeds(newest, own):
		return fmt.Sprintf("more can be recovered, up to transition %d, by %s", newest.Sequence, better)
	case own.Way == "quorum" && newest.OldLineage != "" && newest.OldLineage != own.OldLineage:
		// The survivor's sequence can be the higher one, if the recovery that replaced its cluster lost transitions.
		return fmt.Sprintf("the history has continued as lineage %s, whose transitions %s recovers",
			newest.OldLineage, better)
	}
	return ""
}

// exceeds reports whether the newest state has more than a plan. A plan of L1's batches does not know its sequence yet.
func exceeds(newest, own *recovery.Report) bool {
	if own.Sequence > 0 {
		return newest.Sequence > own.Sequence
	}
	return newest.Batch > own.Batch || newest.Unsealed > 0
}

func (f *Flags) newestCommand(given recovery.Sources) string {
	words := []string{"holdfast recover --config", shell.Word(f.File)}
	for _, dir := range given.Directories {
		words = append(words, "--survivor", shell.Word(dir))
	}
	if len(given.Backups) > 0 {
		words = append(words, "--backup BACKUP")
	}
	return "`" + strings.Join(words, " ") + "`"
}
