package server

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// usedIDsPage is the most ids in one answer of ListUsedIds.
const usedIDsPage = 1 << 14

type holderService struct {
	pb.UnimplementedHolderServiceServer
	core *coreService
}

// Credit implements pb.HolderServiceServer.
func (h *holderService) Credit(ctx context.Context, req *pb.CreditRequest) (*pb.CreditResponse, error) {
	c := h.core
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewHolderServiceClient, pb.HolderServiceClient.Credit, req)
	}
	change := command.LeaseChange{Action: command.LeaseConsume, Session: req.GetSession(), Seen: req.GetInbox()}
	r, err := c.changeOwnLease(ctx, change)
	if err != nil {
		return nil, err
	}
	return &pb.CreditResponse{
		AfterSequence: r.Lease.ConsumedAfter, Mark: streamMark(r.Lineage, r.End),
		Checksums: wire.Checksums(r.End.Checksums), Leader: c.cfg.NodeID,
	}, nil
}

// ListUsedIds implements pb.HolderServiceServer.
func (h *holderService) ListUsedIds(ctx context.Context, req *pb.ListUsedIdsRequest) (*pb.ListUsedIdsResponse, error) {
	if _, err := h.core.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return nil, readError(err)
	}
	resp := &pb.ListUsedIdsResponse{}
	var ids []session.UsedID
	err := h.core.cfg.Machine.Read(func(r *fsm.Reader) error {
		after := session.UsedID{Order: req.GetAfter().GetOrderId(), UntilMs: req.GetAfter().GetUntilMs()}
		ids, resp.More = r.UsedIDs(after, usedIDsPage)
		return nil
	})
	for _, x := range ids {
		resp.Ids = append(resp.Ids, &pb.UsedId{
			Account: x.Account, ClientOrderId: x.ClientID, OrderId: x.Order, UntilMs: x.UntilMs,
		})
	}
	return resp, err
}
