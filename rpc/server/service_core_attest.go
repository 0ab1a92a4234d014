package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/manager"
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
	if at := req.GetDiffersAt(); at != nil {
		c.log.WarnContext(ctx, "trading core differs within a batch", "core", ev.Core, "sequence", at.GetSequence())
		b, failed := c.sealThrough(ctx, at)
		if failed != nil {
			return nil, failed
		}
		// The checksums of another sequence say nothing about the batch. The core may even be right, and the replica
		// that it follows wrong.
		if b.Header.LastSequence != at.GetSequence() {
			return &pb.AttestResponse{Leader: c.cfg.NodeID}, nil
		}
		ev.Sealed = b.Hash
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
	if err = c.requireCoreBefore(ctx, ev); err != nil {
		return nil, err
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

// requireCoreBefore makes the core required by default if an attestation begins a dispute, or could end one.
func (c *coreService) requireCoreBefore(ctx context.Context, ev cursor.Attested) error {
	next := &ev
	if b, err := c.cfg.Machine.SealedHeader(ev.Batch); err == nil && b.Checksums != nil {
		ev.Own = *b.Checksums
	} else {
		next = nil // the machine will refuse the attestation
	}
	setting, due := c.cfg.Machine.Cursor().RequireCore(next)
	if !due {
		return nil
	}
	_, err := record(ctx, c.cfg.Cluster, c.cfg.Machine, setting)
	return err
}

func checkCoreName(field, name string) error {
	return cmp.Or(checkLength(field, name, 1, cursor.MaxCoreName), checkName(field, name, cursor.MaxCoreName))
}

func parseAttestation(req *pb.AttestRequest) (ev cursor.Attested, err error) {
	if err = checkCoreName("core", req.GetCore()); err != nil {
		return ev, err
	}
	switch n := copy(ev.Sealed[:], req.GetHeaderHash()); {
	case req.GetDiffersAt() != nil && n > 0:
		return ev, &wire.FieldError{Field: "differs_at", Problem: "must not be set together with header_hash"}
	case req.GetDiffersAt() == nil && len(req.GetHeaderHash()) != len(ev.Sealed):
		problem := fmt.Sprintf("has %d bytes; must have 32", len(req.GetHeaderHash()))
		return ev, &wire.FieldError{Field: "header_hash", Problem: problem}
	}
	sums := req.GetChecksums()
	if sums == nil {
		return ev, &wire.FieldError{Field: "checksums", Problem: "must be given"}
	}
	return cursor.Attested{
		Core: req.GetCore(), Sealed: ev.Sealed,
		Stated: state.Checksums{Orders: sums.GetOrders(), Funds: sums.GetFunds()}, OrdersOnly: sums.Funds == nil,
	}, nil
}

// sealThrough returns the batch that has a mark's transition, and has it sealed if it is open. A core that waited for
// the usual seal could be restarted meanwhile, and would then agree with it.
func (c *coreService) sealThrough(ctx context.Context, at *pb.StreamMark) (*fsm.SealedBatch, error) {
	if _, err := c.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return nil, readError(err)
	}
	b, open := c.batchOfMark(at)
	if open && c.cfg.Operations != nil {
		quiet := func(string, uint64, uint64, string) {}
		if _, err := c.cfg.Operations.Synchronize(ctx, manager.HeadSealed, quiet); err != nil {
			return nil, operationError(err)
		}
		b, _ = c.batchOfMark(at)
	}
	if b == nil {
		return nil, fail(wire.ReasonNotFound, "no retained batch has sequence %d of the mark's history",
			at.GetSequence())
	}
	return b, nil
}

// batchOfMark returns the retained batch that has a mark's transition, or nil, and whether that transition is not
// sealed yet.
func (c *coreService) batchOfMark(at *pb.StreamMark) (b *fsm.SealedBatch, open bool) {
	_ = c.cfg.Machine.Read(func(r *fsm.Reader) error { // fails only if this function does
		lineage, end, sequence := r.Position().Lineage, r.StreamEnd(), at.GetSequence()
		if !bytes.Equal(at.GetLineage(), lineage[:]) || at.GetRollbacks() != end.Rollbacks || sequence > end.Sequence {
			return nil
		}
		retained := r.History().Retained
		i := sort.Search(len(retained), func(i int) bool { return retained[i].Header.LastSequence >= sequence })
		if open = i == len(retained); !open && retained[i].Header.FirstSequence <= sequence {
			b = retained[i]
		}
		return nil
	})
	return b, open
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
	if !c.HasAttestedHead() && len(statements) == 0 && !differed {
		return nil
	}
	out := &pb.Cores{Required: c.AwaitsCore(), Counted: c.CountingCore()}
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
