package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// Limits of Follow. One caller may have half of the readers.
const (
	// maxReaders bounds the memory for decoded batches: a reader holds one at a time.
	maxReaders = 256
	// A reader of receipts or of an older snapshot holds a copy of the state. The first is always admitted.
	maxReceiptReaders = 64
	maxCopiedRecords  = 1 << 23
)

// streamService admits the readers of Follow, and gives package stream what it needs of the replica.
type streamService struct {
	pb.UnimplementedStreamServiceServer
	*Server

	source         *stream.Source
	fetches        *share.Slots
	replays        *share.Slots
	readers        quota
	sequencers     quota // their readers count apart, because a core that cannot follow cannot lead
	receiptReaders quota
}

func newStreamService(s *Server) *streamService {
	f := &streamService{
		Server: s, fetches: share.NewSlots(2, MaxWaitingReads), replays: share.NewSlots(aside.Spare(), MaxWaitingReads),
	}
	f.source = &stream.Source{
		Machine: s.cfg.Machine, Pace: f, Archive: s.cfg.History, AppendReceipt: appendReceipt, LeaseProto: leaseProto,
	}
	if s.cfg.L1 != nil {
		f.source.Finalized = func(ctx context.Context, n uint64) ([32]byte, bool) {
			a, err := s.cfg.L1.Anchored(ctx, n)
			return a.HeaderHash, err == nil && a.Finalized
		}
	}
	return f
}

func (f *streamService) Follow(req *pb.FollowRequest, out grpc.ServerStreamingServer[pb.FollowResponse]) error {
	ctx, cancel := context.WithCancelCause(out.Context())
	defer cancel(nil)
	who, readers := turnKey(ctx), &f.readers
	if slices.Contains(callerOf(ctx).roles, RoleSequencer) {
		readers = &f.sequencers
	}
	if err := readers.take(who, maxReaders, "readers of the stream"); err != nil {
		return err
	}
	defer readers.release(who)
	if req.GetWithReceipts() || req.GetSnapshotBatch() != 0 {
		places := receiptPlaces(f.cfg.Machine.Status().Records)
		if err := f.receiptReaders.take(who, places, "readers with a copy of the state"); err != nil {
			return err
		}
		defer f.receiptReaders.release(who)
	}
	go func() {
		select {
		case <-f.contact.cutOff():
			cancel(errCutOff)
		case <-ctx.Done():
		}
	}()
	err := f.awaitCurrent(ctx)
	if err == nil {
		err = f.source.Follow(ctx, req, func(m *wire.Raw) error { return out.SendMsg(m) })
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// receiptPlaces returns how many readers may each have a copy of a state with so many records.
func receiptPlaces(records uint64) int {
	return int(min(max(maxCopiedRecords/max(records, 1), 1), maxReceiptReaders))
}

// awaitCurrent waits until the replica has applied everything that was committed before the call. The reader may come
// from a replica that is ahead of this one. After the wait, a mark that is still ahead is not of this history.
func (f *streamService) awaitCurrent(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, leaderlessChecks*readinessInterval)
	defer cancel()
	if _, err := f.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return fail(wire.ReasonStale, "this replica could not confirm that its state is current: %v", err)
	}
	return nil
}

// Live implements stream.Pace.
func (f *streamService) Live(ctx context.Context, cost time.Duration) error {
	return watcherOf(ctx).work(ctx, cost)
}

// Bulk implements stream.Pace.
func (f *streamService) Bulk(ctx context.Context, work func() error) error {
	return f.reader.readAside(ctx, work)
}

// Replay implements stream.Pace.
func (f *streamService) Replay(ctx context.Context, work func() error) error {
	return f.replays.Do(ctx, turnKey(ctx), work)
}

// Fetch implements stream.Pace.
func (f *streamService) Fetch(ctx context.Context, work func() error) error {
	return f.fetches.Do(ctx, turnKey(ctx), work)
}

// quota counts the callers that hold one of a limited number of places.
type quota struct {
	mu    sync.Mutex
	total int
	held  map[string]int // by caller
}

// take takes a place, unless all are taken or the caller has half of them.
func (q *quota) take(who string, places int, what string) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if each := max(places/2, 1); q.total >= places || q.held[who] >= each {
		reason := fmt.Sprintf("this replica serves at most %d %s, and %d for one caller", places, what, each)
		return &cluster.OverloadError{RetryAfter: time.Second, Reason: reason}
	}
	if q.held == nil {
		q.held = map[string]int{}
	}
	q.total++
	q.held[who]++
	return nil
}

func (q *quota) release(who string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total--
	if q.held[who]--; q.held[who] == 0 {
		delete(q.held, who)
	}
}
