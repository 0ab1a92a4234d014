package server

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
)

// All watchers of a replica share one pacer. A few watchers never wait. Many watchers wait for their turns, and each then gets
// all its messages in one write. So more watchers delay each other, and not the orders.

// watchShare is the part of the CPU time that watchers get.
const watchShare = 1. / 8

// Estimates of the CPU time. `go run ./jepsen/bench beside` shows their effect.
const (
	wakeCost     = 3 * time.Microsecond  // of looking for news
	writeCost    = 20 * time.Microsecond // of a write to a connection
	messageCost  = 2 * time.Microsecond
	byteCost     = time.Nanosecond
	textByteCost = 50 * time.Nanosecond // over HTTP, where each message is transcoded, and written by itself

	// longestTurn is the cost after which a watcher waits for another turn.
	longestTurn = 300 * time.Microsecond
)

// watcher paces one stream. Only the stream's handler uses it. A nil watcher is not paced.
type watcher struct {
	pacer *share.Pacer
	who   string
	http  bool
	used  time.Duration // by messages in this turn
}

type watcherKey struct{}

func watcherOf(ctx context.Context) *watcher {
	w, _ := ctx.Value(watcherKey{}).(*watcher)
	return w
}

// turn waits until the watcher may look for news.
func (w *watcher) turn(ctx context.Context) error { return w.work(ctx, 0) }

// work waits until the watcher may do short work of an estimated cost.
func (w *watcher) work(ctx context.Context, cost time.Duration) error {
	if w == nil {
		return nil
	}
	w.used = 0
	return w.pacer.Turn(ctx, w.who, wakeCost+cost)
}

// send waits until the watcher may send a message of so many bytes.
func (w *watcher) send(ctx context.Context, bytes int) error {
	if w == nil {
		return nil
	}
	if w.used >= longestTurn {
		if err := w.turn(ctx); err != nil {
			return err
		}
	}
	cost := messageCost + time.Duration(bytes)*byteCost
	switch {
	case w.http:
		cost += writeCost + time.Duration(bytes)*textByteCost
	case w.used == 0:
		cost += writeCost
	}
	w.used += cost
	w.pacer.Spend(cost)
	return nil
}
