package fsm

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A batch that another history sealed becomes part of the state only if
// executing its payload here gives every field of its header. Otherwise the
// state stays as it was, whatever the payload holds.

// ErrNotDerived is wrapped by every refusal of a batch whose payload does not
// lead to its header. A retry cannot help.
var ErrNotDerived = errors.New("fsm: the payload does not give what the header states")

// DerivationError names the difference between a batch and its header. It wraps
// ErrNotDerived.
type DerivationError struct {
	Batch  uint64
	Field  string // the first field that differs, in the header's order; "payload" if its bytes are wrong or its execution fails
	Detail string
	Reason error // the cause; nil if there is none
}

func (e *DerivationError) Error() string {
	s := fmt.Sprintf("%v: batch %d, %s: %s", ErrNotDerived, e.Batch, e.Field, e.Detail)
	if e.Reason != nil {
		s += ": " + e.Reason.Error()
	}
	return s
}

func (e *DerivationError) Unwrap() []error { return []error{ErrNotDerived, e.Reason} }

// rederive executes the content of a batch on the newest sealed state, and
// seals it under the given header. No batch may be open or cut. After a refusal
// the state is as it was before. If err is not nil, it poisons the machine.
// Otherwise the batch waits in r.cuts for finishSealing.
//
// It accepts what the zkVM program accepts, because L1 can finalize any such batch. With legacy it also refuses what
// replicas below the minimum version ProvenBatches refuse: a repeated client id, and a seal time that goes back.
func (r *replica) rederive(header *batch.Header, content []byte, legacy bool) (refusal, err error) {
	if refusal = r.checkContinues(header, content, legacy); refusal != nil {
		return refusal, nil
	}
	if header.PayloadKind == batch.PayloadDiff {
		refusal = r.cutDiff(header, content)
	} else {
		refusal, err = r.cutTransitions(header, content, legacy)
	}
	if refusal != nil || err != nil {
		return refusal, err
	}
	s := r.cuts.oldest()
	s.program, s.lineage, s.kind = header.ProgramVersion, header.Lineage, header.PayloadKind
	r.startSealing(false)
	if err = s.wait(); err != nil && !errors.Is(err, ErrNotDerived) {
		return nil, fmt.Errorf("seal batch %d: %w", header.Number, err)
	}
	if refusal = err; refusal == nil {
		refusal = compareHeaders(header, &s.sealed.Header)
	}
	if refusal != nil {
		return refusal, r.undoSealing()
	}
	return nil, nil
}

// checkContinues checks the fields of a header that need no execution.
func (r *replica) checkContinues(h *batch.Header, content []byte, legacy bool) error {
	var parent SealedBatch // zero before the first batch
	if b := r.sealed.newest(); b != nil {
		parent = *b
	}
	fail := func(field, format string, args ...any) error {
		return &DerivationError{Batch: h.Number, Field: field, Detail: fmt.Sprintf(format, args...)}
	}
	switch {
	case h.Number != r.newestBatch()+1:
		return fail("number", "the next batch is %d", r.newestBatch()+1)
	case h.ParentHash != parent.Hash:
		return fail("parent hash", "%x, the batch before is %x", h.ParentHash, parent.Hash)
	case h.PreRoot != r.versions.newest().root:
		return fail("pre-root", "%x, the state's is %x", h.PreRoot, r.versions.newest().root)
	case sha256.Sum256(content) != h.PayloadHash:
		return fail("payload hash", "%x, the %d bytes have %x", h.PayloadHash, len(content), sha256.Sum256(content))
	case h.FirstSequence != r.base.counters.Sequence+1:
		return fail("first sequence", "%d, the state's next is %d", h.FirstSequence, r.base.counters.Sequence+1)
	case h.InboxFrom != r.base.inbox.Next:
		return fail("inbox from", "%d, the state has consumed %d", h.InboxFrom, r.base.inbox.Next)
	case legacy && h.SealTimeMs < parent.Header.SealTimeMs:
		return fail("seal time", "%d, the batch before was sealed at %d", h.SealTimeMs, parent.Header.SealTimeMs)
	}
	return nil
}

