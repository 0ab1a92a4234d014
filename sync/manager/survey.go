package manager

// What must hold here: a decision about L1 is based on one block at depth. The data of a batch hashes to what the
// contract holds of it. Before this history is rolled back for a batch, the batch was executed on a scratch state.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// Progress is told how far an operation has come. It must not block.
type Progress func(stage string, done, total uint64, text string)

func (p Progress) tell(stage string, done, total uint64, format string, args ...any) {
	if p != nil {
		p(stage, done, total, fmt.Sprintf(format, args...))
	}
}

// fetchedBatch is a batch as L1 and DA give it.
type fetchedBatch struct {
	committal layer1.Committal
	header    batch.Header
	payload   []byte
	missing   error // nil: header and payload are whole
	refused   error // why its execution failed; nil if it did not
	tried     bool

	withdrawals []batch.Withdrawal // once it has been executed
}

// survey holds the batches that were read from L1, and the results of their execution. One goroutine uses it.
type survey struct {
	*replica
	progress Progress
	known    map[cursor.Hash]*fetchedBatch // by header hash

	input      reconcile.Input       // of the last decision
	difference *reconcile.Difference // at the first batch that differs, if both versions were at hand
}

func (r *replica) newSurvey(progress Progress) *survey {
	return &survey{replica: r, progress: progress, known: map[cursor.Hash]*fetchedBatch{}}
}

// errNotFollowed says that the cursor has not seen enough of the chain yet, or the endpoint has not.
var errNotFollowed = errors.New("the L1 chain is not followed yet, or the endpoint is behind")

// decide reads L1, executes the batches that it would adopt, and decides.
func (s *survey) decide(ctx context.Context, order *reconcile.Order) (reconcile.Decision, error) {
	cur := s.parts.Machine.Cursor()
	if cur.Contract().Frozen {
		return reconcile.Decide(reconcile.Input{Cursor: cur, Order: order}), nil
	}
	in := reconcile.Input{
		Cursor: cur, Kind: batch.PayloadKind(s.parts.Machine.Status().Genesis.PayloadKind), Strategy: s.config.Strategy,
		Allowed: s.config.Submitters, Order: order, MinVersion: s.parts.Machine.Status().MinVersion,
	}
	var err error
	in.L1, err = s.readL1(ctx, cur)
	if errors.Is(err, errNotFollowed) && s.l1.contradictsFinality(ctx, cur) { // the follower has made the halts
		remedies := remedy.Of(cur, cursor.HaltRecord{Kind: cursor.HaltFinalityReorg, Scope: cursor.ScopeAnchoring})
		return reconcile.Decision{
			Verb: reconcile.Stop, Finding: cursor.Divergent, Reason: anchoring.ErrFinalityReorg.Error(),
			Exit: remedy.Advice(remedies), Remedies: remedies,
		}, nil
	}
	if errors.Is(err, errNotFollowed) {
		return reconcile.Decision{Verb: reconcile.Wait, Finding: cursor.Unknown, Reason: err.Error(), Exit: "it ends by itself with L1's next blocks", Unsettled: true}, nil
	}
	if err != nil {
		return reconcile.Decision{}, err
	}
	s.input = in
	decision := reconcile.Decide(in)
	if next, _ := cur.NextAnchor(cursor.Commit); in.L1.Missed == next && decision.Verb == reconcile.Act &&
		(decision.Plan.Action == cursor.ActionReanchor || decision.Plan.To >= next) {
		// The cursor can keep the decision to send the batch again only after the follower has recorded its commit.
		if next > min(cur.Heads().Executed, cur.Heads().Published) {
			return reconcile.Decision{}, errLayersBehind
		}
		in.L1.Same = false
		return reconcile.Decide(in), nil
	}
	if decision.Verb != reconcile.Act || decision.Plan.Action != cursor.ActionAdopt {
		return decision, nil
	}
	if err = s.trialRun(ctx, decision.Plan); err != nil {
		return reconcile.Decision{}, err
	}
	for i := range in.L1.Above {
		in.L1.Above[i].Refused = s.known[in.L1.Above[i].HeaderHash].refused
	}
	return reconcile.Decide(in), nil
}

