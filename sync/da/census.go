package da

// Invariant of this file: a batch counts as held by one provider alone only if every other provider answered that it does not
// have it. A provider that did not answer may have it.

import (
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Census states which providers have a batch's payload.
type Census struct {
	// Holders returned the payload intact, in the reader's order.
	Holders []string
	// Failed are the other providers that were asked, with their errors.
	Failed []Attempt
}

// Alone says whether exactly one provider has the payload and every other one answered that it does not.
func (c Census) Alone() bool {
	return len(c.Holders) == 1 && errors.Is(&FetchError{Attempts: c.Failed}, ErrAbsent)
}

// Err is nil if a provider has the payload. Otherwise it is a *FetchError, which matches ErrAbsent only if every provider
// answered that it does not have it.
func (c Census) Err() error {
	if len(c.Holders) > 0 {
		return nil
	}
	return &FetchError{Attempts: c.Failed}
}

// Census asks every provider for header's payload, by one after the other of that provider's references until one works.
func (r *Reader) Census(ctx context.Context, header batch.Header, refs []cursor.Ref) Census {
	var c Census
	for _, p := range r.providers {
		var failed []Attempt
		held := false
		for _, ref := range refs {
			if ProviderID(ref.Provider) != p.ID() {
				continue
			}
			_, err := p.Fetch(ctx, ref, header)
			if held = err == nil; held {
				break
			}
			failed = append(failed, Attempt{Provider: p.Name(), Err: err})
		}
		if held {
			c.Holders = append(c.Holders, p.Name())
		} else {
			c.Failed = append(c.Failed, failed...)
		}
	}
	return c
}

// maxTally bounds how many batches a Tally remembers; the lowest numbers are forgotten first.
const maxTally = 1 << 16

// Tally counts the batches that only one provider still has. The zero value is ready. It may be used concurrently.
type Tally struct {
	mu     sync.Mutex // guards the fields below
	alone  map[uint64]struct{}
	lowest uint64 // batches below it were forgotten
}

// Note counts a batch's census. If a provider did not answer, the census changes nothing, unless two others have the batch.
func (t *Tally) Note(number uint64, c Census) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case len(c.Holders) > 1 || errors.Is(c.Err(), ErrAbsent):
		delete(t.alone, number)
	case c.Alone() && number >= t.lowest:
		if t.alone == nil {
			t.alone = map[uint64]struct{}{}
		}
		t.alone[number] = struct{}{}
		for len(t.alone) > maxTally {
			delete(t.alone, t.lowest)
			t.lowest++
		}
	}
}

// Keep forgets the batches outside first to last, for which no census will be taken again.
func (t *Tally) Keep(first, last uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.alone, func(n uint64, _ struct{}) bool { return n < first || n > last })
}

// Alone returns how many batches only one provider had at their last census.
func (t *Tally) Alone() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.alone)
}
