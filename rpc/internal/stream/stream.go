package stream

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

const (
	// MaxPin is how long a snapshot may pin its version of the state.
	MaxPin = 5 * time.Minute
	// Heartbeat is the time between two CaughtUp items of a reader that keeps up.
	Heartbeat = time.Second
)

// Machine is the replica's state; *fsm.Machine is one.
type Machine interface {
	Read(fn func(r *fsm.Reader) error) error
	View(n uint64) (*tree.View, error)
	WaitApplied(ctx context.Context, index uint64) error
}

// Pace keeps the work for readers within their share of the CPU. Each method first waits for the turn of the reader
// that ctx belongs to.
type Pace interface {
	// Live admits short work of an estimated cost, for a reader at the end of the history.
	Live(ctx context.Context, cost time.Duration) error
	// Bulk runs work on snapshots and older batches, at low priority.
	Bulk(ctx context.Context, work func() error) error
	// Replay runs the execution of older batches, at low priority. That work sends nothing and leaves no garbage, so it
	// may take all the CPU time that is idle.
	Replay(ctx context.Context, work func() error) error
	// Fetch runs work that reads the archive or L1, at low priority.
	Fetch(ctx context.Context, work func() error) error
}

// Source is the replica from which streams are served. Its methods may be called concurrently.
type Source struct {
	Machine Machine
	Pace    Pace
	Archive *da.Archive // nil for none; then only retained batches are served
	// Finalized returns the header hash that L1 has finalized for a batch, if it can. It may be nil. It only shortens
	// the search for an old batch.
	Finalized func(ctx context.Context, batch uint64) (headerHash [32]byte, ok bool)
	// AppendReceipt appends the fields of a Receipt.
	AppendReceipt func(dst []byte, r *session.Receipt) []byte
	// LeaseProto returns the message of a lease.
	LeaseProto func(*fsm.Lease) *pb.Lease

	waypoints sync.Map // header hashes of final batches, by waypoint
}

// Follow passes each item of a stream to send, as an encoded FollowResponse, until ctx ends or an error occurs. The
// replica must have applied everything that was committed when the reader made its request. Errors about the request
// are a *wire.FieldError or an *Error.
func (s *Source) Follow(ctx context.Context, req *pb.FollowRequest, send func(*wire.Raw) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends a load that is ahead
	r := &reader{Source: s, send: send, withReceipts: req.GetWithReceipts()}
	return r.explain(ctx, r.run(ctx, req))
}

// Error ends a stream for a reason that the reader can act on.
type Error struct {
	Reason   wire.Reason
	Message  string
	Metadata map[string]string
}

func (e *Error) Error() string { return e.Message }
