package admission

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// This file keeps two replicas apart until they have compared their records. The package comment says why.

const (
	// compareTimeout bounds the wait for a comparison. It spans several of the peer's own status exchanges.
	compareTimeout = 2 * peers.ExchangeTimeout
	// maxComparisons limits the calls to one peer that Compare has in flight.
	maxComparisons = 8
)

var errUncompared = errors.New("cluster: the two replicas have not confirmed each other's state")

// comparison is the latest status exchange in which neither this replica nor a peer was found to have lost a promise.
type comparison struct {
	calls chan struct{} // has an element for each call in flight

	mu   sync.Mutex    // guards the fields below; nothing blocks under it
	at   time.Time     // zero if there was none in this run
	next chan struct{} // closed by the next one
}

func (g *Gate) comparisonWith(id string) *comparison {
	g.comparing.Lock()
	defer g.comparing.Unlock()
	if g.compared[id] == nil {
		g.compared[id] = &comparison{calls: make(chan struct{}, maxComparisons), next: make(chan struct{})}
	}
	return g.compared[id]
}

// pending returns nil if there was a comparison since a time, and otherwise a channel that the next one closes.
func (c *comparison) pending(since time.Time) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.at.IsZero() || c.at.Before(since) {
		return c.next
	}
	return nil
}

// Compare returns nil if this replica takes part, and has compared records with a peer since the time at which the two
// connected. With the zero time, any comparison of this run counts. If there was none, it calls the peer and waits.
func (g *Gate) Compare(id string, connected time.Time) error {
	if g.Excluded() {
		return errUncompared
	}
	if id == g.cfg.Self || g.cfg.NoPeerService {
		return nil
	}
	c := g.comparisonWith(id)
	next := c.pending(connected)
	if next == nil {
		return nil
	}
	ctx, giveUp := context.WithTimeout(g.cfg.Tasks.Context(), compareTimeout)
	defer giveUp()
	select {
	case c.calls <- struct{}{}:
		g.cfg.Tasks.Go(func() {
			g.cfg.Peers.Reach(g.cfg.Tasks.Context(), id, func(call context.Context, client *peers.Conn) error {
				_, err := g.exchange(call, id, client)
				return err
			})
			<-c.calls
			// A peer that has connected is running. If it has moved, or is behind a firewall, its own call will do.
			if connected.IsZero() {
				giveUp()
			}
		})
	default:
	}
	select {
	case <-next:
	case <-ctx.Done():
	}
	if c.pending(connected) != nil || g.Excluded() {
		return errUncompared
	}
	return nil
}

// VerifyAnswer takes a peer's answer to a status exchange that carried this replica's record of it. The peer has
// checked that record before it answered, so its status says whether it has lost a promise.
func (g *Gate) VerifyAnswer(resp *peerv1.ExchangeResponse) {
	g.verify(resp.GetStatus().GetNode(), resp.GetRemembered())
	g.noteComparison(resp.GetStatus())
}

// VerifyCall takes a status exchange that a peer began. The peer has not seen this replica's record of it yet, and may
// never get the answer. So this replica checks the peer's runs itself.
func (g *Gate) VerifyCall(req *peerv1.ExchangeRequest) {
	s := req.GetStatus()
	g.verify(s.GetNode(), req.GetRemembered())
	switch {
	case req.GetCallee() == "" && req.GetRemembered() == nil:
		return // it only wants this replica's status, as before a transfer, and has left its record out
	case lostRun(s.GetBiography(), g.Remembered(s.GetNode())) != "":
		return // a copy, or a call that a later one has overtaken; so earlier comparisons stay valid
	}
	g.noteComparison(s)
}

// noteComparison counts an exchange with the sender of a status as a comparison, unless one of the two is in doubt.
// An unproven sender may be a clone, whose record is not the member's.
func (g *Gate) noteComparison(s *peerv1.NodeStatus) {
	if s.GetWaiting() || s.GetUnproven() || g.uninvited.Load() || g.stopped() {
		return
	}
	c := g.comparisonWith(s.GetNode())
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.next)
	c.at, c.next = time.Now(), make(chan struct{})
}
