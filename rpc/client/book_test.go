package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A watch begins with the whole book, and goes on with each change.
func ExampleClient_WatchBook() {
	ctx := context.Background()
	endpoints, stop := serve() // a replica in this process; yours are those of a cluster
	defer stop()
	c, err := client.New(client.Config{Endpoints: endpoints})
	check(err)
	defer func() { check(c.Close()) }()
	session, err := c.OpenSession(ctx, "sequencer")
	check(err)
	for _, t := range append(setup(), bid(90, 5, 1), ask(110, 2, 2), ask(120, 3, 3)) {
		_, err = session.Submit(ctx, t)
		check(err)
	}

	enough := errors.New("seen enough")
	err = c.WatchBook(ctx, 1, func(b *client.Book) error {
		if asks := b.Asks(10); len(asks) < 2 {
			return nil
		}
		fmt.Println("best bid", b.Bids(1)[0].Price, "best ask", b.Asks(1)[0].Price)
		return enough
	})
	fmt.Println(err)
	// Output:
	// best bid 90 best ask 110
	// seen enough
}

// A copy by order shows each order's place in the queue.
func ExampleClient_WatchBookByOrder() {
	ctx := context.Background()
	endpoints, stop := serve() // a replica in this process; yours are those of a cluster
	defer stop()
	c, err := client.New(client.Config{Endpoints: endpoints})
	check(err)
	defer func() { check(c.Close()) }()
	session, err := c.OpenSession(ctx, "sequencer")
	check(err)
	for _, t := range append(setup(), bid(90, 5, 1), bid(91, 2, 2), bid(90, 3, 3), ask(95, 1, 4)) {
		_, err = session.Submit(ctx, t)
		check(err)
	}

	fmt.Println(c.WatchBookByOrder(ctx, 1, func(b *client.Book) error {
		for o := range b.Orders(command.Bid) {
			fmt.Println("order", o.ID, "bids", o.Price, "for", o.Size)
		}
		return errors.New("seen enough")
	}))
	// Output:
	// order 10 bids 91 for 2
	// order 9 bids 90 for 5
	// order 11 bids 90 for 3
	// seen enough
}

// If its replica dies, a watch continues at another one after its last update, without a second snapshot.
func TestWatchBookGoesOnAtAnotherReplica(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	ctx := within(t, time.Minute)
	session, err := g.client(nil).OpenSession(ctx, "test")
	if err != nil {
		t.Fatal(err)
	}
	submit := func(ts ...command.Transition) {
		for _, x := range ts {
			if r, serr := session.Submit(ctx, x); serr != nil || !client.Accepted(r) {
				t.Errorf("%v: %v, %v", x, r, serr)
			}
		}
	}
	submit(append(setup(), bid(90, 5, 1))...)
	g.catchUp() // a follower without the market would refuse the watch
	first := g.follower()
	want := []state.Level{{Price: 91, Size: 4, Orders: 1}, {Price: 90, Size: 5, Orders: 1}}
	watcher := g.client(nil, append([]string{first.rpc}, g.endpoints()...)...)
	snapshots := 0
	err = watcher.WatchBook(ctx, 1, func(b *client.Book) error {
		if b.Update != pb.BookUpdate_BOOK_UPDATE_CHANGE {
			snapshots++
		}
		switch bids := b.Bids(10); {
		case slices.Equal(bids, want):
			return errEnough
		case len(bids) == 1 && first != nil:
			g.kill(first)
			first = nil
			submit(bid(91, 4, 2))
		}
		return nil
	})
	if !errors.Is(err, errEnough) || snapshots != 1 {
		t.Errorf("%v after %d snapshots", err, snapshots)
	}
}
