package server

import (
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/consent"
)

// maxConsent is the most bytes that a consent may have.
const maxConsent = 64

// resumeEvents returns the events that end some halts. If that would release doubtful batches, and the operator has
// not consented to what they pay, it returns their payout and no event.
func (a *adminService) resumeEvents(
	cur *cursor.Cursor, ending []cursor.HaltRecord, req *pb.ResumeRequest,
) ([]cursor.Event, *consent.Payout, error) {
	resume := cursor.Resuming{Scope: ending[0].Scope, Reason: req.GetReason(), TimeMs: a.cfg.Cluster.TimeMs()}
	for _, h := range ending {
		resume.Kinds = append(resume.Kinds, h.Kind)
	}
	doubt, revert := cur.EndsDoubt(ending)
	if !doubt {
		return []cursor.Event{resume}, nil, nil
	}
	answer, err := consent.Ask(a.cfg.Machine, consent.Question{Cursor: cur, Last: consent.All, Given: req.GetConsent()})
	if err != nil || !answer.Granted {
		return nil, answer.Payout, err
	}
	e := answer.Released
	e.Kinds, e.Reverted, e.Reason, e.TimeMs = resume.Kinds, revert, resume.Reason, resume.TimeMs
	return cur.Release(e), answer.Payout, nil
}

func payoutProto(p *consent.Payout) *pb.Payout {
	if p == nil {
		return nil
	}
	m := &pb.Payout{FirstBatch: p.First, LastBatch: p.Last, HeaderHash: hashBytes(p.HeaderHash), Consent: p.Consent}
	for _, x := range p.Assets {
		paid := &pb.AssetPayout{Asset: x.Asset, Count: x.Count, Amount: x.Sum}
		for _, w := range x.Largest {
			paid.Largest = append(paid.Largest, &pb.PaidWithdrawal{Index: w.Index, Address: w.Address[:], Amount: w.Amount})
		}
		m.Assets = append(m.Assets, paid)
	}
	return m
}
