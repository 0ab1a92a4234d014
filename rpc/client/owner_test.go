package client_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Invariant 8: of two programs that continue one saved session, the last one to resume it is its owner. The other gets
// ErrSessionLost, by Submit and by Stream, and neither gets the other's receipt.
func TestSessionHasOneOwner(t *testing.T) {
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	saved := openWith(t, c, setup()...).State()
	a, b := c.ResumeSession(saved), c.ResumeSession(saved)
	mustAccept(t, a, bid(100, 7, 0))
	if r, err := b.Submit(within(t, time.Minute), bid(100, 8, 0)); !errors.Is(err, client.ErrStaleState) ||
		errors.Is(err, client.ErrSessionLost) || r != nil {
		t.Fatalf("an order under a number that the other program used: %v, %v", r, err)
	}
	if r, err := b.Submit(within(t, time.Minute), bid(100, 7, 0)); err != nil || r.GetSequence() != saved.Next {
		t.Fatalf("a retry after a restart: %v, %v", r, err)
	}
	mustAccept(t, b, bid(100, 9, 0))
	if r, err := a.Submit(within(t, time.Minute), bid(100, 10, 0)); !errors.Is(err, client.ErrSessionLost) || r != nil {
		t.Errorf("the program that had the session before: %v, %v", r, err)
	}
	if err := a.Close(within(t, time.Minute)); err == nil {
		t.Error("the program that had the session before closed it")
	}
	stream := a.Stream(within(t, time.Minute), client.StreamConfig{}, func(client.Result) { t.Error("a receipt") })
	sent := stream.Send(within(t, time.Minute), []command.Transition{bid(100, 11, 0)})
	if err := errors.Join(sent, stream.Close(within(t, time.Minute))); !errors.Is(err, client.ErrSessionLost) {
		t.Errorf("its stream: %v", err)
	}
	mustAccept(t, b, bid(100, 12, 0))
}

// refusingClient makes a client whose sessions refuse used client ids.
func (g *group) refusingClient(refuse time.Duration) *client.Client {
	g.t.Helper()
	c, err := client.New(client.Config{Endpoints: g.endpoints(), RefuseUsedIDs: refuse})
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { _ = c.Close() })
	return c
}

// An order that is placed again after a timeout buys once, in the same session, after a restart and in a new session.
func TestUsedClientIDIsRefused(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	plain := openWith(t, g.client(nil), setup()...)
	c := g.refusingClient(time.Hour)
	session, err := c.OpenSession(within(t, time.Minute), "test")
	if err != nil {
		t.Fatal(err)
	}
	order := bid(100, 5, 77)
	first := mustAccept(t, session, order)
	mustAccept(t, plain, command.Transition{Kind: command.Cancel, Account: order.Account, Order: first.GetOrderId()})
	other, err := c.OpenSession(within(t, time.Minute), "test")
	if err != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]*client.Session{"the session": session, "another session": other, "a resumed session": c.ResumeSession(plain.State())} {
		r, failed := s.Submit(within(t, time.Minute), order)
		if failed != nil || r.GetCodeName() != "duplicate_client_id" || r.GetOrderId() != first.GetOrderId() {
			t.Errorf("%s: %v, %v", name, r, failed)
		}
	}
	again, err := g.client(nil).OpenSession(within(t, time.Minute), "test")
	if err != nil {
		t.Fatal(err)
	}
	mustAccept(t, again, order)
}

func TestUsedIDsAreRefusedForAtMostADay(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	if _, err := g.refusingClient(25*time.Hour).OpenSession(within(t, time.Minute), "test"); err == nil {
		t.Error("opened a session for more than a day")
	}
}
