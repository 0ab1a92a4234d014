package server

import (
	"context"

	"google.golang.org/grpc/peer"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Proofs and range reads of a sealed batch can use a core for as long as callers like. So they need one of a few slots,
// and run at low priority. Callers take turns, so a caller with many reads delays only itself.

// MaxWaitingReads is how many reads may wait for a slot. Beyond it each caller may still have a few, so that one caller
// cannot keep the others out.
const MaxWaitingReads = 1024

// newPacer returns a pacer with so many slots, for which every open call may wait.
func newPacer(slots int, part float64) *share.Pacer {
	return share.NewPacer(share.NewSlots(slots, MaxCalls), part)
}

// turnKey names the caller whose turn a call takes: its identity, or without TLS its connection.
func turnKey(ctx context.Context) string {
	if c := callerOf(ctx); c.proven {
		return c.who
	}
	if c := meter.CallOf(ctx); c != nil {
		return c.Address()
	}
	if p, ok := peer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return ""
}

// externalReadSlots returns slots for each method that makes the replica read L1 or the archive. The limit protects
// anchoring, which needs the same endpoints.
func externalReadSlots() map[string]*share.Slots {
	of := map[string]*share.Slots{}
	for _, method := range []string{
		pb.VerifyService_VerifyAnchor_FullMethodName, pb.VerifyService_ProveWithdrawal_FullMethodName,
		pb.VerifyService_CheckAsset_FullMethodName,
		pb.OperationsService_Verify_FullMethodName, pb.RecoveryService_ListCheckpoints_FullMethodName,
	} {
		of[method] = share.NewSlots(2, MaxWaitingReads)
	}
	return of
}
