package manager

// What must hold here: a range of several batches has one program version, and both that program and the contract can
// prove ranges. Every sealed batch is in a closed range soon after the policy's age at the latest.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// RangePolicy says when the open range of batches is closed: when it reaches the first of these limits. With the zero
// value each batch has its own proof.
type RangePolicy struct {
	MaxAge         time.Duration // since the seal of its first batch
	MaxTransitions uint64        // which stand for the work of its proof; 0 for DefaultRangeTransitions
	Optional       bool          // a contract that cannot verify ranges is no error
}

// DefaultRangeTransitions is about 7 billion cycles in full batches.
const DefaultRangeTransitions = 500_000

// ErrNoRanges says that ranges are configured, and that the program or the contract cannot prove them.
var ErrNoRanges = errors.New("zkvm.range_age needs program 2 and contract 2")

// CheckRanges returns an error that wraps [ErrNoRanges] if the contract of a version cannot verify ranges.
func CheckRanges(contractVersion uint32) error {
	if contractVersion == layer1.ContractVersion1 {
		return fmt.Errorf("%w, and the contract is of version 1: remove the key, or move to contract 2", ErrNoRanges)
	}
	return nil
}

// closesRanges reports whether a batch must be in a closed range before it is proved. Otherwise it is a range of one.
func (p *Prover) closesRanges(cur *cursor.Cursor) bool {
	return p.proofs.Ranges.MaxAge > 0 && cur.Contract().Version >= layer1.ContractVersion2
}

// rangeStep halves a range whose proofs fail, or closes the open one. Where ranges are impossible its error says why,
// and batches are proved one by one.
func (p *Prover) rangeStep(ctx context.Context) (bool, error) {
	cur := p.parts.Machine.Cursor()
	if err := p.checkNextProgram(cur); err != nil {
		return false, err
	}
	if half, ok := p.failingHalf(cur); ok {
		p.log.WarnContext(ctx, "a range is halved, because its proof failed twice",
			slog.Uint64("first_batch", half.First), slog.Uint64("last_batch", cur.RangeOf(half.First).Last))
		return true, p.closeRange(ctx, cur, half)
	}
	if p.proofs.Ranges.MaxAge == 0 {
		return false, nil
	}
	if !p.closesRanges(cur) {
		// The first poll records L1's head before the contract's terms, and meanwhile every contract seems to be of
		// version 1. A commit is recorded only after both.
		if cur.Heads().Committed == 0 || p.proofs.Ranges.Optional {
			return false, nil
		}
		return false, CheckRanges(cur.ContractVersion())
	}
	r, due, err := p.openRange(cur)
	if err != nil {
		return false, err
	}
	if due {
		return true, p.closeRange(ctx, cur, r)
	}
	if version := p.parts.Machine.Status().ProgramVersion; !provesRanges(version) {
		return false, fmt.Errorf("%w, and the cluster runs program %d: see `holdfast cluster upgrade activate`",
			ErrNoRanges, version)
	}
	return false, nil
}

// checkNextProgram fails if no key is configured for the oldest batch that needs a proof. Workers are refused then, and
// no later batch can become final.
func (p *Prover) checkNextProgram(cur *cursor.Cursor) error {
	next, version := cur.Heads().Proven+1, p.parts.Machine.Status().ProgramVersion
	if next <= cur.Heads().Sealed {
		sealed, err := p.parts.Machine.SealedHeader(next)
		if err != nil {
			return fmt.Errorf("batch %d: %w", next, err)
		}
		version = sealed.Header.ProgramVersion
	}
	if _, known := p.proofs.Programs[version]; !known && version != 0 { // 0 before the genesis
		return fmt.Errorf("batch %d has program version %d: %w", next, version, queue.ErrProgramUnknown)
	}
	return nil
}

func provesRanges(program uint32) bool { return state.Rules(program) >= state.Version2 }

func (p *Prover) closeRange(ctx context.Context, cur *cursor.Cursor, r cursor.Range) error {
	last, _ := cur.Batch(r.Last)
	if err := p.record(ctx, cursor.RangeClosed{Range: r, HeaderHash: last.HeaderHash}); err != nil {
		return fmt.Errorf("close the range of batches %d to %d: %w", r.First, r.Last, err)
	}
	return nil
}

// failingHalf returns the first half of the oldest range whose proof has failed too often under this leader. A range
// that a prover still works on stays whole.
func (p *Prover) failingHalf(cur *cursor.Cursor) (cursor.Range, bool) {
	if cur.NextRange() == cur.Heads().Proven+1 {
		return cursor.Range{}, false // there is no range, and the queue may be long
	}
	for _, w := range p.queue.State().Waiting {
		r, recorded := cur.ProofOf(w.Batch)
		if w.Halve && r.First == w.First && recorded == nil {
			return cursor.Range{First: r.First, Last: r.First + w.Batches()/2 - 1}, true
		}
	}
	return cursor.Range{}, false
}

// openRange returns the next range, and whether it is due to be closed. A batch that has its own proof stays alone, as
// it may after a leader without ranges.
func (p *Prover) openRange(cur *cursor.Cursor) (r cursor.Range, due bool, err error) {
	policy := p.proofs.Ranges
	r = cursor.Range{First: cur.NextRange(), Last: cur.NextRange() - 1}
	var version uint32
	var transitions uint64
	for r.Last < cur.Heads().Sealed {
		var next *fsm.SealedBatch
		if next, err = p.parts.Machine.SealedHeader(r.Last + 1); err != nil {
			return r, false, fmt.Errorf("batch %d: %w", r.Last+1, err)
		}
		record, _ := cur.Batch(r.Last + 1)
		alone := record.Proof != nil || !provesRanges(next.Header.ProgramVersion)
		if r.Last >= r.First && (alone || next.Header.ProgramVersion != version) {
			return r, true, nil
		}
		r.Last, version, transitions = r.Last+1, next.Header.ProgramVersion, transitions+uint64(next.Header.Transitions)
		if alone || transitions >= cmp.Or(policy.MaxTransitions, DefaultRangeTransitions) ||
			r.Last-r.First+1 == cursor.MaxRange {
			return r, true, nil
		}
	}
	due = r.Last >= r.First &&
		(p.ageOf(cur, r.First) >= policy.MaxAge || r.First <= p.hurriedProof.Load() || cur.Urgent(r))
	return r, due, nil
}
