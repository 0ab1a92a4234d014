package fsm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// The result of a sealing is a function of the state at the cut. It does not depend on the time at which the
// sealing ends. While a sealing runs, only its goroutine writes the tree. The FSM goroutine writes the tree only
// at other times.

// sealing is a batch that was cut and is not sealed yet. Several may wait. Only the first one's goroutine runs,
// and each other one starts after the seal before its own.
type sealing struct {
	// Taken at the cut.
	number   uint64
	open     openBatch
	changes  []tree.Change // the batch's net changes, in bytes
	bytes    []byte
	clockMs  int64 // the header's time of sealing
	program  uint32
	lineage  [16]byte
	kind     batch.PayloadKind
	before   sealedState
	after    sealedState
	sums     *state.Checksums // nil if diffOnly, because the native store does not follow a diff
	derived  bool             // from another history's payload, which may be wrong (rederive.go)
	diffOnly bool             // only the net diff is known, not the transitions

	foldBelow uint64 // the next value of versionSet.foldedBelow

	// Set when the goroutine starts, after the batch before was sealed.
	previous keptVersion
	parent   *SealedBatch   // nil for the first batch
	releases []tree.Version // released first; no reader has them
	folds    []*folding     // of older versions

	done chan struct{} // closed when the fields below are set

	sealed  *SealedBatch // complete except for the index of its seal
	version keptVersion
	size    tree.Stats
	leaves  uint64
	err     error
}

// cutQueue has the batches that were cut and are not sealed, in order.
type cutQueue []*sealing

// oldest returns the batch that is sealed next; nil if none waits for its seal.
func (q cutQueue) oldest() *sealing {
	if len(q) == 0 {
		return nil
	}
	return q[0]
}

// wait waits for the running sealing, if there is one. Afterwards the caller may write the tree.
func (q cutQueue) wait() error {
	s := q.oldest()
	if s == nil {
		return nil
	}
	if err := s.wait(); err != nil {
		return fmt.Errorf("seal batch %d: %w", s.number, err)
	}
	return nil
}

// cut closes the open batch and opens the next. The caller starts the sealing, unless another one comes first.
func (r *replica) cut(clockMs int64) *sealing {
	number, before := r.openNumber(), r.base
	if n := len(r.cuts); n > 0 {
		before = r.cuts[n-1].after
	}
	changes, bytes := r.store.Changes(r.changes[:0], r.changeBytes[:0])
	s := &sealing{
		number: number, open: r.open, changes: changes, bytes: bytes, clockMs: clockMs,
		program: r.programVersion(number), lineage: r.genesis.Lineage, kind: batch.PayloadKind(r.genesis.PayloadKind),
		before: before, after: sealedState{counters: r.store.Counters(), inbox: r.store.Inbox()}, sums: new(r.store.Checksums()),
		foldBelow: r.foldBelow(number), done: make(chan struct{}),
	}
	r.cuts = append(r.cuts, s)
	r.changes, r.changeBytes = nil, nil
	room := len(r.open.transitions) * 5 / 4 // a batch that outgrows its array copies it
	r.open = openBatch{transitions: make([]command.Transition, 0, room)}
	return s
}

// startSealing starts the first sealing, either in the background or while the caller waits.
func (r *replica) startSealing(background bool) {
	s := r.cuts.oldest()
	r.background, s.previous, s.parent = background, r.versions.newest(), r.sealed.newest()
	s.releases = r.versions.takeReleases()
	s.folds = r.versions.foldable(s.foldBelow)
	go s.run(r.tree, &r.encoder)
}

// wait returns when the sealing's goroutine has ended.
func (s *sealing) wait() error {
	<-s.done
	return s.err
}

// run does the long part of a seal. A panic becomes an error, and poisons the machine at the command that waits
// for the sealing.
func (s *sealing) run(t *tree.Tree, encoder *batch.Encoder) {
	defer close(s.done)
	defer func() {
		if v := recover(); v != nil {
			s.err = &panicError{value: v, stack: string(debug.Stack())}
		}
	}()
	s.err = s.seal(t, encoder)
}

// panicError is a panic outside Apply's own goroutine.
type panicError struct {
	value any
	stack string
}

func (e *panicError) Error() string { return fmt.Sprintf("panic: %v", e.value) }

func (e *panicError) Unwrap() error {
	err, _ := e.value.(error)
	return err
}

