package simulation

import (
	"context"
	"math"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
)

// runEngine is a sequencer as users write one: the Go client's RunCore drives an engine of its own, and takes the lease
// whenever that is free. The program restarts now and then, until the faults end.
func (s *simulation) runEngine(faulty context.Context, name string) {
	raise(&s.vouched, math.MaxUint64) // RunCore attests unseen, so only the other sequencers check invariant 15
	for harness.Sleep(faulty, s.random.upTo(time.Second)) {
		life, stop := context.WithTimeout(faulty, s.random.upTo(40*time.Second))
		l := s.current()
		err := s.api.RunCore(life, engine.New(), rpcclient.CoreConfig{
			Name: name, Trade: s.tradeInTenure, LeaseDuration: leaseDuration, Checked: s.random.chance(s.checked),
			Diverged: func(batch uint64) { s.checks.fail("the stream leaves an engine different at batch %d", batch) },
		})
		if life.Err() == nil && s.current() == l {
			s.checks.fail("RunCore ends: %w", err)
		}
		stop()
	}
}

func (s *simulation) tradeInTenure(ctx context.Context, t *rpcclient.Tenure) error {
	s.count(engineLeads)
	for harness.Sleep(ctx, s.random.upTo(200*time.Millisecond)) {
		ts := s.nextTransitions()
		subs := s.newSubmissions(ts)
		err := t.Submit(ts, func(r rpcclient.Result) {
			for i, sub := range subs {
				if sub.leased = true; r.Outcome(i) != rpcclient.OutcomeUnknown {
					s.answered(sub, r.Receipts[i])
				}
			}
		})
		if err != nil {
			for _, sub := range subs {
				s.ledger.Refused(sub.request, err)
			}
			return err
		}
	}
	return nil
}