// readL1 reads the contract at a block at depth, and the batches that it holds there and this replica does not.
func (s *survey) readL1(ctx context.Context, cur *cursor.Cursor) (reconcile.L1, error) {
	if cur.Follow().Latest == (cursor.BlockRef{}) {
		return reconcile.L1{}, errNotFollowed
	}
	deep, newest, err := s.inspect(ctx, cur)
	if errors.Is(err, layer1.ErrBehind) || errors.Is(err, layer1.ErrReorged) {
		err = fmt.Errorf("%w: %w", errNotFollowed, err)
	}
	if err != nil {
		return reconcile.L1{}, err
	}
	if err = s.refuseIfSuperseded(ctx, cur, deep, newest); err != nil {
		return reconcile.L1{}, err
	}
	own := s.parts.Machine.Status().Lineage
	view := reconcile.L1{
		Last: deep.State.LastCommitted, Block: deep.Block.Ref(), Verified: newest.State.LastVerified,
		Same: newest.State.LastCommitted == deep.State.LastCommitted && newest.State.LastHash == deep.State.LastHash,
	}
	if next, serr := s.parts.Machine.SealedHeader(view.Last + 1); serr == nil {
		view.Passed = next.Header.Lineage != own && newest.State.Lineage == own // a contract without one takes any
	}
	at := deep.Block.View()
	first, err := s.firstMissing(ctx, cur, view.Last, at)
	if err == nil && first == 0 {
		if view.Missed, err = s.l1.follower.Reverted(ctx, cur); errors.Is(err, layer1.ErrReorged) {
			err = fmt.Errorf("%w: %w", errNotFollowed, err)
		}
	}
	if err != nil || first == 0 {
		return view, err
	}
	last := min(view.Last, first+reconcile.MaxAdopted-1)
	for n := first; n <= last; n++ {
		s.progress.tell("read", n-first, last-first+1, "batch %d of L1 and DA", n)
		held, failed := s.readBatch(ctx, n, at)
		if failed != nil {
			return view, fmt.Errorf("batch %d: %w", n, failed)
		}
		view.Above = append(view.Above, held)
	}
	tip, kept := cur.Batch(newest.State.LastCommitted) // its hash covers the batches before it
	view.Gone = newest.State.LastCommitted == 0 || kept && tip.HeaderHash == newest.State.LastHash
	view.Verifies, err = s.checksProofs(ctx, view.Above)
	return view, err
}

// checksProofs reports whether the contract checks proofs for the program version of each batch. A batch whose header
// is unknown, or which L1 has not verified, counts with the cluster's version.
func (s *survey) checksProofs(ctx context.Context, batches []reconcile.Held) (bool, error) {
	versions := slices.Repeat([]uint32{s.parts.Machine.Status().ProgramVersion}, len(batches))
	for i, h := range batches {
		if h.Verified {
			versions[i] = cmp.Or(s.known[h.HeaderHash].header.ProgramVersion, versions[i])
		}
	}
	for _, version := range slices.Compact(versions) {
		program, err := s.l1.contract.Program(ctx, version)
		if err != nil || program.Kind != layer1.AdapterSP1 && program.Kind != layer1.AdapterRiscZero {
			return false, err
		}
	}
	return true, nil
}

// inspect reads the contract at the head, and at its ancestor that is followed to depth.
func (s *survey) inspect(ctx context.Context, cur *cursor.Cursor) (deep, newest layer1.Inspection, err error) {
	followed := cur.Follow().Latest
	if newest, err = s.l1.contract.InspectHead(ctx, followed); err != nil || newest.Block.Number < followed.Number {
		return deep, newest, cmp.Or(err, layer1.ErrBehind)
	}
	number, _ := anchoring.AtDepth(followed.Number, s.l1.config.Depth)
	block, err := s.l1.config.Client.Ancestor(ctx, newest.Block.Ref(), number)
	if seen, ok := cur.Block(number); err != nil || ok && seen.Hash != block.Hash {
		return deep, newest, cmp.Or(err, layer1.ErrReorged)
	}
	if deep, err = s.l1.contract.Inspect(ctx, 0, block.View()); errors.Is(err, layer1.ErrNoContract) {
		err = fmt.Errorf("%w: the contract's deployment is not at depth yet", errNotFollowed)
	}
	return deep, newest, err
}

// firstMissing returns the first batch that the contract holds and this history does not; 0 if there is none.
func (s *survey) firstMissing(ctx context.Context, cur *cursor.Cursor, last uint64, at layer1.Tag) (uint64, error) {
	heads := cur.Heads()
	first, err := consistency.First(max(heads.Finalized, 1), min(last, heads.Sealed), func(n uint64) (bool, error) {
		s.progress.tell("compare", 0, 0, "batch %d", n)
		seen, err := s.l1.contract.Inspect(ctx, n, at)
		record, ok := cur.Batch(n)
		return !ok || seen.HeaderHash == record.HeaderHash, err
	})
	if err != nil {
		return 0, err
	}
	if first == 0 && last > heads.Sealed {
		// A batch that L1 has and this replica has not applied yet is no difference.
		if _, err = s.parts.Cluster.ReadBarrier(ctx); err != nil {
			return 0, err
		}
		if s.parts.Machine.Cursor().Heads().Sealed != heads.Sealed {
			return 0, errNotFollowed
		}
		return heads.Sealed + 1, nil
	}
	return first, nil
}

// readBatch reads one batch that the contract holds.
func (s *survey) readBatch(ctx context.Context, n uint64, at layer1.Tag) (reconcile.Held, error) {
	seen, err := s.l1.contract.Inspect(ctx, n, at)
	if err != nil {
		return reconcile.Held{}, err
	}
	c := s.known[seen.HeaderHash]
	if c == nil || c.missing != nil {
		c = &fetchedBatch{}
		if c.committal, err = s.l1.contract.Committal(ctx, seen); err != nil {
			return reconcile.Held{}, err
		}
		c.missing = s.fetch(ctx, n, c)
		s.known[seen.HeaderHash] = c
	}
	refused := c.refused
	if refused == nil && c.missing == nil { // asked anew: a program may have been activated
		refused = s.parts.Machine.Suits(c.header)
	}
	return reconcile.Held{
		Number: n, HeaderHash: seen.HeaderHash, Submitter: c.committal.Submitter, Verified: seen.Verified(),
		Missing: c.missing, Refused: refused,
	}, nil
}

