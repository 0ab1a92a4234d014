package recovery

// Every kind of recovery passes through inherit, which gathers the facts for decide.Begin, and turns the result into
// the new lineage's inheritance and the report's table.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// inheritAfterReplay is inherit for a state that is replayed from a start.
func (p *Plan) inheritAfterReplay(ctx context.Context, s start, state *fsm.Replayer) error {
	var loaded origin
	if s.manifest != nil { // the saved state of an interrupted run has no decisions
		loaded = origin{s.name, decide.Copy, s.manifest.Term, state.Remains()}
	}
	if err := p.learn(ctx, loaded); err != nil {
		return fmt.Errorf("recovery: read the decisions: %w", err)
	}
	return p.inherit(ctx, nil)
}

// inherit plans what the new lineage inherits, after learn. whole is the state that continues, or nil for a replay.
func (p *Plan) inherit(ctx context.Context, whole *fsm.Remains) (err error) {
	facts := p.recovered(whole)
	if facts.Newest > facts.Committed {
		after, failed := p.config.Contract.Aftermath(ctx, p.history)
		if failed != nil {
			return fmt.Errorf("recovery: %w", failed)
		}
		for _, e := range after.Reverted {
			facts.Reverted = append(facts.Reverted,
				decide.Batch{Number: e.Number, Hash: e.HeaderHash, Root: e.PostRoot})
		}
	}
	begins := decide.Begin(facts)
	in := fsm.Inheritance{Ended: begins.Ended, Halts: begins.Halts()}
	if !facts.Own {
		in.Decisions = p.learned.newest.Decisions
	}
	if whole != nil {
		in.Keys, in.Shared = whole.Sessions, whole.Decisions.Sequence
	} else if keys := cmp.Or(p.earlier, p.learned).keys; keys.Sessions != nil {
		in.Keys = keys.Sessions
		if in.Shared, err = p.shared(ctx, keys.Batches); err != nil {
			return err
		}
	}
	if in.Program, err = p.firstUnretired(ctx); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	p.inherits = in
	p.Report.Decisions = outcome{
		origin: p.learned.newest, in: in, begins: begins,
		whole: whole != nil, sessions: whole != nil && p.whole.kind == decide.Directory,
	}.report()
	return nil
}

// recovered returns the facts that need no further reads.
func (p *Plan) recovered(whole *fsm.Remains) decide.Recovered {
	r := decide.Recovered{Newest: p.chain.Last()}
	if d := p.learned.newest.Decisions; d != nil {
		r.Decided = decidedBy(d, whole)
		// A plan that uses every source has compared the state with L1, as the lost cluster's halts asked.
		r.Own = r.Own && !p.request.UsesEverySource()
	}
	if d := p.learned.alleged; d != nil {
		r.Alleged = new(decidedBy(d, whole))
	}
	p.addEarlier(&r, whole)
	later := p.unanchored
	if whole != nil {
		later, r.Newest = whole.Batches, 0
	}
	if n := len(later); n > 0 {
		r.Newest = later[n-1].Number
	}
	if r.Committed = r.Newest; p.config.Contract == nil {
		return r
	}
	r.Committed = min(r.Newest, p.history.State.LastCommitted)
	for n := p.history.State.LastVerified + 1; n <= r.Committed; n++ {
		e := p.history.Commit(n)
		r.Unverified = append(r.Unverified, decide.Batch{Number: e.Number, Hash: e.HeaderHash, Root: e.PostRoot})
	}
	for _, h := range later {
		b := decide.Batch{Number: h.Number, Root: h.PostRoot}
		if b.Root != ([32]byte{}) {
			b.Hash = h.Hash()
		}
		if h.Number > r.Committed {
			r.Unverified = append(r.Unverified, b)
		}
	}
	return r
}

// addEarlier adds what a predecessor had decided, while its batches are all that a recovered cluster has. The two know
// those batches under different hashes, so a rollback of which only one knows counts by the batch's number.
func (p *Plan) addEarlier(r *decide.Recovered, whole *fsm.Remains) {
	newest, earlier := p.learned.newest.Decisions, origin{}
	began, i := p.recoveredStates[p.lineage], slices.Index(p.holders, p.lineage)
	if p.earlier != nil {
		earlier = p.earlier.newest
	} else if began != nil && p.sequence <= began.Sequence && i >= 0 {
		earlier = newestOrigin(p.origins(origin{}), p.holders[i+1:])
	}
	if d := p.learned.alleged; d != nil && newest != nil && d.Genesis.Lineage != newest.Genesis.Lineage {
		r.Alleged.Missed = rollbacksBetween(newest, d)
	}
	if earlier.Decisions == nil || newest == nil {
		return
	}
	d := decidedBy(earlier.Decisions, whole)
	d.Missed = slices.Concat(d.Missed, rollbacksBetween(newest, earlier.Decisions))
	if p.earlier != nil {
		d.Missed = append(d.Missed, rollbacksBetween(earlier.Decisions, newest)...)
	}
	r.Earlier = &d
}

// decidedBy returns what decisions say against the batches of a state. whole is nil for a replay.
func decidedBy(d *fsm.Decisions, whole *fsm.Remains) decide.Decided {
	revert, _ := d.Cursor.OpenRevert()
	out := decide.Decided{Halts: d.Cursor.Halts(), Rollbacks: d.Cursor.Rollbacks(), Revert: revert.First}
	if whole != nil {
		out.Own, out.Missed = d == whole.Decisions, rollbacksBetween(whole.Decisions, d)
	}
	return out
}

// rollbacksBetween returns the rollbacks that later decisions have, and earlier ones lack.
func rollbacksBetween(earlier, later *fsm.Decisions) []cursor.RollbackRecord {
	all := later.Cursor.Rollbacks()
	return all[min(len(all), len(earlier.Cursor.Rollbacks())):]
}

// shared returns the newest accepted sequence up to which the recovered history is that of some batches.
func (p *Plan) shared(ctx context.Context, batches []batch.Header) (uint64, error) {
	for _, h := range slices.Backward(batches) {
		if h.Number > p.chain.Last() {
			continue
		}
		if err := p.reach(ctx, h.Number); err != nil {
			return 0, err
		}
		if h.Number <= p.chain.Unknown {
			continue
		}
		w := p.chain.After(h.Number - 1)[0]
		if w.HeaderHash == h.Hash() {
			return h.LastSequence, nil
		}
		// Without the header this batch's keys are lost, so its last source must have answered.
		recovered, err := p.reader().Header(ctx, w.Commit())
		_, silent := errors.AsType[*layer1.TransportError](err)
		if _, few := errors.AsType[*layer1.QuorumError](err); silent || few || !w.OnL1() && archive.MayPass(err) {
			return 0, fmt.Errorf("recovery: read the header of batch %d: %w", h.Number, err)
		}
		if last := decide.Shared(h, recovered); last > 0 {
			return last, nil
		}
	}
	return 0, nil
}

// firstUnretired returns the oldest program version that the contract has a verifier for, if the owner has retired an
// earlier one; otherwise 0. Batches of a retired version could never be verified, whatever old decisions say.
func (p *Plan) firstUnretired(ctx context.Context) (uint32, error) {
	if p.config.Contract == nil {
		return 0, nil
	}
	retired := false
	for v := uint32(1); v <= guest.ProgramVersion; v++ {
		program, err := p.config.Contract.Program(ctx, v)
		switch {
		case err != nil:
			return 0, err
		case program.Kind == layer1.AdapterNone:
			retired = retired || program.Adapter != [20]byte{}
		case retired:
			return v, nil
		default:
			return 0, nil
		}
	}
	return 0, nil
}
