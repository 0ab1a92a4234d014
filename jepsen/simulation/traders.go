package simulation

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// importBook creates the assets, markets and accounts.
func (s *simulation) importBook(ctx context.Context) error {
	c := &client{sim: s}
	if err := c.open(ctx); err != nil {
		return err
	}
	for chunk := range slices.Chunk(s.setup, 25) {
		if _, err := c.send(ctx, c.number(chunk)); err != nil {
			return err
		}
	}
	return nil
}

// trade is one client's life, which lasts as long as the faults. Where the cluster takes keys, every second
// group has them.
func (s *simulation) trade(ctx, faulty context.Context, longestPause time.Duration) error {
	for faulty.Err() == nil {
		c := &client{sim: s}
		err := c.open(ctx)
		for group := 0; err == nil && harness.Sleep(faulty, s.random.upTo(longestPause)); group++ {
			name := c.number
			if s.minVersion >= fsm.KeyedEntries && group%2 == 1 {
				name = c.withKeys
			}
			_, err = c.send(ctx, name(s.nextTransitions()))
		}
		if !errors.Is(err, rpcclient.ErrSessionLost) {
			return err
		}
	}
	return nil
}

// tradeInSessions leaves failover and retries to the Go client's sessions. Only a recovery may end one.
func (s *simulation) tradeInSessions(ctx, faulty context.Context) error {
	for faulty.Err() == nil {
		session, err := s.api.OpenSession(ctx, "trader")
		opened := s.lineage.Load()
		for err == nil && harness.Sleep(faulty, s.random.upTo(400*time.Millisecond)) {
			sub := submission{transition: s.nextTransitions()[0]}
			var receipt *pb.Receipt
			if receipt, err = session.Submit(ctx, sub.transition); err == nil {
				s.acked.add(record{sub, receipt, s.lineage.Load()})
			} else {
				s.acked.abandon(sub)
			}
		}
		ended := errors.Is(err, rpcclient.ErrSessionLost) || errors.Is(err, rpcclient.ErrStaleState)
		if opened == s.lineage.Load() || !ended {
			return err
		}
	}
	return nil
}

// nextTransitions returns the next few transitions of the flow.
func (s *simulation) nextTransitions() []command.Transition {
	ts := make([]command.Transition, 1+s.random.below(4))
	s.flowMu.Lock()
	defer s.flowMu.Unlock()
	for i := range ts {
		s.flow.Next(&ts[i])
		s.withdrawal(&ts[i])
	}
	return ts
}

// read makes linearizable reads at any replica until ctx ends. Each must see all that was acknowledged before it began.
func (s *simulation) read(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(400*time.Millisecond)) {
		p := pick(s.random, s.replicas...).current()
		if acked := p.lineage.acked.Load(); p.probeRead() == nil && p.machine.AppliedIndex() < acked {
			s.checks.fail("a linearizable read at %s lacks entry %d, which was acknowledged before",
				p.replica.id, acked)
		}
	}
}
