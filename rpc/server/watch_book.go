package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A replica copies a book only while it has watchers. The copy follows the machine's journal, and each update is encoded
// once for all watchers. A new copy gets the updates of the whole journal, so a watcher can resume at a replica where the
// market had no watcher before.

// bookHistory is how many levels and orders the updates for watchers may have, in all markets together. Each update
// counts for updateCost more.
const (
	bookHistory = 1 << 19
	updateCost  = 16
)

// bookGap is the least time between two rounds of updates. A write to a watcher costs many times more than an update in it,
// so a busy replica sends the updates of several commands together. After a quiet time an update goes out at once.
const bookGap = 20 * time.Millisecond

// bookLinger is how long a copy outlives its last watcher, so that a watcher that reconnects finds it.
const bookLinger = 10 * time.Second

// bookUpdate is the change that one command made to one book, or the whole book.
type bookUpdate struct {
	index    uint64
	cost     int
	messages func() []wire.Raw // encodes the messages once
}

func (u bookUpdate) at() mark { return mark{index: u.index} }

// marketBook is a watched book with its newest updates.
type marketBook struct {
	history[bookUpdate]

	// The bookLog's mu guards the fields below.
	bookCopy
	snapshots map[pb.BookUpdate]*bookUpdate // the newest of each kind, for watchers that begin at about the same time
	fresh     []bookUpdate                  // of the present round; watchers are woken once for all
	users     int
	left      time.Time // when the last user left
}

// bookLog follows the watched books.
type bookLog struct {
	capacity int
	opened   chan struct{} // tells run that there is a book

	mu    sync.Mutex // guards the fields below; taken before a book's mu and the machine's lock
	books map[bookKey]*marketBook
	held  []*marketBook // the book of each kept update, oldest first
	cost  int           // of the kept updates
}

func newBookLog() *bookLog {
	return &bookLog{capacity: bookHistory, opened: make(chan struct{}, 1), books: map[bookKey]*marketBook{}}
}

// run follows the machine until ctx ends. It sleeps while no book is watched.
func (l *bookLog) run(ctx context.Context, m Machine) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-l.opened:
		}
		for ctx.Err() == nil {
			gap := time.After(bookGap)
			index, watched := l.advance(m)
			if !watched || m.WaitApplied(ctx, index+1) != nil {
				break
			}
			select {
			case <-ctx.Done():
			case <-gap:
			}
		}
	}
}

// advance brings all books up to the machine's index, and reports whether there are any.
func (l *bookLog) advance(m Machine) (index uint64, watched bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	journal, at := journalOf(m)
	from := at.Index
	for _, b := range l.books {
		switch {
		case b.users == 0 && time.Since(b.left) >= bookLinger:
			l.forget(b)
		case b.position.Index < journal.Floor:
			l.replace(m, b)
		default:
			from = min(from, b.position.Index)
		}
	}
	following := map[uint32]*marketChanges{}
	for _, b := range l.books {
		if b.position.Index >= journal.Floor {
			if following[b.market] == nil {
				following[b.market] = &marketChanges{}
			}
			following[b.market].books = append(following[b.market].books, b)
		}
	}
	for _, c := range journal.After(from) {
		distribute(c, following)
	}
	for _, b := range l.books {
		if len(b.fresh) > 0 {
			l.keep(b, b.fresh...)
			b.fresh = nil
		}
		if journal.Floor <= b.position.Index && b.position.Index < at.Index {
			b.position = at
		}
	}
	l.trim()
	return at.Index, len(l.books) > 0
}

// marketChanges collects one command's changes for the books of one market.
type marketChanges struct {
	books  []*marketBook
	orders []fsm.OrderChange
}

// distribute applies a command to the books that do not have it yet.
func distribute(c fsm.BookChanges, markets map[uint32]*marketChanges) {
	var touched []*marketChanges
	for _, o := range c.Orders {
		if m := markets[o.Market]; m != nil {
			if m.orders = append(m.orders, o); len(m.orders) == 1 {
				touched = append(touched, m)
			}
		}
	}
	for _, m := range touched {
		for _, b := range m.books {
			if b.position.Index >= c.Index {
				continue
			}
			if u, changed := b.apply(c.Position, m.orders); changed {
				b.fresh = append(b.fresh, u)
			}
		}
		m.orders = m.orders[:0]
	}
}

// replace reads a book that the journal cannot bring up to date, as after a rollback or a restore, and sends it whole.
// The caller holds mu.
func (l *bookLog) replace(m Machine, b *marketBook) {
	fresh, _, err := readBook(m, b.bookKey)
	if err != nil {
		return // a later command is the cause, so advance runs again
	}
	kind := fresh.kindAfter(b.position.Index)
	b.bookCopy = fresh
	clear(b.snapshots)
	l.keep(b, b.asSnapshot(kind))
}

