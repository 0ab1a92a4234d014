package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Attest implements pb.CoreServiceServer. The comparison happens in the log, so the answer is that of every replica.
func (c *coreService) Attest(ctx context.Context, req *pb.AttestRequest) (*pb.AttestResponse, error) {
	ev, err := parseAttestation(req)
	if err != nil {
		return nil, err
	}
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, req)
	}
	if err = requireVersionOf(ev, c.cfg.Machine); err != nil {
		return nil, err
	}
	if ev.Batch, err = c.batchToAttest(ctx, ev.Sealed); err != nil {
		return nil, err
	}
	ev.TimeMs = c.cfg.Cluster.TimeMs()
	var event cursor.Event = ev
	if from := callerOf(ctx); from.proven && c.cfg.Machine.Status().MinVersion >= cursor.Holders {
		ev.Caller = from.who
		event = cursor.AttestedBy(ev)
	}
	r, err := c.cfg.Cluster.Propose(ctx, command.TypeCursor, cursor.Append(nil, event))
	switch {
	case err != nil:
		return nil, err
	case errors.Is(r.Err, fsm.ErrUnknownBatch), errors.Is(r.Err, fsm.ErrVersionReleased): // since the look-up
		return nil, c.noSuchBatch(ev.Sealed)
	case r.Err != nil:
		return nil, refused(r.Err)
	}
	a := r.Attestation
	return &pb.AttestResponse{
		Equal: a.Equal, Checksums: wire.Checksums(a.Own), Counted: a.Counted, Leader: c.cfg.NodeID,
	}, nil
}

func checkCoreName(field, name string) error {
	return cmp.Or(checkLength(field, name, 1, cursor.MaxCoreName), checkName(field, name, cursor.MaxCoreName))
}

func parseAttestation(req *pb.AttestRequest) (ev cursor.Attested, err error) {
	if err = checkCoreName("core", req.GetCore()); err != nil {
		return ev, err
	}
	if n := len(req.GetHeaderHash()); n != len(ev.Sealed) {
		return ev, &wire.FieldError{Field: "header_hash", Problem: fmt.Sprintf("has %d bytes; must have 32", n)}
	}
	sums := req.GetChecksums()
	if sums == nil {
		return ev, &wire.FieldError{Field: "checksums", Problem: "must be given"}
	}
	return cursor.Attested{
		Core: req.GetCore(), Sealed: cursor.Hash(req.GetHeaderHash()),
		Stated: state.Checksums{Orders: sums.GetOrders(), Funds: sums.GetFunds()}, OrdersOnly: sums.Funds == nil,
	}, nil
}

// batchToAttest returns the number of the batch with a header hash.
func (c *coreService) batchToAttest(ctx context.Context, hash cursor.Hash) (uint64, error) {
	b := c.retainedBatch(hash)
	if b == nil { // a new leader may not have applied the seal that the core saw at another replica
		if _, err := c.cfg.Cluster.ReadBarrier(ctx); err != nil {
			return 0, readError(err)
		}
		b = c.retainedBatch(hash)
	}
	switch {
	case b == nil:
		return 0, c.noSuchBatch(hash)
	case b.Checksums == nil:
		return 0, fail(wire.ReasonNotFound, "batch %d has no checksums, because it was sealed before the minimum "+
			"version was %d; attest a later batch, which covers it", b.Header.Number, fsm.Cores)
	}
	return b.Header.Number, nil
}

// retainedBatch searches from the newest batch back, without holding the machine's lock. It returns nil if no retained
// batch has the header hash.
func (c *coreService) retainedBatch(hash cursor.Hash) *fsm.SealedBatch {
	var retained []*fsm.SealedBatch
	_ = c.cfg.Machine.Read(func(r *fsm.Reader) error { // fails only if this function does
		retained = r.History().Retained
		return nil
	})
	for _, b := range slices.Backward(retained) {
		if b.Hash == hash {
			return b
		}
	}
	return nil
}

func (c *coreService) noSuchBatch(hash cursor.Hash) error {
	for _, r := range c.cfg.Machine.Cursor().Rollbacks() {
		if slices.Contains(r.RemovedHashes, hash) {
			return fail(wire.ReasonNotFound, "rollback %d removed the batch with header hash %x", r.Number, hash)
		}
	}
	return fail(wire.ReasonNotFound, "no batch with header hash %x is retained: it is not of this history, or it is "+
		"final and old; attest a later batch, which covers the earlier ones", hash)
}

// coreProto describes the trading cores; it is nil if the cluster uses none and none has attested.
func coreProto(c *cursor.Cursor) *pb.Cores {
	statements := c.Attestations()
	d, differed := c.LastDifference()
	if !c.UsesCore() && len(statements) == 0 && !differed {
		return nil
	}
	out := &pb.Cores{Required: c.CoreRequired(), Counted: c.CountingCore()}
	if differed {
		out.LastDifference = &pb.CoreDifference{Core: d.Core, Batch: d.Batch, Detail: d.Detail, TimeMs: d.TimeMs}
	}
	for _, a := range statements {
		out.Attestations = append(out.Attestations, &pb.Attestation{
			Core: a.Core, Batch: a.Batch, Equal: a.Equal, TimeMs: a.TimeMs,
		})
	}
	return out
}
