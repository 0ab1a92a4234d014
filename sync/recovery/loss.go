package recovery

import (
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
	if p.config.Evidence != "" {
		held, err := ReadEvidence(ctx, p.config.Evidence, p.config.Machine)
		if anchored := p.history.State.Lineage != ([16]byte{}); err == nil && anchored && held.Lineage != p.lineage {
			err = fmt.Errorf("it is of lineage %x, and the recovered state of %x", held.Lineage, p.lineage)
		}
		if err != nil {
			r.refuse("evidence "+p.config.Evidence, err)
		} else {
			r.Lost = Loss{Basis: "evidence", Batches: held.Batch - min(held.Batch, r.Batch), LastSequence: held.Sequence, AsOfMs: held.ClockMs}
		}
	}
	marks, err := p.readMarks(ctx, p.lineage)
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
}

// readMarks reads the marks that the contract's submitter has signed for a lineage.
func (p *Plan) readMarks(ctx context.Context, lineage [16]byte) (Marks, error) {
	by := Authority{ChainID: p.config.Genesis.ChainID, Contract: p.config.Genesis.Contract}
	return ReadMarks(ctx, p.config.Set.Archive(), lineage, by, p.history.State.Submitter)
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
	l.Text = fmt.Sprintf("%d transitions up to sequence %d and %d sealed batches as of %s by %s, "+
		"and the transitions that were accepted in the second after it (30 s if the archive is a bucket)",
		l.Transitions, max(l.LastSequence, sequence), l.Batches, at, by)
}
