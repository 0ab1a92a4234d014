package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// handover returns the facts that the new lineage begins with, among them L1's position. If there is a guardian, it takes the
// contract over first.
func (p *Plan) handover(ctx context.Context, newest *fsm.SealedBatch) (fsm.Handover, error) {
	lineage, err := p.work.drawLineage(p.history.State.Lineage)
	if err != nil {
		return fsm.Handover{}, err
	}
	p.Report.Lineage = hexOf(lineage[:])
	h := newest.Header
	genesis := p.config.Genesis
	genesis.Lineage, genesis.TimeMs, genesis.ProgramVersion = lineage, time.Now().UnixMilli(), h.ProgramVersion
	if genesis.PayloadKind == 0 {
		genesis.PayloadKind = uint8(h.PayloadKind)
	}
	// The seal time counts in case this machine's clock is behind, but within a bound, because nothing proves it.
	sealedMs := min(h.SealTimeMs, time.Now().AddDate(1, 0, 0).UnixMilli())
	standing := fsm.Standing{
		Lineage: lineage, Committed: h.Number, HeaderHash: newest.Hash, Witness: "recovery",
		TimeMs: genesis.TimeMs, FirstSession: firstSession(max(genesis.TimeMs, sealedMs)), Inherits: p.inherits,
		Payload: p.releasedPayload(ctx),
	}
	if p.request.Goal == ArchivedState {
		standing.Proven, standing.Finalized = h.Number, h.Number // the cluster stays halted until a recovery from L1
		standing.Halt, standing.Exit = unconfirmed(p.config)
	}
	if p.request.Goal == NewestState { // the batches that L1 lacks continue under the new lineage
		standing.Committed, standing.HeaderHash = p.history.State.LastCommitted, p.history.State.LastHash
	}
	if p.config.Contract == nil {
		return fsm.Handover{Genesis: genesis, Standing: standing}, nil
	}
	if err := p.joinL1(ctx, &standing); err != nil {
		return fsm.Handover{}, err
	}
	return fsm.Handover{Genesis: genesis, Standing: standing}, nil
}

// renewWhole moves the state that continues whole to the new lineage. If there is a guardian, it takes the contract over
// first.
func (p *Plan) renewWhole(ctx context.Context) (*renewed, error) {
	m, err := p.load(ctx, p.whole)
	if err != nil {
		return nil, err
	}
	holder := p.history.State.Lineage
	if holder == p.whole.status.Lineage { // an interrupted run has left this state, which cannot succeed itself
		holder = [16]byte{}
	}
	lineage, err := p.work.drawLineage(holder)
	if err != nil {
		return nil, err
	}
	now := time.Now().UnixMilli()
	s := fsm.Standing{
		Lineage: lineage, Witness: "recovery", TimeMs: now, Inherits: p.inherits, Payload: p.releasedPayload(ctx),
		Committed: p.history.State.LastCommitted, HeaderHash: p.history.State.LastHash,
		// The lost nodes may have opened sessions that the survivor does not know: their ids must not be given again.
		FirstSession: firstSession(max(now, p.whole.status.ClockMs)),
		KeepSessions: p.whole.kind == decide.Directory, // a copy's may lack receipts that their clients have seen
	}
	if p.config.Contract != nil {
		err = p.joinL1(ctx, &s)
	}
	if err == nil {
		err = m.Renew(s)
	}
	p.Report.Lineage = hexOf(lineage[:])
	return &renewed{
		lineage: lineage, index: m.AppliedIndex(), term: max(p.whole.held.Term, 1), l1Block: s.Verified.Block.Number,
		write: func(w io.Writer) error { return writeMachine(m, w) },
	}, err
}

// releasedPayload returns the function for [fsm.Standing]. A payload that is gone does not stop the recovery: an operator
// can roll its batch back.
func (p *Plan) releasedPayload(ctx context.Context) func(batch.Header) ([]byte, error) {
	return func(h batch.Header) ([]byte, error) {
		got, err := p.payload(ctx, archived(h).Commit())
		if errors.Is(err, da.ErrAbsent) {
			p.refusedPayload(fmt.Sprintf("batch %d in the archive", h.Number), err)
			return nil, nil
		}
		return got.Content, err
	}
}

// joinL1 takes the contract over for the lineage in s, if there is a guardian. Then it reads L1's position into s.
func (p *Plan) joinL1(ctx context.Context, s *fsm.Standing) error {
	if p.config.TakeOver != nil {
		t := &takeOver{
			config: p.config, report: &p.Report, planned: p.history.State,
			lineage: s.Lineage, batch: s.Committed, headerHash: s.HeaderHash,
		}
		if err := t.run(ctx); err != nil {
			return err
		}
	}
	return p.readStanding(ctx, s)
}

// readStanding reads L1's position into s, with the evidence for every batch that is not final.
func (p *Plan) readStanding(ctx context.Context, s *fsm.Standing) error {
	c := p.config.Contract
	now, err := c.Inspect(ctx, s.Committed, layer1.Latest)
	if err != nil {
		return fmt.Errorf("recovery: read where L1 stands: %w", err)
	}
	if now.HeaderHash != s.HeaderHash {
		return fmt.Errorf("%w: L1 now holds header %x of batch %d", replay.ErrUnanchored, now.HeaderHash, s.Committed)
	}
	_, verified, err := finalized(ctx, c, now)
	if err != nil {
		return fmt.Errorf("recovery: read finality: %w", err)
	}
	s.Proven, s.Finalized = min(now.State.LastVerified, s.Committed), min(verified, s.Committed)
	account := now.State.Submitter
	s.Verified = cursor.Inclusion{Account: now.State.Prover, Block: now.Block.Ref(), AtDepth: true}
	if err = p.reach(ctx, s.Finalized+1); err != nil { // a development chain may have been rewound
		return err
	}
	var numbers []uint64
	for n := s.Finalized + 1; n <= s.Committed; n++ {
		numbers = append(numbers, p.history.Commit(n).Block)
	}
	numbers = slices.Compact(numbers)
	blocks := map[uint64]cursor.BlockRef{}
	block := func(ctx context.Context, i int) (layer1.Block, error) {
		return p.config.Client.Block(ctx, layer1.AtNumber(numbers[i]))
	}
	for b, failed := range ahead.Read(ctx, len(numbers), 2*ahead.Width, block).All() {
		if failed != nil {
			return fmt.Errorf("recovery: block of a commit: %w", failed)
		}
		blocks[b.Number] = b.Ref()
	}
	for n := s.Finalized + 1; n <= s.Committed; n++ {
		e := p.history.Commit(n)
		at := blocks[e.Block]
		at.Hash = e.BlockHash // if a reorg has replaced it since the plan, the cluster's follower must see that
		s.Commits = append(s.Commits, fsm.Commit{
			Number: n, HeaderHash: e.HeaderHash, Ref: e.Ref,
			Inclusion: cursor.Inclusion{Account: account, TxHash: e.TxHash, Block: at, AtDepth: true},
		})
	}
	return nil
}

// firstSession returns a session id above all those of earlier lineages, which counted from an earlier time or from 1.
func firstSession(ms int64) uint64 { return uint64(max(ms, 0)) << 10 }

// unconfirmed returns the reason and the exit of the halt with which a cluster begins if it was recovered without an L1.
func unconfirmed(c Config) (reason, exit string) {
	return "recovered without L1, which may not anchor this state",
		fmt.Sprintf("when L1 answers: stop the nodes, and `holdfast recover l1` into a new directory in place of %s", c.Directory)
}