// fetch reads a batch's header and payload. Wrong bytes count as absent.
func (s *survey) fetch(ctx context.Context, n uint64, c *fetchedBatch) error {
	on := c.committal
	got, err := s.reader().Knowing(on.Header).Payload(ctx, layer1.CommitEvent{
		Number: n, HeaderHash: on.HeaderHash, Ref: on.Ref, TxHash: on.TxHash, Block: on.Block.Number,
	})
	c.header, c.payload = *cmp.Or(on.Header, &got.Header), got.Content
	if fsm.AwaitsSealTime(&c.header, s.parts.Cluster.TimeMs(), s.parts.Machine.Status().MinVersion) {
		at := time.UnixMilli(c.header.SealTimeMs)
		return fmt.Errorf("it says that it was sealed at %s: %w", at.UTC().Format(time.RFC3339Nano), fsm.ErrSealedLater)
	}
	return withArchiveError(got, err)
}

// trialRun executes the batches that a plan adopts, on a scratch state above the last batch that stays. If a batch does not give
// the result in its header, trialRun notes that with the batch. After an error, the results are unknown.
func (s *survey) trialRun(ctx context.Context, plan cursor.Plan) error {
	if !slices.ContainsFunc(plan.Adopts, func(h cursor.Hash) bool { return !s.known[h].tried }) {
		return nil
	}
	replayer, done, err := s.scratchState(ctx, plan.To)
	if err != nil {
		return fmt.Errorf("execute the batches of L1 above %d: %w", plan.To, err)
	}
	defer done()
	for i, hash := range plan.Adopts {
		if err = ctx.Err(); err != nil {
			return err
		}
		c := s.known[hash]
		s.progress.tell("execute", uint64(i), uint64(len(plan.Adopts)), "batch %d, %d transitions", c.header.Number, c.header.Transitions)
		var sealed *fsm.SealedBatch
		if sealed, err = replayer.Add(c.header, c.payload); err == nil {
			c.withdrawals, err = sealed.Withdrawals()
		}
		if err != nil && !errors.Is(err, fsm.ErrNotDerived) {
			return err
		}
		c.tried, c.refused = true, err
		if i == 0 && err == nil {
			err = s.compare(replayer, c.header.Number)
		}
		if err != nil {
			break // the later batches build on it
		}
	}
	return nil
}

// keptAtOrBelow returns the newest batch, up to n, whose state the replicas keep.
func (r *replica) keptAtOrBelow(n uint64) (uint64, error) {
	versions := r.parts.Machine.Status().Versions
	above, _ := slices.BinarySearch(versions, n+1)
	if above == 0 {
		return 0, fmt.Errorf("batch %d: %w", n, fsm.ErrVersionReleased)
	}
	return versions[above-1], nil
}

// scratchState returns a private state at the end of a batch, and a function that releases it.
func (r *replica) scratchState(ctx context.Context, to uint64) (*fsm.Replayer, func(), error) {
	machine := r.parts.Machine
	from, err := r.keptAtOrBelow(to)
	if err != nil {
		return nil, nil, err
	}
	view, err := machine.View(from)
	if err != nil {
		return nil, nil, err
	}
	var parent *fsm.SealedBatch
	if from > 0 {
		parent, err = machine.SealedHeader(from)
	}
	var replayer *fsm.Replayer
	if err == nil {
		replayer, err = fsm.ReplayOn(fsm.Config{Hasher: fast.Hash}, view, parent)
	}
	if err == nil {
		replayer.KeepNewest()
	}
	for n := from + 1; err == nil && n <= to; n++ {
		var own *fsm.SealedBatch
		if own, err = r.sealedWithContent(ctx, n); err == nil {
			_, err = replayer.Add(own.Header, own.Content())
		}
	}
	if err != nil {
		view.Close()
		return nil, nil, err
	}
	return replayer, view.Close, nil
}

// Bounds of the report about keys that differ.
const (
	namedKeys   = 16
	countedKeys = 100_000
)

// compare lists the keys that differ between L1's history and this one after the first batch that differs.
func (s *survey) compare(replayer *fsm.Replayer, n uint64) error {
	here, err := s.parts.Machine.View(n)
	if errors.Is(err, fsm.ErrUnknownBatch) || errors.Is(err, fsm.ErrVersionReleased) {
		return nil // there is nothing to compare with
	}
	if err != nil {
		return err
	}
	defer here.Close()
	there, err := replayer.View()
	if err != nil {
		return err
	}
	defer there.Close()
	d, err := reconcile.Keys(here, there, namedKeys, countedKeys)
	s.difference = &d
	return err
}
