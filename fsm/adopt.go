package fsm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Adopt brings a batch that L1 has and this history does not: its header, and its payload of transitions in pieces that fit
// into a log entry. After the last piece every replica executes the payload on the newest sealed state, and seals it under
// exactly that header. Number, parent, pre-root, post-root, counts, inbox and its hash, and withdrawals root must all match.
// Otherwise the machine refuses the whole batch (*DerivationError), and the state stays as it was.
//
// No batch may be open, so a rollback comes first. The deposits of the batch must be those of the cursor's record, as deep on
// L1 as for a Credit. A net diff has nothing to execute and is never adopted.
//
// An adopted batch has no submissions here: no session's sequence number, receipt or origin belongs to it. If a rollback removed
// a client's submission, its number answers REVERTED for ever, even if the adopted batch holds the same transition. The client
// then reads the transition's effect from the batch.
//
// Replayer does the same offline, from the empty state, from a snapshot, or above a kept version on a scratch tree. It also
// accepts a net diff, if the diff leads to the root.

// This constant is the same in two packages that do not import each other.
var _ = [1]struct{}{}[command.HeaderBytes-batch.HeaderSize]

// adoption is a batch whose pieces have not all come. It is immutable, but a
// later adoption may use the payload's memory behind its length.
type adoption struct {
	header  [command.HeaderBytes]byte
	total   uint32
	payload []byte
}

// applyAdopt takes one piece of a batch. With the last piece it executes and
// seals the batch.
func (a *applier) applyAdopt(c command.Adopt, result *Result) error {
	r := a.r
	header, refusal := r.adoptable(&c)
	if refusal == nil {
		refusal = r.takePiece(&c)
	}
	if refusal != nil {
		result.Err = refusal
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	if len(r.adopting.payload) < int(c.Total) {
		return nil
	}
	payload := r.adopting.payload
	r.adopting = nil
	var err error
	if result.Err, err = r.rederive(&header, payload, r.minVersion < ProvenBatches); err != nil || result.Err != nil {
		return err
	}
	b := r.finishSealing()
	r.cursor.SetApplied(r.store.Counters().Sequence)
	r.historyReplaced(header.FirstSequence-1, EndAdoption, fmt.Sprintf("batch %d was adopted from L1", header.Number))
	a.recordSeal(b)
	a.keepOrderChanges()
	a.recordRun(header.Number, r.recorder.fills, 0)
	r.cursor.Adoption(header.Number, b.Hash, c.Reason, r.at())
	a.stats.Adoptions.Add(1)
	r.config.Logger.Warn("a batch was adopted", slog.Uint64("batch", header.Number),
		slog.Int("transitions", int(header.Transitions)), slog.String("reason", c.Reason))
	if r.minVersion < Redo {
		return nil
	}
	return r.noteAdoption(b)
}

// adoptable checks that a batch under this header may be adopted now.
func (r *replica) adoptable(c *command.Adopt) (batch.Header, error) {
	if !r.hasGenesis() {
		return batch.Header{}, ErrNoLineage
	}
	h, err := batch.DecodeHeader(c.Header[:])
	if err != nil {
		return h, &DerivationError{Batch: h.Number, Field: "header", Detail: "its bytes", Reason: err}
	}
	if err := r.suits(&h); err != nil {
		return h, err
	}
	switch {
	case len(r.cuts) > 0 || len(r.open.transitions) > 0 || len(r.open.origins) > 0:
		return h, fmt.Errorf("adopt batch %d while batch %d is open: %w", h.Number, r.newestBatch()+1, ErrBatchOpen)
	case h.Number != r.openNumber():
		return h, fmt.Errorf("adopt batch %d, next is %d: %w", h.Number, r.openNumber(), ErrStaleAdoption)
	case AwaitsSealTime(&h, max(r.clockMs, c.TimeMs), r.minVersion):
		return h, fmt.Errorf("adopt batch %d, sealed at %d: %w", h.Number, h.SealTimeMs, ErrSealedLater)
	}
	return h, r.checkDeposits(&h)
}

// maxSealLeadMs is how far a seal time may be ahead of the log's clock and still count as an honest clock's.
const maxSealLeadMs = 10 * 60_000

// AwaitsSealTime reports whether a batch is adopted only later, when the log's clock has reached its seal time, so that
// the times of the batches stay in order. Nothing proves a seal time, so a batch from the far future is adopted at
// once, and the clock ignores it.
func AwaitsSealTime(h *batch.Header, clockMs int64, minVersion uint32) bool {
	return h.SealTimeMs > clockMs && (minVersion < ProvenBatches || h.SealTimeMs-maxSealLeadMs <= clockMs)
}

// Suits checks that a batch under this header can become part of this history
// at all. A caller asks this before it rolls the state back for the batch.
func (m *Machine) Suits(h batch.Header) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.suits(&h)
}

