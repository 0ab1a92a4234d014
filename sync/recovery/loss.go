package recovery

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// Loss states which part of the history a recovery cannot bring back.
type Loss struct {
	// Basis is "evidence" (exact, up to the last entry of that node), "mark" (a bound, signed by the submitter),
	// "archive" (batches that a restore cannot reach) or "none" (the loss is unknown).
	Basis string `json:"basis"`
	// Transitions that were accepted after the recovered state, according to the basis.
	Transitions   uint64 `json:"transitions"`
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
	archive := p.config.Set.Archive()
	lineages, err := markedLineages(ctx, archive)
	for _, lineage := range lineages {
		if hexOf(lineage[:]) == p.Report.OldLineage {
			continue
		}
		marks, failed := ReadMarks(ctx, archive, lineage, p.authority(), [20]byte{})
		if failed != nil {
			err = failed
			break
		}
		if m := marks.Latest; m.TimeMs > afterMs {
			p.Report.refuse("lineage "+hexOf(lineage[:]), fmt.Errorf(
				"that cluster ran later, up to sequence %d as of %s (marks signed by %x). Whatever it accepted "+
					"outside the recovered batches is lost too, but is not in the count",
				m.Sequence, time.UnixMilli(m.TimeMs).UTC().Format(time.RFC3339Nano), marks.By))
		}
	}
	if err != nil {
		p.Report.refuse("high-water marks", err)
	}
}

// readMarks reads the marks that the contract's submitter has signed for a lineage.
func (p *Plan) readMarks(ctx context.Context, lineage [16]byte) (Marks, error) {
	return ReadMarks(ctx, p.config.Set.Archive(), lineage, p.authority(), p.history.State.Submitter)
}

func (p *Plan) authority() Authority {
	return Authority{ChainID: p.config.Genesis.ChainID, Contract: p.config.Genesis.Contract}
}

// settleLoss counts the loss once the recovered state's newest transition is known.
func (r *Report) settleLoss(sequence uint64) {
	r.Sequence = sequence
	l := &r.Lost
	if l.Basis == "none" {
		return
	}
	if l.LastSequence > sequence {
		l.FirstSequence, l.Transitions = sequence+1, l.LastSequence-sequence
	} else {
		l.LastSequence = 0
	}
	at := time.UnixMilli(l.AsOfMs).UTC().Format(time.RFC3339Nano)
	if l.Basis == "evidence" {
		l.Text = fmt.Sprintf("%d transitions, sequences %d to %d, and %d sealed batches, exactly, as far as that node had come (%s)", l.Transitions, l.FirstSequence, l.LastSequence, l.Batches, at)
		if l.Transitions == 0 {
			l.Text = "nothing that the node of the evidence held (" + at + ")"
		}
		return
	}
	if l.Basis == "archive" {
		l.Text = fmt.Sprintf("%d transitions, sequences %d to %d, in %d batches that were sealed by %s, and all later ones",
			l.Transitions, l.FirstSequence, l.LastSequence, l.Batches, at)
		return
	}
	by := "the leader's signed mark"
	if r.Way == "da" { // without an L1
		by = "a mark signed by " + l.By + " (without L1, nothing shows that this is the submitter)"
	}
	// The count does not come first, because it can be 0 although acknowledged transitions are lost.
	l.Text = fmt.Sprintf("all that was accepted after sequence %d; %s of %s counts %d transitions and %d sealed "+
		"batches, but not those of the second after it (30 s if the archive is a bucket)",
		sequence, by, at, l.Transitions, l.Batches)
}

// warnOfReplacedEnd warns if sequence numbers cannot count the loss, because two leaders may have used them.
func (p *Plan) warnOfReplacedEnd() {
	if c := p.whole; c != nil && (c.source().OlderCopy ||
		c.term < p.learned.markTerm && c.held.Index > c.held.Known) {
		p.Report.Warnings = append(p.Report.Warnings, "more may be lost than is counted: "+c.name+
			" has missed a later leader, who may have put other transitions in the place of its last ones")
	}
}
