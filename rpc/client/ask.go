package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// One function calls any method with one answer, whether the call goes to some replica, to a given one or to the leader.

// Method is a method of a service with one answer, as the expression pb.AuditServiceClient.Audit gives it.
type Method[S, Q, A any] = func(service S, ctx context.Context, req *Q, opts ...grpc.CallOption) (*A, error)

// Ask calls a method on some replica, and tries others if that fails, so the method must be safe to repeat. For example
//
//	client.Ask(ctx, c, pb.NewAuditServiceClient, pb.AuditServiceClient.Audit, &pb.AuditRequest{})
//
// It gives a SubmitOnce without a key a random one. It repeats the call for at most two minutes after a try that may
// have taken effect, because the cluster may forget the key. Nor does a cluster that was recovered meanwhile execute
// the repetition, even in a later call with that key. The error then matches ErrUnknownOutcome.
func Ask[S, Q, A any](ctx context.Context, c *Client, service func(grpc.ClientConnInterface) S, method Method[S, Q, A], req *Q) (*A, error) {
	if once, ok := any(req).(*pb.SubmitOnceRequest); ok {
		if once.GetKey() == "" {
			once = proto.CloneOf(cmp.Or(once, &pb.SubmitOnceRequest{}))
			once.Key = rand.Text()
			req, _ = any(once).(*Q)
		}
		if len(once.GetLineage()) == 0 {
			method = withinLineage(c, once, method)
		}
		method = whileKeyKept(method)
		if until := once.GetWaitFor(); until == pb.Head_HEAD_UNSPECIFIED || until == pb.Head_HEAD_APPLIED {
			keyed := func(ctx context.Context, fn func(context.Context, grpc.ClientConnInterface) error) error {
				return c.callLooking(ctx, false, fn)
			}
			return ask(ctx, keyed, service, method, req)
		}
	}
	return ask(ctx, c.Read, service, method, req)
}

// keyResendLimit is well below the five minutes for which a cluster keeps every idempotency key.
const keyResendLimit = 2 * time.Minute

// whileKeyKept returns a method that sends a transition again only while its key keeps it from running twice.
func whileKeyKept[S, Q, A any](method Method[S, Q, A]) Method[S, Q, A] {
	var used time.Time // by the wall clock, which also runs while the machine sleeps
	return func(service S, ctx context.Context, req *Q, opts ...grpc.CallOption) (*A, error) {
		now := time.Now().Round(0)
		if !used.IsZero() && now.Sub(used) > keyResendLimit {
			return nil, fmt.Errorf("%w: no answer within %v, and the key may expire", ErrUnknownOutcome, keyResendLimit)
		}
		resp, err := method(service, ctx, req, opts...)
		if err != nil && used.IsZero() && perhapsApplied(err) {
			used = now
		}
		return resp, err
	}
}

// withinLineage returns a method that names the lineage in each try, because a recovery may keep a transition and lose
// its key. The client learns the lineage from answers, and follows it only while no try may have taken effect.
func withinLineage[S, Q, A any](c *Client, once *pb.SubmitOnceRequest, method Method[S, Q, A]) Method[S, Q, A] {
	once = proto.CloneOf(once)
	once.Lineage = *cmp.Or(c.lineage.Load(), new(make([]byte, 16)))
	first, sent := c.unsettled.lineageOf(once.GetKey())
	if sent {
		once.Lineage = first
	}
	named, _ := any(once).(*Q)
	return func(service S, ctx context.Context, _ *Q, opts ...grpc.CallOption) (*A, error) {
		resp, err := method(service, ctx, named, opts...)
		if d := wire.ErrorDetails(err); d.Reason == wire.ReasonLineageChanged {
			if sent && [16]byte(once.GetLineage()) != [16]byte{} { // no cluster executes a request for zeros
				return nil, fmt.Errorf("%w: %s", ErrUnknownOutcome, tryError{err}.Error())
			}
			lineage, malformed := hex.DecodeString(d.Metadata[wire.MetaLineage])
			if malformed != nil || len(lineage) != len(once.GetLineage()) {
				return nil, err
			}
			c.lineage.Store(&lineage)
			once.Lineage = lineage
			resp, err = method(service, ctx, named, opts...)
		}
		answer, _ := any(resp).(*pb.SubmitOnceResponse)
		if lineage := answer.GetPosition().GetLineage(); len(lineage) == len(once.GetLineage()) {
			c.lineage.Store(new(bytes.Clone(lineage)))
		}
		if err == nil {
			c.unsettled.forget(once.GetKey())
		} else if perhapsApplied(err) {
			sent = true
			c.unsettled.keep(once.GetKey(), once.GetLineage())
		}
		return resp, err
	}
}

