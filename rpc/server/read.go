package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// Each read uses one state from beginning to end, and its answer names that state.

// stateReader reads the replica's state for all services: as fresh as the caller asks, and within the share that reads have.
type stateReader struct {
	nodeID  string
	cluster Cluster
	machine Machine
	catalog *archive.Catalog // nil if batches that the machine has released are unknown
	watcher bool
	open    *share.Pacer // reads of the open state
	sealed  *share.Pacer // reads of sealed batches, and other long reads
	past    *share.Slots // reads of released batches from the archive and L1
}

func newStateReader(cfg *Config) *stateReader {
	return &stateReader{
		nodeID: cfg.NodeID, cluster: cfg.Cluster, machine: cfg.Machine, watcher: cfg.Follower != nil,
		catalog: cfg.Catalog, past: share.NewSlots(2, MaxWaitingReads),
		open:   newPacer(aside.Processors(), readShare),
		sealed: share.NewPacer(share.NewSlots(aside.Spare(), MaxWaitingReads), asideShare*float64(aside.Processors())),
	}
}

// source is the state that a read uses.
type source struct {
	state    fsm.Getter
	open     *fsm.Reader // nil if the state is a sealed batch's
	view     *tree.View  // nil if the state is the open one
	position fsm.Position
	prove    bool
}

// read waits until the state is as fresh as o asks, and calls fn with it. For the open state fn runs under the machine's
// read lock and must not block.
func (sr *stateReader) read(ctx context.Context, o *pb.ReadOptions, fn func(src source) error) error {
	if err := sr.awaitFresh(ctx, o); err != nil {
		return err
	}
	if o.GetConsistency() == pb.Consistency_CONSISTENCY_ANCHORED {
		return sr.atHead(o.GetHead(), o.GetBatch(), func(n uint64) error { return sr.readBatch(ctx, n, o.GetWithProof(), fn) })
	}
	return sr.readLocked(ctx, func(r *fsm.Reader) error {
		return fn(source{state: r.Records(), open: r, position: r.Position()})
	})
}

// readOpen reads data that is not part of the state root, such as receipts and cursor records.
func (sr *stateReader) readOpen(ctx context.Context, o *pb.ReadOptions, fn func(r *fsm.Reader) error) error {
	if err := sr.awaitFreshOpen(ctx, o); err != nil {
		return err
	}
	return sr.readLocked(ctx, fn)
}

// readShare is the part of the time for which readers may keep the state machine waiting.
const readShare = 1. / 8

// readLocked calls fn under the machine's read lock, at the caller's turn.
func (sr *stateReader) readLocked(ctx context.Context, fn func(r *fsm.Reader) error) (err error) {
	refused := sr.open.Do(ctx, turnKey(ctx), func() (held time.Duration) {
		err = sr.machine.Read(func(r *fsm.Reader) error {
			defer func(start time.Time) { held = time.Since(start) }(time.Now())
			return fn(r)
		})
		return held
	})
	return cmp.Or(refused, err)
}

// awaitFreshOpen is awaitFresh for data that is not part of the state root.
func (sr *stateReader) awaitFreshOpen(ctx context.Context, o *pb.ReadOptions) error {
	if o.GetConsistency() == pb.Consistency_CONSISTENCY_ANCHORED {
		return &wire.FieldError{Field: "read.consistency", Problem: "must not be ANCHORED: this is not part of a batch's state"}
	}
	return sr.awaitFresh(ctx, o)
}

// asideShare is the part of the CPU time for proofs and other long reads. A low priority is not enough, because sending
// their answers and collecting their garbage take as long again, at the usual priority.
const asideShare = 1. / 16

// readAside runs work at the caller's turn, at low priority.
func (sr *stateReader) readAside(ctx context.Context, work func() error) (err error) {
	refused := sr.sealed.Do(ctx, turnKey(ctx), func() (took time.Duration) {
		err = aside.Run(func() error {
			defer func(start time.Time) { took = time.Since(start) }(time.Now())
			return work()
		})
		return took
	})
	return cmp.Or(refused, err)
}

// readBatch calls fn with the state of batch n, once the caller has a slot (share_slots.go).
func (sr *stateReader) readBatch(ctx context.Context, n uint64, prove bool, fn func(src source) error) error {
	view, err := sr.machine.View(n)
	if err != nil {
		return err
	}
	defer view.Close()
	at := fsm.Position{Lineage: sr.machine.Position().Lineage, Batch: n, Root: view.Root()}
	return sr.readAside(ctx, func() error {
		return fn(source{state: view, view: view, position: at, prove: prove})
	})
}

