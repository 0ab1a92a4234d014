package conformance

// The lease goes back and forth between the player and the core.

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const (
	longestLease = 10 * time.Minute
	// offerTime is how long a core that follows gets to show that it also leads.
	offerTime = 2 * time.Second
)

// takeLease makes the player the holder, so that a core which likes to lead stays a standby. The player leads under the
// core's name, because only the attestations of the holder's name count, and only those leave a difference on record.
func (p *player) takeLease(ctx context.Context) error {
	for {
		now, err := p.Client.GetLease(ctx)
		if err != nil || p.own != nil && holds(now.GetLease(), p.own.Granted.GetLease().GetEpoch()) {
			return err
		}
		p.own, err = p.Client.Lead(ctx, &pb.LeadRequest{
			ExpectedEpoch: now.GetLease().GetEpoch(), TakeOver: true, Holder: p.Core,
			DurationMs: longestLease.Milliseconds(),
		})
		if !errors.Is(err, client.ErrFenced) { // otherwise the core has just led
			p.epoch = 0
			return err
		}
	}
}

func holds(l *pb.Lease, epoch uint64) bool {
	return l.GetEpoch() == epoch && l.GetState() == pb.LeaseState_LEASE_STATE_HELD
}

// handOver resigns the player's lease, and returns the one that the core takes within a time, or nil.
func (p *player) handOver(ctx context.Context, limit time.Duration) (*pb.Lease, error) {
	if p.own != nil {
		if err := p.own.Resign(ctx); err != nil {
			return nil, err
		}
		p.own = nil
	}
	var lease *pb.Lease
	held, err := await(ctx, limit, func() (bool, error) {
		now, err := p.Client.GetLease(ctx)
		lease = now.GetLease()
		return lease.GetState() == pb.LeaseState_LEASE_STATE_HELD, err
	})
	if !held {
		return nil, err
	}
	p.led = true
	return lease, err
}

// offerLease lets a core that follows lead, if it wants to. The next rule takes the lease back.
func (p *player) offerLease(ctx context.Context) error {
	_, err := p.handOver(ctx, min(p.Wait, offerTime))
	return err
}