// forget frees a book and its updates. The caller holds mu.
func (l *bookLog) forget(b *marketBook) {
	delete(l.books, b.bookKey)
	l.held = slices.DeleteFunc(l.held, func(held *marketBook) bool { return held == b })
	for _, u := range b.entries {
		l.cost -= u.cost
	}
}

// keep adds updates and wakes the watchers. The caller holds mu.
func (l *bookLog) keep(b *marketBook, updates ...bookUpdate) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.entries = append(b.entries, updates...)
	b.wakeWatchers()
	for _, u := range updates {
		l.held = append(l.held, b)
		l.cost += u.cost
	}
}

// trim removes the oldest updates of all markets if they have too many rows together. The caller holds mu.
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
func (l *bookLog) start(b *marketBook, after *uint64) (next uint64, from mark, first *bookUpdate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	if after != nil && !endOf(*after).before(b.floor) {
		return b.after(endOf(*after)), endOf(*after), nil
	}
	kind := pb.BookUpdate_BOOK_UPDATE_SNAPSHOT
	if after != nil {
		kind = b.kindAfter(*after)
	}
	if s := b.snapshots[kind]; s == nil || endOf(s.index).before(b.floor) ||
		b.base+uint64(len(b.entries))-b.after(endOf(s.index)) > snapshotAge {
		b.snapshots[kind] = new(b.asSnapshot(kind))
	}
	from = endOf(b.snapshots[kind].index)
	return b.after(from), from, b.snapshots[kind]
}

// join returns a book for one more user, who must leave it; nil if the book has no copy.
func (l *bookLog) join(key bookKey) *marketBook {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.books[key]
	if b != nil {
		b.users++
	}
	return b
}

func (l *bookLog) leave(b *marketBook) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b.users--
	b.left = time.Now()
}

// add is join for a new copy, with its updates after the index floor. If the book has a copy by now, that one stays.
func (l *bookLog) add(c bookCopy, floor uint64, past []bookUpdate) *marketBook {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.books[c.bookKey]
	if b == nil {
		b = &marketBook{history: newHistory[bookUpdate](l.capacity), bookCopy: c}
		b.floor, b.snapshots = endOf(floor), map[pb.BookUpdate]*bookUpdate{}
		l.books[c.bookKey] = b
		l.keep(b, past...)
	}
	b.users++
	select {
	case l.opened <- struct{}{}:
	default:
	}
	return b
}

// joinBook joins a book. The first watcher makes the copy, in a slot (share_slots.go).
func (q *sequencerService) joinBook(ctx context.Context, key bookKey) (*marketBook, error) {
	m := q.cfg.Machine
	if err := m.Read(func(r *fsm.Reader) error { return needMarket(r.Records(), key.market) }); err != nil {
		return nil, err
	}
	if b := q.books.join(key); b != nil {
		return b, nil
	}
	if err := q.reader.sealed.Slots.Acquire(ctx, turnKey(ctx)); err != nil {
		return nil, err
	}
	defer q.reader.sealed.Slots.Release()
	if b := q.books.join(key); b != nil {
		return b, nil
	}
	c, journal, err := readBook(m, key) // at the usual priority, because the machine waits for its readers
	if err != nil {
		return nil, err
	}
	b := q.books.add(c, journal.Floor, c.pastUpdates(journal.After(journal.Floor)))
	q.books.advance(m) // run may have passed the copy's position
	return b, nil
}

// WatchBook sends this replica's copy of a book, and its updates.
func (q *sequencerService) WatchBook(req *pb.WatchBookRequest, stream grpc.ServerStreamingServer[pb.WatchBookResponse]) error {
	after, err := q.indexMark(req.GetAfter() != nil, req.GetAfter().GetLineage(), req.GetAfter().GetIndex())
	if err != nil {
		return err
	}
	if after == nil && q.contact.isCutOff() {
		return errCutOff // the present state is at other replicas
	}
	applied := q.cfg.Machine.Position().Index
	b, err := q.joinBook(stream.Context(), bookKey{req.GetMarket(), req.GetByOrder()})
	if after != nil && *after > applied && reasonOf(err) == wire.ReasonNotFound {
		return fail(wire.ReasonStale, "this replica lacks the market at index %d; the mark is of index %d", applied, *after)
	}
	if err != nil {
		return err
	}
	defer q.books.leave(b)
	next, from, first := q.books.start(b, after)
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
