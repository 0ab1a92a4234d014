package manager

// What must hold here: a valid proof is refused for its selector only after the contract's adapters were read again. On
// contract 2 the owner can add and retire them.

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// checkSelector returns a *queue.RefusedError if no adapter takes a valid proof. The replicas may have the keys of more
// circuits than the contract verifies. While the selectors are unknown, every proof passes.
func (p *Prover) checkSelector(ctx context.Context, version uint32, valid []byte) error {
	begins := func(selector [4]byte) bool { return bytes.HasPrefix(valid, selector[:]) }
	if known := p.knownSelectors(version); known == nil || slices.ContainsFunc(known, begins) {
		return nil
	}
	selectors, err := p.readSelectors(ctx, version)
	if err != nil || slices.ContainsFunc(selectors, begins) {
		return err
	}
	return &queue.RefusedError{Outcome: queue.Invalid, Err: fmt.Errorf(
		"it is of another version of %s than the contract verifies: it begins with %.4x, not one of %x",
		p.proofs.System, valid, selectors)}
}

// knownSelectors returns what readSelectors last found for a program version, or nil.
func (p *Prover) knownSelectors(version uint32) [][4]byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.selectors[version]
}

// forgetSelectors makes the next verification read the adapters again.
func (p *Prover) forgetSelectors() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.selectors)
}

// readSelectors reads the selectors of a program version's adapters that match the configuration.
// It fails if none does.
func (p *Prover) readSelectors(ctx context.Context, version uint32) (selectors [][4]byte, err error) {
	adapters, err := p.activeAdapters(ctx, version)
	if err != nil {
		return nil, err
	}
	for _, adapter := range adapters {
		mismatch := p.proofs.Check(adapter)
		if err = cmp.Or(err, mismatch); mismatch == nil {
			selectors = append(selectors, adapter.Selector)
		}
	}
	switch {
	case selectors == nil:
		return nil, err
	case p.proofs.Rehearsal:
		return nil, nil // the adapter of a rehearsal has no selector
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.selectors[version] = selectors
	return selectors, nil
}

// activeAdapters returns the first adapter of a program version, and the spares that are active. The first counts even
// before it is active: no other is active then, and its proofs only have to wait.
func (p *Prover) activeAdapters(ctx context.Context, version uint32) ([]layer1.Program, error) {
	all, _, err := p.l1.contract.Adapters(ctx, version)
	if err != nil || len(all) == 1 {
		return all, err
	}
	if len(all) == 0 {
		return []layer1.Program{{Version: version, Kind: layer1.AdapterNone}}, nil
	}
	head, err := p.l1.config.Client.Block(ctx, layer1.Latest)
	if err != nil {
		return nil, err
	}
	active := 1
	for active < len(all) && all[active].ActiveFrom <= uint64(head.TimeMs/1000) {
		active++
	}
	return all[:active], nil
}
