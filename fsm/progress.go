package fsm

import (
	"context"
	"fmt"
	"sync"
)

// progress lets goroutines wait for an applied index.
type progress struct {
	mu      sync.Mutex
	index   uint64
	err     error
	changed chan struct{} // closed when index or err changes; nil while nobody waits
}

func (p *progress) reach(index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.index = index
	p.wake()
}

func (p *progress) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = err
	p.wake()
}

func (p *progress) wake() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

func (p *progress) wait(ctx context.Context, index uint64) error {
	for {
		p.mu.Lock()
		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		reached, err, changed := p.index >= index, p.err, p.changed
		p.mu.Unlock()
		switch {
		case err != nil:
			return err
		case reached:
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for applied index %d: %w", index, context.Cause(ctx))
		case <-changed:
		}
	}
}