// awaitFresh checks the options, and waits until the state is as fresh as they ask.
func (sr *stateReader) awaitFresh(ctx context.Context, o *pb.ReadOptions) error {
	level := o.GetConsistency()
	if o.GetWithProof() && level != pb.Consistency_CONSISTENCY_ANCHORED {
		return needsBatch(sr.machine.Position())
	}
	if (o.GetHead() != 0 || o.GetBatch() != 0) && level != pb.Consistency_CONSISTENCY_ANCHORED {
		return &wire.FieldError{Field: "read.consistency", Problem: "must be ANCHORED where head or batch is given"}
	}
	switch level {
	case pb.Consistency_CONSISTENCY_UNSPECIFIED, pb.Consistency_CONSISTENCY_LINEARIZABLE:
		if _, err := sr.cluster.ReadBarrier(ctx); err != nil {
			return readError(err)
		}
	case pb.Consistency_CONSISTENCY_BOUNDED:
		if err := sr.checkStaleness(o.GetMaxStalenessMs()); err != nil {
			return err
		}
	case pb.Consistency_CONSISTENCY_LOCAL, pb.Consistency_CONSISTENCY_ANCHORED:
	default:
		return &wire.FieldError{Field: "read.consistency", Problem: "must be a known value"}
	}
	if i := o.GetMinIndex(); i > 0 {
		return sr.machine.WaitApplied(ctx, i)
	}
	return nil
}

// checkStaleness refuses a read if this replica has not heard from the leader for too long, or has too many committed entries
// to apply.
func (sr *stateReader) checkStaleness(maxMs int64) error {
	if maxMs <= 0 {
		return &wire.FieldError{Field: "read.max_staleness_ms", Problem: "must be above 0 for BOUNDED"}
	}
	st := sr.cluster.Status()
	limit := fromMs(maxMs)
	if st.LeaderID == "" || st.SinceLeader > limit {
		return fail(wire.ReasonStale, "this replica heard from the leader %v ago; the read allows %v", st.SinceLeader, limit)
	}
	if st.AppliedIndex < st.CommitIndex && st.LeaderID != sr.nodeID {
		if lag := st.CommitIndex - st.AppliedIndex; lag > maxCommitLag {
			return fail(wire.ReasonStale, "this replica has %d committed entries to apply", lag)
		}
	}
	return nil
}

// maxCommitLag is how many committed entries a BOUNDED read may miss.
const maxCommitLag = 16

// readError translates the error of a read barrier. An unknown outcome has no meaning for a read, so the read is refused
// as stale.
func readError(err error) error {
	if reasonOf(err) == wire.ReasonUnknownOutcome {
		return fail(wire.ReasonStale, "this replica could not confirm that its state is current: %v", err)
	}
	return err
}

// batchOf returns the batch that a request names, by a head or by its number.
func (sr *stateReader) batchOf(head pb.Head, exact uint64) (uint64, error) {
	if exact > 0 {
		return exact, nil
	}
	n, ok := headBatch(sr.machine.Status().Heads, head)
	if !ok {
		return 0, &wire.FieldError{Field: "head", Problem: "must be a known value"}
	}
	if n == 0 && !sr.watcher { // a watcher answers from the genesis, against which users exit if no batch is verified
		return 0, fail(wire.ReasonNotSealed, "no batch has reached %v yet", head)
	}
	return n, nil
}

// headAttempts bounds how often a read follows a head that moves.
const headAttempts = 4

// atHead calls read with the batch that keptAt names. The head may move on meanwhile and release that batch; then atHead calls
// read again with the next one.
func (sr *stateReader) atHead(head pb.Head, exact uint64, read func(n uint64) error) error {
	for attempt := 1; ; attempt++ {
		n, err := sr.keptAt(head, exact)
		if err == nil {
			err = read(n)
		}
		if exact > 0 || attempt == headAttempts || !errors.Is(err, fsm.ErrVersionReleased) {
			return err
		}
	}
}

// keptAt returns the batch whose state answers a read at a head: the newest one that has reached the head and whose
// state is kept. Replicas release the states of some older batches, but never those of the executed and the finalized
// head. The position in the answer names the batch.
func (sr *stateReader) keptAt(head pb.Head, exact uint64) (uint64, error) {
	n, err := sr.batchOf(head, exact)
	if err != nil || exact > 0 {
		return n, err
	}
	for _, kept := range slices.Backward(sr.machine.Status().Versions) {
		if (kept > 0 || n == 0) && kept <= n {
			return kept, nil
		}
	}
	return 0, fmt.Errorf("state of batch %d or of an older one: %w", n, fsm.ErrVersionReleased)
}

