package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// A leader that cannot do its duties hands over only to a voter that passes the very probe that the leader fails. So
// leadership does not circle during an outage that all replicas share.

// dutyProbeTimeout bounds the wait for another replica's probe.
const dutyProbeTimeout = 15 * time.Second

// ProbeFunc returns why this replica could not do a leader's duties, or nil. Its L1 endpoints must have reached the
// given block. It must return within seconds, and may be called concurrently.
type ProbeFunc func(ctx context.Context, l1Block uint64) error

var errNoProbe = errors.New("cluster: this replica has no probe of its duties")

// ServeProbes registers this replica's probe. Without one, [Node.HandOverDuties] never chooses this replica.
func (n *Node) ServeProbes(probe ProbeFunc) { n.probe.Store(&probe) }

func (n *Node) probeSelf(ctx context.Context, l1Block uint64) error {
	if probe := n.probe.Load(); probe != nil {
		return (*probe)(ctx, l1Block)
	}
	return errNoProbe
}

// HandOverDuties transfers leadership to a voter that passes its probe, unless this replica passes too by then. The
// error says why no voter takes over.
func (n *Node) HandOverDuties(ctx context.Context, l1Block uint64) error {
	refusals := []error{errors.New("cluster: no other voter can do the leader's duties")}
	able, _ := n.handover.successors(ctx)
	for _, id := range able {
		err := n.probePeer(ctx, id, l1Block)
		if err == nil {
			why := n.probeSelf(ctx, l1Block)
			if why == nil { // a shared outage has just ended
				return nil
			}
			n.logger.WarnContext(ctx, "handing leadership over", slog.String("to", id), slog.Any("why", why))
			if err = n.TransferLeadership(ctx, id); err == nil {
				return nil
			}
		}
		refusals = append(refusals, fmt.Errorf("%s: %w", id, err))
	}
	return errors.Join(refusals...)
}

func (n *Node) probePeer(ctx context.Context, id string, l1Block uint64) error {
	if !n.diskWatch.CouldLead(id) { // it would hand leadership back
		return errors.New("its disk is full, slow or busy with a snapshot")
	}
	client, err := n.peers.Client(id)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, dutyProbeTimeout)
	defer cancel()
	if _, err = client.Probe(ctx, &peerv1.ProbeRequest{Node: n.cfg.NodeID, L1Block: l1Block}); err != nil {
		return fmt.Errorf("probe it: %w", err)
	}
	return nil
}

// Probe serves the peer service.
func (s *peerServer) Probe(ctx context.Context, req *peerv1.ProbeRequest) (*peerv1.ProbeResponse, error) {
	if err := s.node.probeSelf(ctx, req.GetL1Block()); err != nil {
		return nil, status.Error(codes.FailedPrecondition, clipAuditText(err.Error()))
	}
	return &peerv1.ProbeResponse{}, nil
}
