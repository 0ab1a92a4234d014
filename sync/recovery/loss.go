package recovery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// Loss states which part of the history a recovery cannot bring back. Its counts are lower bounds, because the lost
// cluster may have run on after every source.
type Loss struct {
	// Basis is "evidence" (up to the last entry of that node), "mark" (signed by the submitter),
	// "archive" (batches that a restore cannot reach) or "none" (the loss is unknown).
	Basis string `json:"basis"`
	// Transitions that were accepted after the recovered state, according to the basis, and the corrected ones.
	Transitions uint64 `json:"transitions"`
	// Corrected counts the cancels and market updates of the closed clusters whose recoveries this one corrects.
	Corrected     uint64 `json:"corrected,omitempty"`
	FirstSequence uint64 `json:"first_sequence,omitempty"`
	LastSequence  uint64 `json:"last_sequence,omitempty"`
	Batches       uint64 `json:"batches"` // sealed after the recovered one
	AsOfMs        int64  `json:"as_of_ms,omitempty"`
	By            string `json:"by,omitempty"` // account that signed the mark
	Text          string `json:"text"`
}

// estimateLoss states what the old cluster had accepted beyond the target: by evidence or by a mark, whichever is further ahead.
func (p *Plan) estimateLoss(ctx context.Context) {
	r := &p.Report
	above := r.L1Last - min(r.Batch, r.L1Last)
	r.Lost = Loss{Basis: "none", Batches: above, Text: fmt.Sprintf("unknown: there is no evidence and no high-water mark; L1 holds %d batches above", above)}
	var held Held
	var unusable error
	if p.config.Evidence != "" {
		held, unusable = ReadEvidence(ctx, p.config.Evidence, p.config.Machine)
	}
	if p.request.Goal == SurvivorsState {
		held.Lineage = p.lineage
	}
	counted, marks, err := p.lastToRun(ctx, held.Lineage)
	r.OldLineage = hexOf(counted[:])
	if p.config.Evidence != "" {
		if anchored := p.history.State.Lineage != ([16]byte{}); unusable == nil && anchored && held.Lineage != counted {
			unusable = fmt.Errorf("it is of lineage %x, and the recovered state of %x", held.Lineage, counted)
		}
		if unusable != nil {
			r.refuse("evidence "+p.config.Evidence, unusable)
		} else {
			r.Lost = Loss{Basis: "evidence", Batches: held.Batch - min(held.Batch, r.Batch), LastSequence: held.Sequence, AsOfMs: held.ClockMs}
		}
	}
	if err != nil {
		r.refuse("high-water marks", err)
		return
	}
	for name, why := range marks.Refused {
		r.Refused = append(r.Refused, Refusal{What: name, Why: why})
	}
	if m := marks.Newest; m.Sequence > r.Lost.LastSequence { // the mark is further ahead than the evidence
		r.Lost = Loss{Basis: "mark", Batches: m.Batch - min(m.Batch, r.Batch), LastSequence: m.Sequence, AsOfMs: m.TimeMs, By: hexOf(marks.By[:])}
	}
	if r.Lost.Basis != "none" {
		p.nameLaterLineages(ctx, cmp.Or(marks.Latest.TimeMs, r.Lost.AsOfMs))
	}
}

// nameLaterLineages reports the clusters that ran after the counted one, such as one whose take-over a reorg removed.
// Their losses cannot be counted, because a mark does not say where its lineage began. Any signer is accepted,
// because the reorg may have removed a change of the submitter too.
func (p *Plan) nameLaterLineages(ctx context.Context, afterMs int64) {
	store := p.config.Set.Archive()
	lineages, err := archive.MarkedLineages(ctx, store)
	for _, lineage := range lineages {
		if hexOf(lineage[:]) == p.Report.OldLineage {
			continue
		}
		marks, failed := archive.ReadMarks(ctx, store, lineage, p.authority(), [20]byte{})
		if failed != nil {
			err = failed
			break
		}
		if m := marks.Latest; m.TimeMs > afterMs {
			p.Report.refuse("lineage "+hexOf(lineage[:]), fmt.Errorf(
				"that cluster ran later, up to sequence %d as of %s (marks signed by %x). Whatever it accepted "+
					"outside the recovered batches is lost too, and may be missing from the count",
				m.Sequence, time.UnixMilli(m.TimeMs).UTC().Format(time.RFC3339Nano), marks.By))
		}
	}
	if err != nil {
		p.Report.refuse("high-water marks", err)
	}
}

