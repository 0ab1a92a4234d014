package manager

// What must hold here: a batch that was cut is sealed before the next one is cut, whichever leader cut it.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

// SealPolicy says when the open batch is sealed: when it reaches the first of these limits.
type SealPolicy struct {
	MaxTransitions int
	MaxBytes       int           // of the payload, estimated
	MaxAge         time.Duration // of the first transition, while L1 keeps up (age)
}

// manyUnfinalized is more batches than wait for finality while L1 works.
const manyUnfinalized = 2048

// age returns how old the open batch may become. At each seal every replica goes through all batches that are not final, and
// intake stops at fsm.MaxUnfinalized of them. So batches become fewer and larger while L1 is away.
func (p SealPolicy) age(heads cursor.Heads) time.Duration {
	return p.MaxAge * time.Duration(1+(heads.Sealed-heads.Finalized)/manyUnfinalized)
}

// sealer is the seal duty.
type sealer struct {
	*replica
	opened opened
}

// sealStep cuts the open batch when it reaches a limit, and seals it once that needs no wait. It first seals a batch that an
// earlier leader cut. Before anything else it tells the machine how large a payload may be.
func (s *sealer) sealStep(ctx context.Context) (bool, error) {
	status, p := s.parts.Machine.Status(), s.config.Seal
	limit := cursor.PayloadLimit{Bytes: uint32(s.parts.DA.PayloadLimit())}
	if limit != s.parts.Machine.Cursor().PayloadLimit() {
		return true, s.record(ctx, limit)
	}
	if status.Cut.Number != 0 {
		return s.seal(ctx, status.Cut.Number, status.Cut.ProgramVersion)
	}
	open := status.Open
	if open.Transitions == 0 {
		return false, nil
	}
	if open.Transitions < p.MaxTransitions && open.EstimateBytes < p.MaxBytes && open.Cost < fsm.MaxBatchCost/2 &&
		open.AnnexBytes < annex.MaxRejectionBytes/2 && s.openAge(open) < p.age(status.Heads) {
		return false, nil
	}
	cut := command.Cut{Number: open.Number, TimeMs: s.parts.Cluster.TimeMs(), ProgramVersion: status.ProgramVersion}
	if err := s.propose(ctx, command.TypeCut, cut.Append(nil)); errors.Is(err, fsm.ErrStaleSeal) {
		return true, nil // the state machine cut the batch first, because a group did not fit into it
	} else if err != nil {
		return false, fmt.Errorf("cut batch %d: %w", open.Number, err)
	}
	return s.seal(ctx, open.Number, status.ProgramVersion)
}

// opened records when a batch was opened, by this replica's monotonic clock: the log's time may run faster or slower.
type opened struct {
	term, number uint64
	since        time.Time
}

// openAge returns how old the open batch is. At the first call of a leadership it takes the age until then from the log's time.
func (s *sealer) openAge(open fsm.OpenBatch) time.Duration {
	now, term := time.Now(), s.term.Load()
	if s.opened.since.IsZero() || s.opened.term != term {
		before := time.Duration(max(0, s.parts.Cluster.TimeMs()-open.FirstTimeMs)) * time.Millisecond
		s.opened = opened{term: term, number: open.Number, since: now.Add(-before)}
	}
	if s.opened.number != open.Number {
		s.opened.number, s.opened.since = open.Number, now
	}
	return now.Sub(s.opened.since)
}

// seal seals a batch that was cut, once that needs no wait.
func (s *sealer) seal(ctx context.Context, number uint64, program uint32) (bool, error) {
	if err := s.parts.Machine.WaitSealing(ctx); err != nil {
		return false, err
	}
	seal := command.Seal{Number: number, TimeMs: s.parts.Cluster.TimeMs(), ProgramVersion: program}
	if err := s.propose(ctx, command.TypeSeal, seal.Append(nil)); err != nil && !errors.Is(err, fsm.ErrStaleSeal) { // sealed already
		return false, fmt.Errorf("seal batch %d: %w", number, err)
	}
	return true, nil
}

// sealNow has the open batch sealed, and returns the number of the newest batch then. If earlier batches are cut and not
// sealed yet, the open one is cut after those are sealed.
func (s *sealer) sealNow(ctx context.Context) (uint64, error) {
	status := s.parts.Machine.Status()
	target := status.Open.Number
	if status.Open.Transitions == 0 {
		target--
	}
	for {
		if status.Cut.Number == 0 {
			if status.Heads.Sealed >= target || status.Open.Transitions == 0 { // or rolled back
				return target, nil
			}
			cut := command.Cut{Number: status.Open.Number, TimeMs: s.parts.Cluster.TimeMs(), ProgramVersion: status.ProgramVersion}
			// Refused if the seal duty was faster; the open batch is then cut too.
			if _, err := s.parts.Cluster.Propose(ctx, command.TypeCut, cut.Append(nil)); err != nil {
				return 0, err
			}
		}
		if duty.Pause(ctx, watchInterval, nil); ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		status = s.parts.Machine.Status()
	}
}