func (r *replica) suits(h *batch.Header) error {
	switch kind := batch.PayloadKind(r.genesis.PayloadKind); {
	case h.Lineage != r.genesis.Lineage:
		return &DerivationError{Batch: h.Number, Field: "lineage", Detail: fmt.Sprintf("%x, this history is %x", h.Lineage, r.genesis.Lineage)}
	case h.PayloadKind != kind:
		return &DerivationError{Batch: h.Number, Field: "payload kind", Detail: fmt.Sprintf("%s, this lineage has %s", h.PayloadKind, kind)}
	case kind != batch.PayloadTransitions:
		return fmt.Errorf("adopt batch %d: %w", h.Number, ErrNothingToExecute)
	case h.ProgramVersion != r.programVersion(h.Number):
		return fmt.Errorf("adopt batch %d of program %d, active is %d: %w", h.Number, h.ProgramVersion, r.programVersion(h.Number), ErrProgramVersion)
	}
	return nil
}

// checkDeposits checks that the deposits that a batch consumed are those of the
// cursor's record, and as deep on L1 as a Credit requires.
func (r *replica) checkDeposits(h *batch.Header) error {
	if h.InboxTo == h.InboxFrom {
		return nil
	}
	if to := r.cursor.Inbox().To; h.InboxTo > to {
		return &DepositError{to, ErrDepositUnknown}
	}
	if deep := r.cursor.Creditable(r.genesis.DepositDepth); h.InboxTo > deep {
		return &DepositError{deep, ErrDepositShallow}
	}
	if d, ok := r.cursor.Deposit(h.InboxTo - 1); !ok || d.Hash != h.InboxHash {
		return &DepositError{h.InboxTo - 1, ErrDepositFork}
	}
	return nil
}

// takePiece adds a piece to those before it.
func (r *replica) takePiece(c *command.Adopt) error {
	if c.Offset == 0 {
		r.adopting = &adoption{header: c.Header, total: c.Total, payload: slices.Clone(c.Piece)}
		return nil
	}
	a := r.adopting
	if a == nil || a.header != c.Header || a.total != c.Total || len(a.payload) != int(c.Offset) {
		return fmt.Errorf("adopt: piece at %d of %d bytes: %w", c.Offset, c.Total, ErrAdoptionPiece)
	}
	r.adopting = &adoption{header: a.header, total: a.total, payload: append(a.payload, c.Piece...)}
	return nil
}

func (a *adoption) append(dst []byte) []byte {
	w := command.Writer{Buf: dst}
	w.Fixed(a.header[:])
	w.U32(a.total)
	w.Bytes(a.payload, command.MaxAdoptPayload)
	return w.Buf
}

func readAdoption(body []byte) (*adoption, error) {
	r := command.NewReader(body)
	a := &adoption{}
	r.Fixed(a.header[:])
	a.total = r.U32()
	a.payload = bytes.Clone(r.Bytes(command.MaxAdoptPayload))
	if r.Err() == nil && (len(a.payload) == 0 || uint64(len(a.payload)) >= uint64(a.total) || a.total > command.MaxAdoptPayload) {
		r.Fail(command.ErrValue)
	}
	return a, r.Done()
}

func (a *adoption) digest() [32]byte { return sha256.Sum256(a.append(nil)) }
