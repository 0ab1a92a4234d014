package server

import (
	"context"
	"math"
	"slices"
	"sync"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// What must hold here: each market's copy is the state's book at the copy's position. An update is the difference between
// two copies, so it is the same on every replica. It is encoded once for all watchers of the market.

// bookHistory is how many price levels the updates for watchers may have, in all markets together. Each update counts for
// updateCost more levels, because it keeps the levels of its checksum.
const (
	bookHistory = 1 << 19
	updateCost  = 2 * wire.ChecksumLevels
)

// bookUpdate is the change that one command made to one book, or the whole book.
type bookUpdate struct {
	index    uint64
	cost     int
	messages func() []wire.Raw // encodes the messages once
}

func (u bookUpdate) at() mark { return mark{index: u.index} }

// marketBook is one market's book, with its newest updates.
type marketBook struct {
	history[bookUpdate]

	// The history's mu guards the fields below.
	levels   *wire.Book
	position fsm.Position // of levels
	whole    *bookUpdate  // the newest snapshot, for watchers that begin at about the same time
}

// bookLog follows the books of all markets.
type bookLog struct {
	capacity int

	mu      sync.Mutex // guards the fields below; taken before a book's mu
	markets map[uint32]*marketBook
	begun   bool          // the books have been read
	began   fsm.Position  // the state that the books were first read from
	seen    fsm.Position  // the books have all changes up to here
	held    []*marketBook // the book of each kept update, oldest first
	cost    int           // of the kept updates
}

func newBookLog() *bookLog {
	return &bookLog{capacity: bookHistory, markets: map[uint32]*marketBook{}}
}

// run follows the machine until ctx ends. After an interruption it reads all books again.
func (l *bookLog) run(ctx context.Context, m Machine) error {
	return follow(ctx, m, func() { l.begin(m) }, func(ev fsm.Event) { l.see(m, ev) })
}

func (l *bookLog) see(m Machine, ev fsm.Event) {
	switch e := ev.(type) {
	case fsm.BooksChanged:
		l.change(e)
	case fsm.HeadsMoved: // the last event of its command
		l.mu.Lock()
		l.seen = e.Position
		l.mu.Unlock()
	case fsm.RolledBack:
		l.rolledBack(m)
	case fsm.Restored:
		l.begin(m)
	}
}

// begin reads all books again. Watchers learn that they may have missed updates.
func (l *bookLog) begin(m Machine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = m.Read(func(r *fsm.Reader) error {
		l.began = r.Position()
		return state.AscendMarkets(r.Records(), func(id uint32, _ state.Market) bool {
			l.open(id)
			return true
		})
	})
	l.begun, l.seen, l.held, l.cost = true, l.began, nil, 0
	for id, b := range l.markets {
		levels, position := readBook(m, id)
		b.mu.Lock()
		b.levels, b.position, b.whole = levels, position, nil
		b.begin(position.Index)
		b.mu.Unlock()
	}
}

// rolledBack reads all books again after a rollback, and sends them to their watchers.
func (l *bookLog) rolledBack(m Machine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, b := range l.markets {
		levels, position := readBook(m, id)
		b.mu.Lock()
		b.levels, b.position, b.whole = levels, position, nil
		l.keep(b, wholeBook(pb.BookUpdate_BOOK_UPDATE_ROLLED_BACK, levels, position))
		b.mu.Unlock()
	}
	l.trim()
}

// readBook reads the book of one market. The machine waits only for one book at a time.
func readBook(m Machine, market uint32) (*wire.Book, fsm.Position) {
	var sides [2][]state.Level
	var at fsm.Position
	_ = m.Read(func(r *fsm.Reader) (err error) {
		at = r.Position()
		for side := range sides {
			if sides[side], err = r.Depth(market, command.Side(side), math.MaxInt); err != nil {
				return err // the replica is poisoned, and its process is about to end
			}
		}
		return nil
	})
	b := wire.NewBook()
	for side, levels := range sides {
		for _, v := range levels {
			b.Set(command.Side(side), v)
		}
	}
	return b, at
}

// open returns the book of a market. For a new market it makes an empty one. The caller holds mu.
func (l *bookLog) open(market uint32) *marketBook {
	b := l.markets[market]
	if b == nil {
		b = &marketBook{history: newHistory[bookUpdate](l.capacity), levels: wire.NewBook(), position: l.began}
		b.floor = behind(l.began.Index)
		l.markets[market] = b
	}
	return b
}

// change brings the books up to date with one command.
func (l *bookLog) change(e fsm.BooksChanged) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for levels := e.Levels; len(levels) > 0; {
		n := 1
		for n < len(levels) && levels[n].Market == levels[0].Market {
			n++
		}
		b := l.open(levels[0].Market)
		b.mu.Lock()
		l.apply(b, e.Position, levels[:n])
		b.mu.Unlock()
		levels = levels[n:]
	}
	l.seen = e.Position
	l.trim()
}

