package stream

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// reader is one stream. Each step compares the reader's mark with one capture of the history, and sends what comes
// next. Nothing but the mark decides that, so a step is the same for a live reader and for one that has just resumed.
type reader struct {
	*Source
	send         func(*wire.Raw) error
	withReceipts bool

	at      mark         // zero until the reader has a state
	history fsm.History  // as of this step, without Retained
	oldest  batch.Header // of the batches that were retained then; zero if there were none
	newest  [32]byte     // header hash of the newest of them
	replay  *replay      // nil without receipts, and while it is not loaded
	news    news

	segment map[uint64]batch.Header // the headers that were last read from the archive, by number
	ahead   *load                   // of the next batch from the archive; nil if none was started
}

func (r *reader) run(ctx context.Context, req *pb.FollowRequest) error {
	for began := false; !began; {
		if err := r.capture(); err != nil {
			return err
		}
		err := r.begin(ctx, req)
		if began = err == nil; !began && !errors.Is(err, errMoved) {
			return err
		}
	}
	for ctx.Err() == nil {
		if err := r.step(ctx); err != nil && !errors.Is(err, errMoved) {
			return err
		}
		if err := r.capture(); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (r *reader) capture() error {
	return r.Machine.Read(func(state *fsm.Reader) error {
		if state.Position().Lineage == ([16]byte{}) {
			return fsm.ErrNoLineage
		}
		r.history, r.news.policy = state.History(), state.Policy()
		r.dropRetained()
		r.news.readDeposits(state, &r.history)
		return nil
	})
}

// dropRetained takes the retained batches out of the capture. A reader may be blocked in a send for long, and would keep
// all their payloads in memory after the replica has released them.
func (r *reader) dropRetained() {
	r.oldest, r.newest = batch.Header{}, [32]byte{}
	if all := r.history.Retained; len(all) > 0 {
		r.oldest, r.newest = all[0].Header, all[len(all)-1].Hash
	}
	r.history.Retained = nil
}

// begin sets the mark from the request.
func (r *reader) begin(ctx context.Context, req *pb.FollowRequest) (err error) {
	after, sequence, timeMs := req.GetAfter(), req.GetFromSequence(), req.GetFromTimeMs()
	switch applied := r.history.Heads.Applied; {
	case after != nil && (sequence != 0 || timeMs != 0):
		return &wire.FieldError{Field: "after", Problem: "must not be given with from_sequence or from_time_ms"}
	case sequence != 0 && timeMs != 0:
		return &wire.FieldError{Field: "from_sequence", Problem: "must not be given with from_time_ms"}
	case req.GetSnapshotBatch() != 0 && (after != nil || sequence != 0 || timeMs != 0):
		return &wire.FieldError{Field: "snapshot_batch", Problem: "must not be given with another start"}
	case timeMs < 0:
		return &wire.FieldError{Field: "from_time_ms", Problem: "must not be negative"}
	case sequence > applied+1:
		problem := fmt.Sprintf("is %d; the next accepted transition will have %d", sequence, applied+1)
		return &wire.FieldError{Field: "from_sequence", Problem: problem}
	case after != nil:
		r.at, err = parseMark(after)
	case sequence != 0:
		r.at, err = r.markBefore(ctx, sequence)
	case timeMs != 0:
		r.at, err = r.markAtTime(ctx, timeMs)
	case req.GetSnapshotBatch() != 0:
		err = r.sendSnapshotOf(ctx, req.GetSnapshotBatch())
	}
	return err
}

// step takes the reader forward by at most one batch, or waits for the replica.
func (r *reader) step(ctx context.Context) error {
	h := &r.history
	switch rollbacks := uint64(len(h.Rollbacks)); {
	case r.at.lineage != h.Lineage:
		return r.rejoin(ctx)
	case r.at.rollbacks < rollbacks:
		return r.rollBack(ctx)
	case r.at.rollbacks > rollbacks, r.at.batch > h.Batch, r.at.sequence > h.Heads.Applied:
		return badMark("it has %d rollbacks, batch %d and sequence %d; the cluster has %d, %d and %d",
			r.at.rollbacks, r.at.batch, r.at.sequence, rollbacks, h.Batch, h.Heads.Applied)
	}
	next, err := r.batchAfter(ctx, r.at.batch)
	if err != nil {
		return err
	}
	otherBatch := r.at.headerHash != [32]byte{} && r.at.headerHash != next.start.headerHash
	if otherBatch || r.at.sequence < next.start.sequence {
		return badMark("batch %d ends at sequence %d and has header hash %x",
			r.at.batch, next.start.sequence, next.start.headerHash)
	}
	r.at.headerHash = next.start.headerHash
	switch {
	case r.at.sequence > next.last && next.header == nil:
		return r.wait(ctx)
	case r.at.sequence > next.last:
		// The mark was taken in the open batch while an earlier one waited for its seal, as that of Lead can be. The
		// reader is past the end of that batch, so it cannot get its Sealed any more.
		r.at, err = r.markBefore(ctx, r.at.sequence+1)
		return err
	case r.withReceipts && !r.replay.reached(r.at):
		return r.replayToMark(ctx)
	}
	return r.sendBatch(ctx, next)
}

// sendBatch sends the rest of a batch, and its seal. If the batch is not sealed, it waits for more.
func (r *reader) sendBatch(ctx context.Context, b span) error {
	if err := r.sendTransitions(ctx, b); err != nil {
		return err
	}
	if b.header == nil {
		return r.wait(ctx)
	}
	sealed := r.sealedProto(b.header)
	if r.replay != nil {
		r.replay.seal()
		sealed.Checksums = wire.Checksums(r.replay.store.Checksums())
	}
	r.at.batch, r.at.headerHash = b.header.Number, [32]byte(sealed.GetHeaderHash())
	return r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_Sealed{Sealed: sealed}})
}

func (r *reader) sealedProto(h *batch.Header) *pb.Sealed {
	hash := h.Hash()
	m := &pb.Sealed{Batch: h.Number, HeaderHash: hash[:], Root: h.PostRoot[:], TimeMs: h.SealTimeMs}
	if b, _ := r.retained(h.Number); b != nil && b.Checksums != nil {
		m.Checksums = wire.Checksums(*b.Checksums)
	}
	return m
}

// sendItem sends an item with the reader's mark.
func (r *reader) sendItem(m *pb.FollowResponse) error {
	m.Mark = r.at.proto()
	raw, err := proto.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode an item of the stream: %w", err)
	}
	return r.send((*wire.Raw)(&raw))
}

// wait returns when the replica has applied another command, or a heartbeat is due. A reader that has everything
// first gets the news. One that waits behind a cut batch does not: the transitions after the cut follow its seal.
func (r *reader) wait(ctx context.Context) error {
	timeout := Heartbeat
	if r.at.sequence == r.history.Heads.Applied {
		if err := r.sendNews(); err != nil {
			return err
		}
		timeout = time.Until(r.news.due)
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := r.Machine.WaitApplied(waiting, r.history.Index+1); err != nil && waiting.Err() == nil {
		return err
	}
	return r.Pace.Live(ctx, 0)
}
