// Package consent shows an operator what doubtful batches would pay out, and binds the operator's consent to that.
//
//	answer, err := consent.Ask(machine, consent.Question{Cursor: cur, Last: consent.All, Given: fromOperator})
//	if !answer.Granted {
//		return answer.Payout // to be shown; its Consent is the value to give
//	}
//	events := cur.Release(answer.Released)
//
// Every command that lets batches go to L1 after a recovery, a dispute, a rollback or a revert asks here. A consent is
// no secret and grants no right. It only proves that the command was given after its author was shown these batches.
//
// A consent names the header hash of the newest batch that was shown, which covers all earlier ones, and the doubts of
// that moment ([cursor.Cursor.Doubts]). If intake is open, withdrawals keep arriving while the operator reads. A
// consent that every one of them voided could never be given on a busy exchange. So it is void only if one of them
// is among the largest of its asset.
package consent

import (
	"crypto/sha256"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// All stands for the whole history, with the transitions that are not sealed yet.
const All = math.MaxUint64

// History lists the withdrawals of the batches from first to last. It is the state machine.
type History interface {
	EachWithdrawal(first, last uint64, fn func(batch.Withdrawal)) error
}

// Question describes what a command would release.
type Question struct {
	Cursor  *cursor.Cursor
	Last    uint64    // the newest batch of this history that stays, or All
	Adopted []Adopted // the batches of L1 that follow Last, in order
	Given   string    // the operator's consent; empty for none
}

// Adopted is a batch that a reconciliation would take from L1.
type Adopted struct {
	HeaderHash  cursor.Hash
	Withdrawals []batch.Withdrawal // none if L1 has verified the batch, and so pays it in any case
}

// Answer says whether the command may go on.
type Answer struct {
	Granted  bool            // the batches pay nothing, or the operator has consented to what they pay
	Payout   *Payout         // nil if they pay nothing
	Released cursor.Released // names the batches; the caller adds what the consent ends
}

// Ask sums up what the unverified batches pay, and checks the operator's consent against that.
func Ask(history History, q Question) (Answer, error) {
	heads := q.Cursor.Heads()
	p := &Payout{First: heads.Proven + 1}
	if err := history.EachWithdrawal(p.First, q.Last, p.add); err != nil {
		return Answer{}, err
	}
	for _, b := range q.Adopted {
		for _, w := range b.Withdrawals {
			p.add(w)
		}
	}
	own := min(q.Last, heads.Sealed)
	p.Last = own + uint64(len(q.Adopted))
	p.HeaderHash, p.Consent = q.headerHash(p.Last), q.value(p, p.Last)
	a := Answer{Granted: true}
	a.Released = cursor.Released{Doubts: q.Cursor.Doubts(), Batch: own, HeaderHash: q.headerHash(own)}
	if len(p.Assets) > 0 {
		a.Payout, a.Granted = p, q.Given == q.value(p, q.shownLast(p.Last))
	}
	return a, nil
}

// shownLast returns the newest batch at the time when the given consent was shown. Only a history without an end can
// have grown since.
func (q Question) shownLast(now uint64) uint64 {
	number, _, _ := strings.Cut(q.Given, "-")
	if n, err := strconv.ParseUint(number, 10, 64); err == nil && q.Last == All {
		return min(n, now)
	}
	return now
}

func (q Question) headerHash(n uint64) cursor.Hash {
	if n > q.Last {
		return q.Adopted[n-q.Last-1].HeaderHash
	}
	b, _ := q.Cursor.Batch(n)
	return b.HeaderHash
}

// value returns the consent for a payout that was shown up to a batch.
func (q Question) value(p *Payout, last uint64) string {
	named := fmt.Appendf(nil, "%x %d %x", q.Cursor.Doubts(), q.Last, q.headerHash(last))
	for _, asset := range p.Assets {
		for _, w := range asset.Largest {
			named = fmt.Appendf(named, " %d %d %x %d", w.Index, w.Asset, w.Address, w.Amount)
		}
	}
	sum := sha256.Sum256(named)
	return fmt.Sprintf("%d-%x", last, sum[:8])
}
