package recovery

// The lineage that has the contract need not be the lost cluster's: a recovery can fail after its take-over, and then
// that lineage never runs.

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// readHolders finds the lineages that have had the contract since its last commit, once.
func (p *Plan) readHolders(ctx context.Context) error {
	if p.holders != nil {
		return nil
	}
	now, committer := p.history.State, [16]byte{}
	if n := len(p.history.Commits); n > 0 {
		if last, unread := p.reader().Header(ctx, p.history.Commits[n-1]); unread == nil {
			committer = last.Lineage
		}
	} else if now.Epoch > 0 { // the guardian has reverted all its commits
		committer = now.Lineage
	}
	holders := [][16]byte{now.Lineage}
	if now.Lineage != committer {
		after, err := p.config.Contract.Aftermath(ctx, p.history)
		if err != nil {
			return err
		}
		slices.Reverse(after.Lineages)
		if holders = append(holders, after.Lineages...); committer != ([16]byte{}) { // L1 may lack the take-over's log
			holders = append(holders, committer)
		}
	}
	p.holders = slices.Compact(holders)
	return nil
}

// lastToRun returns the lineage whose loss counts, and its marks: the newest that has left a mark or the evidence, or
// else the oldest. evidence is the lineage of that directory, or zero.
func (p *Plan) lastToRun(ctx context.Context, evidence [16]byte) (lineage [16]byte, marks archive.Marks, err error) {
	lineages := p.holders
	switch began := p.recoveredStates[p.lineage]; {
	case began != nil && began.Sequence == p.sequence && slices.Contains(lineages, p.lineage): // it may never have run
		lineages = lineages[slices.Index(lineages, p.lineage):]
	case lineages == nil || p.request.Goal == NewestState: // the plan has chosen its lineage already
		lineages = [][16]byte{p.lineage}
	}
	for i := range lineages {
		lineage = cmp.Or(lineages[i], evidence)
		marks, err = p.readMarks(ctx, lineage)
		mayHaveRun := marks.Newest.Sequence > 0 || len(marks.Refused) > 0 || err != nil && !p.work.drawn(lineage)
		if mayHaveRun || lineage == evidence || i == len(lineages)-1 {
			break
		}
		p.nameUnmarked(lineage)
	}
	return lineage, marks, err
}

// nameUnmarked reports a holder that the loss passes over, unless it is the lineage of this recovery's last run.
func (p *Plan) nameUnmarked(lineage [16]byte) {
	if lineage != ([16]byte{}) && !p.work.drawn(lineage) {
		p.Report.refuse("lineage "+hexOf(lineage[:]), errors.New(
			"it has had the contract, but the archive has no valid high-water mark of it. If that cluster ran, "+
				"whatever it accepted outside the recovered batches is lost too, but is not in the count"))
	}
}