// cutTransitions executes a payload on the native store, and cuts it as a
// batch.
func (r *replica) cutTransitions(h *batch.Header, payload []byte, legacy bool) (refusal, err error) {
	transitions, err := batch.DecodePayload(payload, batch.DefaultLimits())
	if err != nil {
		return &DerivationError{Batch: h.Number, Field: "payload", Detail: "its columns", Reason: err}, nil
	}
	r.beginRecording()
	repeats := legacy && r.repeatsClientID(transitions)
	err = state.Rules(h.ProgramVersion).ReplayEach(&r.recorder, transitions, func(i int, receipt *state.Receipt) {
		r.recorder.fills = append(r.recorder.fills, receipt.Fills...)
		repeats = repeats || legacy && r.repeatsClientID(transitions[i+1:])
		if r.observer != nil {
			r.observer(i, &transitions[i], receipt, r.store)
		}
	})
	if err == nil && repeats {
		err = fmt.Errorf("%s, which only minimum version %d accepts", state.DuplicateClientID, ProvenBatches)
	}
	if err != nil {
		refusal = &DerivationError{Batch: h.Number, Field: "payload", Detail: "its execution", Reason: err}
		return refusal, r.discard()
	}
	r.open = openBatch{transitions: transitions, firstTimeMs: h.FirstTimeMs}
	r.cut(h.SealTimeMs).derived = true
	r.open = openBatch{}
	r.addresses.apply(transitions)
	return nil, nil
}

// repeatsClientID reports whether the first of some transitions has the client id of a live order.
func (r *replica) repeatsClientID(next []command.Transition) bool {
	if len(next) == 0 {
		return false
	}
	_, live := r.store.ClientOrder(next[0].Account, next[0].ClientID)
	return live
}

// discard takes the native store back to the newest seal. If the payload made
// the store fail, it is loaded again from the tree.
func (r *replica) discard() error {
	if r.store.Err() == nil {
		r.store.Discard()
		return nil
	}
	return r.reload()
}

// reload makes the native store from the newest sealed version.
func (r *replica) reload() error {
	store, err := state.LoadNative(r.config.Seed, r.tree)
	if err != nil {
		return err
	}
	r.store = store
	return nil
}

// undoSealing undoes a sealing that has ended.
func (r *replica) undoSealing() error {
	s := r.cuts.oldest()
	r.forgetSealing()
	undone, err := r.tree.Undo(s.previous.version)
	if err != nil {
		return err
	}
	if !s.diffOnly {
		err = r.store.Rewind(undone)
	}
	r.size = r.tree.Stats()
	return err
}

// cutDiff cuts a batch of which only the net changes are known. The native
// store stays at the state before, so it must be reloaded before the next use.
func (r *replica) cutDiff(h *batch.Header, content []byte) error {
	changes, err := batch.DecodeDiff(content, batch.DefaultLimits())
	if err != nil {
		return &DerivationError{Batch: h.Number, Field: "payload", Detail: "its columns", Reason: err}
	}
	r.cuts = []*sealing{{
		number: h.Number, changes: changes, clockMs: h.SealTimeMs, derived: true, diffOnly: true,
		open: openBatch{firstTimeMs: h.FirstTimeMs}, before: r.base, foldBelow: r.versions.foldedBelow,
		done: make(chan struct{}),
	}}
	return nil
}

// readCounters reads the counters after a diff from the tree, because the native store
// does not have them.
func (s *sealing) readCounters(t *tree.Tree) error {
	counters, err := state.ReadCounters(t)
	if err == nil {
		s.after.counters = counters
		s.after.inbox, err = state.ReadInbox(t)
	}
	if err != nil {
		return &DerivationError{Batch: s.number, Field: "payload", Detail: "the state that its changes lead to", Reason: err}
	}
	return nil
}

// compareHeaders returns an error that names the first field in which two headers
// differ.
func compareHeaders(stated, computed *batch.Header) error {
	fail := func(field string, s, c any) error {
		return &DerivationError{Batch: stated.Number, Field: field, Detail: fmt.Sprintf("stated %v, computed %v", s, c)}
	}
	hash := func(field string, s, c [32]byte) error {
		return fail(field, fmt.Sprintf("%x", s), fmt.Sprintf("%x", c))
	}
	switch {
	case *stated == *computed:
		return nil
	case stated.PostRoot != computed.PostRoot:
		return hash("post-root", stated.PostRoot, computed.PostRoot)
	case stated.PayloadHash != computed.PayloadHash:
		return hash("payload hash", stated.PayloadHash, computed.PayloadHash)
	case stated.Transitions != computed.Transitions:
		return fail("transitions", stated.Transitions, computed.Transitions)
	case stated.LastSequence != computed.LastSequence:
		return fail("last sequence", stated.LastSequence, computed.LastSequence)
	case stated.InboxTo != computed.InboxTo:
		return fail("inbox to", stated.InboxTo, computed.InboxTo)
	case stated.InboxHash != computed.InboxHash:
		return hash("inbox hash", stated.InboxHash, computed.InboxHash)
	case stated.WithdrawalsRoot != computed.WithdrawalsRoot:
		return hash("withdrawals root", stated.WithdrawalsRoot, computed.WithdrawalsRoot)
	default:
		return fail("header", fmt.Sprintf("%+v", *stated), fmt.Sprintf("%+v", *computed))
	}
}