// maxUnsettledKeys bounds the memory for keys whose callers have given up.
const maxUnsettledKeys = 1 << 16

// unsettledKeys has the lineage of each key whose transition may have run without an answer, for the caller's retry.
type unsettledKeys struct {
	mu       sync.Mutex
	lineages map[string][]byte
}

func (u *unsettledKeys) lineageOf(key string) (lineage []byte, found bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	lineage, found = u.lineages[key]
	return lineage, found
}

func (u *unsettledKeys) keep(key string, lineage []byte) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.lineages == nil {
		u.lineages = map[string][]byte{}
	}
	if [16]byte(lineage) != [16]byte{} && len(u.lineages) < maxUnsettledKeys { // no cluster has the zero lineage
		u.lineages[key] = lineage
	}
}

func (u *unsettledKeys) forget(key string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.lineages, key)
}

// AskAt calls a method once, on exactly the replica at addr.
func AskAt[S, Q, A any](ctx context.Context, c *Client, addr string, service func(grpc.ClientConnInterface) S, method Method[S, Q, A], req *Q) (*A, error) {
	at := func(ctx context.Context, fn func(context.Context, grpc.ClientConnInterface) error) error {
		return c.At(ctx, addr, fn)
	}
	return ask(ctx, at, service, method, req)
}

// Order calls a method on the leader, once, because it must not be repeated. The error matches ErrUnknownOutcome if the method
// may have taken effect. If the leader cannot be reached at its advertised address, as through a tunnel or a proxy, the
// call goes to one of the client's endpoints. That replica forwards the methods that only a leader answers.
func Order[S, Q, A any](ctx context.Context, c *Client, service func(grpc.ClientConnInterface) S, method Method[S, Q, A], req *Q) (*A, error) {
	conn, err := c.towardsLeader(ctx)
	if err != nil {
		return nil, err
	}
	resp, err := method(service(conn), ctx, req)
	switch {
	case err == nil:
		return resp, nil
	case perhapsApplied(err):
		return nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	default:
		return nil, err
	}
}

// leaderProbe bounds the check whether the leader answers at its advertised address.
const leaderProbe = time.Second

// towardsLeader returns a connection to the leader, or else to a replica that knows it. Outside the cluster's network
// the advertised address may lead nowhere, or to a replica of another cluster.
func (c *Client) towardsLeader(ctx context.Context) (grpc.ClientConnInterface, error) {
	known, via, err := c.findLeader(ctx)
	if err != nil || known.GetId() == known.GetLeader() {
		return via, err
	}
	direct, err := c.conn(known.GetLeaderAddress())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, leaderProbe)
	defer cancel()
	if answersAs(ctx, direct, known.GetLeader(), known.GetPosition().GetLineage()) {
		return direct, nil
	}
	return via, nil
}

// ask calls a method through Read, At or write. With an error the answer is nil.
func ask[S, Q, A any](ctx context.Context, by func(context.Context, func(context.Context, grpc.ClientConnInterface) error) error,
	service func(grpc.ClientConnInterface) S, method Method[S, Q, A], req *Q,
) (resp *A, err error) {
	err = by(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = method(service(conn), ctx, req)
		return err
	})
	return resp, err
}