func (s *sealing) seal(t *tree.Tree, encoder *batch.Encoder) error {
	if err := freeVersions(t, s.releases); err != nil {
		return err
	}
	for _, f := range s.folds {
		if err := f.run(t); err != nil {
			return err
		}
	}
	if err := t.ApplyAny(s.changes); err != nil {
		return s.derivationError(err)
	}
	version, root := t.Seal()
	s.version = keptVersion{batch: s.number, version: version, root: root}
	s.size, s.leaves = t.Stats(), t.Len()
	s.sealed = &SealedBatch{
		Annex: s.open.annex.Encode(), Origins: sortedOrigins(s.open.origins),
		FirstWithdrawal: s.before.counters.Withdrawals,
	}
	if s.diffOnly {
		if err := s.readCounters(t); err != nil {
			return err
		}
	} else {
		s.sealed.Payload = encoder.Payload(nil, s.open.transitions)
	}
	if s.kind == batch.PayloadDiff {
		changes, err := diff(t, s.previous.version, version)
		if err != nil {
			return err
		}
		s.sealed.Diff = batch.EncodeDiff(nil, changes)
	}
	header, err := s.header(t)
	if err != nil {
		return err
	}
	s.sealed.Header, s.sealed.Hash = header, header.Hash()
	return nil
}

// header computes the header and checks it. It also asserts that the header follows its parent (invariant 3), and
// that the tree holds the store's changes.
func (s *sealing) header(t *tree.Tree) (batch.Header, error) {
	if err := s.checkCounters(t); err != nil {
		return batch.Header{}, err
	}
	withdrawals, err := s.withdrawals(t)
	if err != nil {
		return batch.Header{}, err
	}
	h := batch.Header{
		Lineage: s.lineage, Number: s.number, PreRoot: s.previous.root, PostRoot: s.version.root,
		PayloadKind: s.kind, PayloadHash: sha256.Sum256(s.sealed.Payload), Transitions: uint32(s.after.counters.Sequence - s.before.counters.Sequence),
		FirstSequence: s.before.counters.Sequence + 1, LastSequence: s.after.counters.Sequence,
		InboxFrom: s.before.inbox.Next, InboxTo: s.after.inbox.Next, InboxHash: s.after.inbox.Hash,
		WithdrawalsRoot: batch.WithdrawalsRoot(withdrawals),
		FirstTimeMs:     s.open.firstTimeMs, SealTimeMs: s.clockMs, ProgramVersion: s.program,
	}
	if h.PayloadKind == batch.PayloadDiff {
		h.PayloadHash = sha256.Sum256(s.sealed.Diff)
	}
	if s.parent != nil {
		h.ParentHash = s.parent.Hash
		if err := h.Continues(s.parent.Header); err != nil {
			return batch.Header{}, s.derivationError(fmt.Errorf("assert that the header follows: %w", err))
		}
	}
	if err := h.Validate(); err != nil {
		return batch.Header{}, s.derivationError(fmt.Errorf("assert the header: %w", err))
	}
	return h, nil
}

// derivationError turns an error into a DerivationError if the payload came from another history and may be wrong. Otherwise
// the error is a defect.
func (s *sealing) derivationError(err error) error {
	if !s.derived {
		return err
	}
	return &DerivationError{Batch: s.number, Field: "payload", Detail: "what it leads to", Reason: err}
}

var errStoresDiffer = errors.New("the tree and the native store differ")

// checkCounters asserts that the tree has the counters that the native store had at the cut.
func (s *sealing) checkCounters(t *tree.Tree) error {
	counters, err := state.ReadCounters(t)
	if err != nil {
		return fmt.Errorf("read counters: %w", err)
	}
	inbox, err := state.ReadInbox(t)
	if err != nil {
		return fmt.Errorf("read inbox: %w", err)
	}
	if (sealedState{counters: counters, inbox: inbox}) != s.after {
		return fmt.Errorf("assert the counters of batch %d: %w", s.number, errStoresDiffer)
	}
	return nil
}

// withdrawals lists the batch's withdrawals.
func (s *sealing) withdrawals(t *tree.Tree) ([]batch.Withdrawal, error) {
	var out []batch.Withdrawal
	if s.after.counters.Withdrawals == s.before.counters.Withdrawals {
		return nil, nil
	}
	err := state.AscendWithdrawals(t, s.before.counters.Withdrawals, func(w state.Withdrawal) bool {
		out = append(out, batch.Withdrawal(w))
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("read withdrawals: %w", err)
	}
	return out, nil
}

// diff lists the net changes between two kept versions.
func diff(t *tree.Tree, from, to tree.Version) (changes []tree.Change, err error) {
	a, err := t.View(from)
	if err != nil {
		return nil, fmt.Errorf("view of the pre-version: %w", err)
	}
	defer a.Close()
	b, err := t.View(to)
	if err != nil {
		return nil, fmt.Errorf("view of the post-version: %w", err)
	}
	defer b.Close()
	err = tree.Diff(a, b, func(key, _, after []byte) error {
		changes = append(changes, tree.Change{Key: slices.Clone(key), Value: slices.Clone(after), Delete: after == nil})
		return nil
	})
	return changes, err
}