// readMarks reads the marks that the contract's submitter has signed for a lineage.
func (p *Plan) readMarks(ctx context.Context, lineage [16]byte) (archive.Marks, error) {
	return archive.ReadMarks(ctx, p.config.Set.Archive(), lineage, p.authority(), p.history.State.Submitter)
}

func (p *Plan) authority() archive.Authority {
	return archive.Authority{ChainID: p.config.Genesis.ChainID, Contract: p.config.Genesis.Contract}
}

// settleLoss counts the loss once the recovered state's newest transition is known.
func (r *Report) settleLoss(sequence uint64) {
	r.Sequence = sequence
	l := &r.Lost
	if l.Transitions = l.Corrected; l.Basis == "none" {
		return
	}
	if l.LastSequence > sequence {
		l.FirstSequence, l.Transitions = sequence+1, l.Corrected+l.LastSequence-sequence
	} else {
		l.LastSequence = 0
	}
	by, uncounted := "the leader's signed mark", "those of the second after it (30 s if the archive is a bucket)"
	switch {
	case l.Basis == "evidence":
		by, uncounted = "a saved state", "those that it had not received"
	case l.Basis == "archive":
		by, uncounted = "the archive's last batch", "the later ones"
	case r.Way == wayDA:
		by = "a mark signed by " + l.By + " (without L1, nothing shows that this is the submitter)"
	}
	// The count does not come first, because it can be 0 although acknowledged transitions are lost.
	l.Text = fmt.Sprintf("all that was accepted after sequence %d; %s of %s counts %d transitions and %d sealed "+
		"batches, but not %s", sequence, by, time.UnixMilli(l.AsOfMs).UTC().Format(time.RFC3339Nano),
		l.Transitions-l.Corrected, l.Batches, uncounted)
	if l.Corrected > 0 {
		l.Text += fmt.Sprintf("; and at least %d transitions of the corrected recovery's cluster", l.Corrected)
	}
}

// countCorrected counts what the clusters took whose recoveries the plan corrects.
func (p *Plan) countCorrected(corrected []decide.Correction) {
	for _, c := range corrected {
		if p.corrected = append(p.corrected, c.Lineage); c.Transitions > 0 {
			p.Report.Lost.Corrected += c.Transitions
			p.Report.warn("this corrects the recovery of lineage %x. That cluster has taken at least %d cancels or "+
				"market updates, which are lost: repeat them before you resume", c.Lineage, c.Transitions)
		}
	}
}

// beyond returns how many transitions a state has after those that it can share with the result.
func (p *Plan) beyond(c *candidate) uint64 {
	shared := p.sequence
	if shared == 0 { // only the replay will show it
		return c.transitionsAfter(p.Report.Batch)
	}
	if began := p.recoveredStates[p.lineage]; began != nil && c.status.Lineage != p.lineage {
		shared = min(shared, began.Sequence) // the later sequence numbers stand for other transitions
	}
	return c.status.Heads.Applied - min(c.status.Heads.Applied, shared)
}

// namePassedOver reports a state that has transitions which the result lacks.
func (p *Plan) namePassedOver(c *candidate) {
	r, s, more := &p.Report, &c.status, p.beyond(c)
	what := c.name + "'s newest transitions"
	switch ranLater := r.Lost.Basis != "none" && s.ClockMs > r.Lost.AsOfMs; {
	case slices.Contains(p.corrected, s.Lineage): // countCorrected has reported them
	case s.Lineage == p.lineage && more > 0:
		r.refuse(what, fmt.Errorf("it has %d more, up to sequence %d, with which the history cannot continue",
			more, s.Heads.Applied))
	case s.Lineage != p.lineage && (more > 0 || ranLater):
		r.refuse(what, fmt.Errorf("they go up to sequence %d of lineage %x, but the history continues with another "+
			"lineage. Those outside the restored batches are lost, and may be missing from the count",
			s.Heads.Applied, s.Lineage))
		if more > 0 {
			r.warn("more is lost than is counted: %s has at least %d transitions that do not come back", c.name, more)
		}
	}
}

// warnOfReplacedEnd warns if sequence numbers cannot count the loss, because two leaders may have used them.
func (p *Plan) warnOfReplacedEnd() {
	if c := p.whole; c != nil && (c.source().OlderCopy ||
		c.term < p.learned.markTerm && c.held.Index > c.held.Known) {
		p.Report.warn("more may be lost than is counted: %s has missed a later leader, who may have put other "+
			"transitions in the place of its last ones", c.name)
	}
}