// apply applies one command's changes, in the form of fsm.BooksChanged, to a book. The caller holds both locks.
func (l *bookLog) apply(b *marketBook, at fsm.Position, levels []state.BookLevel) {
	if at.Index <= b.position.Index {
		return // the book was read with these changes
	}
	b.position = at
	var changed [2][]state.Level
	for _, v := range levels {
		if b.levels.Set(v.Side, v.Level) {
			changed[v.Side] = append(changed[v.Side], v.Level)
		}
	}
	n := len(changed[command.Bid]) + len(changed[command.Ask])
	if n == 0 {
		return
	}
	best := [2][]state.Level{b.levels.Best(command.Bid, wire.ChecksumLevels), b.levels.Best(command.Ask, wire.ChecksumLevels)}
	l.keep(b, bookUpdate{index: at.Index, cost: n + updateCost, messages: sync.OnceValue(func() []wire.Raw {
		return encodeBook(pb.BookUpdate_BOOK_UPDATE_CHANGE, at, changed, wire.BookChecksum(best[command.Bid], best[command.Ask]))
	})})
}

// keep adds an update and wakes the watchers. The caller holds both locks.
func (l *bookLog) keep(b *marketBook, u bookUpdate) {
	b.entries = append(b.entries, u)
	b.awake()
	l.held = append(l.held, b)
	l.cost += u.cost
}

// trim removes the oldest updates of all markets if they have too many levels together. The caller holds mu.
func (l *bookLog) trim() {
	if l.cost <= l.capacity+l.capacity/4 {
		return
	}
	drop, n := map[*marketBook]int{}, 0
	for ; l.cost > l.capacity && n < len(l.held); n++ {
		b := l.held[n]
		l.cost -= b.entries[drop[b]].cost
		drop[b]++
	}
	l.held = slices.Delete(l.held, 0, n)
	for b, count := range drop {
		b.mu.Lock()
		b.drop(count)
		b.mu.Unlock()
	}
}

// snapshotAge is the number of updates after which a snapshot is too old for a new watcher.
const snapshotAge = 64

// start returns the place where a watcher begins: after its mark if the later updates are kept, or else with the whole
// book.
func (l *bookLog) start(b *marketBook, after *uint64, lineage [16]byte) (next uint64, from mark, first *bookUpdate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	if after != nil && !behind(*after).before(b.floor) {
		return b.after(behind(*after)), behind(*after), nil
	}
	if b.whole == nil || behind(b.whole.index).before(b.floor) || b.base+uint64(len(b.entries))-b.after(behind(b.whole.index)) > snapshotAge {
		at := l.seen
		if at.Index < b.position.Index {
			at = b.position
		}
		at.Lineage = lineage // the books may have been read before the lineage was set
		u := wholeBook(pb.BookUpdate_BOOK_UPDATE_SNAPSHOT, b.levels, at)
		b.whole = &u
	}
	from = behind(b.whole.index)
	return b.after(from), from, b.whole
}

// of returns the book of a market, which must exist.
func (l *bookLog) of(m Machine, market uint32) (*marketBook, error) {
	exists := false
	if err := m.Read(func(r *fsm.Reader) error {
		_, exists = r.Market(market)
		return nil
	}); err != nil {
		return nil, err
	}
	if !exists {
		return nil, fail(wire.ReasonNotFound, "there is no market %d", market)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.begun {
		return nil, fail(wire.ReasonStale, "this replica has just started and has not read its books; ask again, or another replica")
	}
	return l.open(market), nil
}

// WatchBook sends this replica's copy of a book, and its updates.
func (q *sequencer) WatchBook(req *pb.WatchBookRequest, stream grpc.ServerStreamingServer[pb.WatchBookResponse]) error {
	after, err := q.indexMark(req.GetAfter() != nil, req.GetAfter().GetLineage(), req.GetAfter().GetIndex())
	if err != nil {
		return err
	}
	if after == nil && q.contact.isCutOff() {
		return errCutOff // the present state is at other replicas
	}
	b, err := q.books.of(q.cfg.Machine, req.GetMarket())
	if err != nil {
		return err
	}
	next, from, first := q.books.start(b, after, q.cfg.Machine.Position().Lineage)
	if err = stream.SendHeader(nil); err != nil { // tells the caller that the watch has begun
		return err
	}
	send := func(u *bookUpdate) (err error) {
		for _, m := range u.messages() {
			if err = stream.SendMsg(&m); err != nil {
				return err
			}
		}
		return nil
	}
	if first != nil {
		if err = send(first); err != nil {
			return err
		}
	}
	return b.watch(stream.Context(), q.contact.cutOff(), next, from, send)
}