func headBatch(h cursor.Heads, head pb.Head) (uint64, bool) {
	switch head {
	case pb.Head_HEAD_UNSPECIFIED, pb.Head_HEAD_SEALED:
		return h.Sealed, true
	case pb.Head_HEAD_EXECUTED:
		return h.Executed, true
	case pb.Head_HEAD_PUBLISHED:
		return h.Published, true
	case pb.Head_HEAD_COMMITTED:
		return h.Committed, true
	case pb.Head_HEAD_PROVEN:
		return h.Proven, true
	case pb.Head_HEAD_FINALIZED:
		return h.Finalized, true
	case pb.Head_HEAD_ATTESTED:
		return h.Attested, true
	default:
		return 0, false
	}
}

// evidence returns the position and the proof for an answer about one key. If the record is absent and the read asked for no
// proof of that, the error is NOT_FOUND with the text of missing and id.
func (src source) evidence(key []byte, present bool, missing string, id uint64) (*pb.Position, *pb.Proof, error) {
	switch {
	case src.prove:
		p, err := src.view.Prove(key)
		if err != nil {
			return nil, nil, err
		}
		return positionProto(src.position), proofProto(pb.ProofKind_PROOF_KIND_SINGLE, src.position, p, key), nil
	case present:
		return positionProto(src.position), nil, nil
	default:
		return nil, nil, fail(wire.ReasonNotFound, missing, id)
	}
}

// rangeProof returns the proof of all keys under a prefix, if the read asked for one.
func (src source) rangeProof(prefix []byte) (*pb.Proof, error) {
	if !src.prove {
		return nil, nil //nolint:nilnil // the caller asked for no proof
	}
	end := tree.PrefixEnd(prefix)
	p, err := src.view.ProveRange(prefix, end)
	if err != nil {
		return nil, err
	}
	return proofProto(pb.ProofKind_PROOF_KIND_RANGE, src.position, p, prefix, end), nil
}

func proofProto(kind pb.ProofKind, at fsm.Position, p tree.Proof, keys ...[]byte) *pb.Proof {
	return &pb.Proof{Version: wire.ProofVersion, Kind: kind, Batch: at.Batch, Root: hashBytes(at.Root), Keys: keys, Encoding: p.Marshal()}
}

// newest returns n, or for 0 the newest sealed batch, once the state is as fresh as the read asks.
func (sr *stateReader) newest(ctx context.Context, o *pb.ReadOptions, n uint64, at **pb.Position) (uint64, error) {
	err := sr.readOpen(ctx, o, func(r *fsm.Reader) error {
		*at = positionProto(r.Position())
		if n == 0 {
			n = r.Position().Batch
		}
		return nil
	})
	if err == nil && n == 0 {
		err = fail(wire.ReasonNotSealed, "no batch is sealed yet")
	}
	return n, err
}

// readsBatches reports whether a method only reads, and may look batches up by their numbers.
func readsBatches(method string) bool {
	service := path.Dir(method)[1:]
	return service == pb.StateService_ServiceDesc.ServiceName || service == pb.MarketService_ServiceDesc.ServiceName ||
		service == pb.VerifyService_ServiceDesc.ServiceName
}

// inOneHistory repeats a read if a rollback came while it ran. An answer takes several looks at the machine, with calls
// to the archive or L1 between them, and a rollback gives the numbers of batches and withdrawals to others.
func (s *Server) inOneHistory(read grpc.UnaryHandler) grpc.UnaryHandler {
	return func(ctx context.Context, req any) (any, error) {
		for {
			before := s.cfg.Machine.Cursor()
			resp, err := read(ctx, req)
			if !wentBack(before, s.cfg.Machine.Cursor()) {
				return resp, err
			}
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
		}
	}
}

// wentBack reports whether there was a rollback, or a watcher has loaded an older state. It compares the audit trails
// first, because that needs no copy.
func wentBack(before, after *cursor.Cursor) bool {
	return after.Heads().Sealed < before.Heads().Sealed ||
		after.AuditCount() != before.AuditCount() && len(after.Rollbacks()) != len(before.Rollbacks())
}
