package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// errMoved says that the replica no longer has a version that the captured history lists. The next step starts from a
// new capture.
var errMoved = errors.New("the version was released or rolled back")

// pin is a version of the state that is scanned page by page. It releases the version after MaxPin even if its reader
// is blocked in a send, because the tree cannot free anything that a pinned version uses.
type pin struct {
	timer *time.Timer
	next  []byte // key of the first record that was not scanned

	mu   sync.Mutex
	view *tree.View // nil once it is released
}

func newPin(view *tree.View) *pin {
	p := &pin{view: view}
	p.timer = time.AfterFunc(MaxPin, p.release)
	return p
}

// pinVersion pins the version of batch n, which has this root in the captured history.
func (r *reader) pinVersion(ctx context.Context, n uint64, root [32]byte) (p *pin, err error) {
	err = r.Pace.Bulk(ctx, func() error {
		view, failed := r.Machine.View(n)
		switch {
		case errors.Is(failed, fsm.ErrVersionReleased), errors.Is(failed, fsm.ErrUnknownBatch):
			return errMoved
		case failed != nil:
			return failed
		case view.Root() != root:
			view.Close()
			return errMoved
		}
		p = newPin(view)
		return nil
	})
	return p, err
}

// scan calls fn for the next records in key order, at most pageItems, and reports whether more follow.
func (p *pin) scan(fn func(key, value []byte) error) (more bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.view == nil {
		text := fmt.Sprintf("the state was not read within %v", MaxPin)
		return false, &Error{Reason: wire.ReasonTooSlow, Message: text}
	}
	left := pageItems
	failed := p.view.Ascend(nil, p.next, func(key, value []byte) bool {
		if more = left == 0; more {
			p.next = slices.Clone(key)
			return false
		}
		left--
		err = fn(key, value)
		return err == nil
	})
	return more, errors.Join(err, failed)
}

func (p *pin) close() {
	p.timer.Stop()
	p.release()
}

func (p *pin) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.view != nil {
		p.view.Close()
		p.view = nil
	}
}
