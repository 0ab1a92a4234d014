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

// trade is one client's life, which lasts as long as the faults. Every second group has keys.
func (s *simulation) trade(ctx, faulty context.Context, longestPause time.Duration) error {
	for faulty.Err() == nil {
		c := &client{sim: s}
		err := c.open(ctx)
		for group := 0; err == nil && harness.Sleep(faulty, s.random.upTo(longestPause)); group++ {
			name := c.number
			if group%2 == 1 {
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

// tradeInSessions leaves failover and retries to the Go client's sessions. Only a recovery may end one. Now and then
// the program restarts, and takes its session over.
func (s *simulation) tradeInSessions(ctx, faulty context.Context) error {
	var placed []submission
	for faulty.Err() == nil {
		opened := s.lineage.Load()
		session, err := s.api.OpenSession(ctx, "trader")
		for err == nil && harness.Sleep(faulty, s.random.upTo(400*time.Millisecond)) {
			switch lot := s.random.below(100); {
			case lot < 2:
				session, err = s.api.TakeOverSession(ctx, session.State())
			case lot < 10:
				err = s.submitInStream(ctx, session)
			case lot < 25 && len(placed) > 0: // the program has forgotten that it placed the order
				sub := placed[0]
				sub.request, placed = s.ledger.SentAgain(sub.request), placed[1:]
				err = s.submitOne(ctx, session, sub)
			default:
				sub := s.newSubmissions(s.nextTransitions()[:1])[0]
				err = s.submitOne(ctx, session, sub)
				if s.refusesUsedIDs() && sub.transition.Kind == command.Place && s.current().Stands(sub.request) {
					placed = append(placed, sub)
				}
			}
		}
		if err == nil {
			err = session.Close(ctx)
		}
		ended := errors.Is(err, rpcclient.ErrSessionLost) || errors.Is(err, rpcclient.ErrStaleState)
		if opened == s.lineage.Load() || !ended {
			return err
		}
	}
	return nil
}

// refusesUsedIDs reports whether the Go client's sessions refuse an order's client id after its first use.
func (d deployment) refusesUsedIDs() bool { return !d.leased }

func (s *simulation) submitOne(ctx context.Context, session *rpcclient.Session, sub submission) error {
	receipt, err := session.Submit(ctx, sub.transition)
	if err == nil {
		s.answered(sub, receipt)
	} else if !errors.Is(err, rpcclient.ErrUnknownOutcome) {
		s.ledger.Refused(sub.request, err)
	}
	return err
}

// submitInStream has a few groups in flight at once.
func (s *simulation) submitInStream(ctx context.Context, session *rpcclient.Session) (err error) {
	const groups = 3
	sent := make(chan []submission, groups)
	stream := session.Stream(ctx, rpcclient.StreamConfig{}, func(r rpcclient.Result) {
		for i, sub := range <-sent {
			s.answered(sub, r.Receipts[i])
		}
	})
	for i := 0; i < groups && err == nil; i++ {
		ts := s.nextTransitions()
		sent <- s.newSubmissions(ts)
		err = stream.Send(ctx, ts)
	}
	return errors.Join(err, stream.Close(ctx))
}

// nextTransitions returns the next few transitions of the flow.
func (s *simulation) nextTransitions() []command.Transition {
	ts := make([]command.Transition, 1+s.random.below(4))
	s.flowMu.Lock()
	defer s.flowMu.Unlock()
	for i := range ts {
		s.flow.Next(&ts[i])
		s.withdrawal(&ts[i])
		if t := &ts[i]; t.Kind == command.Amend && t.Price != 0 && s.takesKeptSizes() && s.random.chance(50) {
			t.Size, t.STP = 0, t.STP|command.KeepSize
		} else if t.Kind == command.Amend && s.boundsAmends() && t.ClientID%2 == 1 {
			t.Status &^= command.AddSize
		}
	}
	if s.random.chance(6) {
		ts[0] = s.marketUpdate()
	}
	return ts
}

// takesKeptSizes reports whether a trader may move an order without restating its size. Checked mode does not allow it.
func (d deployment) takesKeptSizes() bool { return !d.leased || d.checked == 0 }

// boundsAmends reports whether the replicas reject every amend that adds size without saying so.
func (d deployment) boundsAmends() bool {
	return d.minVersion >= fsm.BoundedAmends && (!d.leased || d.checked == 0)
}

// marketUpdate gives the first market other fees, and sometimes closes it until the next update.
func (s *simulation) marketUpdate() command.Transition {
	return command.Transition{
		Kind: command.UpdateMarket, Market: s.traders.markets[0].Market, Explicit: true,
		MakerFee: uint16(s.random.below(20)), TakerFee: uint16(s.random.below(50)),
		Status: pick(s.random, command.Open, command.Open, command.Open, command.Halted, command.CancelOnly),
	}
}
