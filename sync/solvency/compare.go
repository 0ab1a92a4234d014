package solvency

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// compare reads L1 and then the state, which therefore has every batch that L1 has verified.
func (m *Monitor) compare(ctx context.Context) (*Report, error) {
	l1, err := m.followL1(ctx)
	if err != nil {
		return nil, err
	}
	b, err := m.readNewest(l1)
	if err != nil {
		return nil, err
	}
	if m.queue.before == nil {
		if err = m.queue.count(ctx, m.contract, m.config.Rollup, l1, b.withdrawals); err != nil {
			m.l1 = nil // the endpoint may have pruned the block's state
			return nil, err
		}
	}
	consumed, all := m.queue.deposited(b.inbox.Next), m.queue.deposited(m.queue.end().Length)
	imported := b.imported(consumed)
	verified := m.importedAtVerified(l1, imported)
	found := m.registries(ctx, l1, b, imported)
	report := &Report{
		ChainID: m.config.Client.ChainID(), Contract: m.config.Contract,
		Block: l1.seen.Block.Number, Verified: l1.seen.Number, Batch: b.batch, Time: time.Now(),
	}
	for _, id := range slices.Sorted(maps.Keys(found)) {
		a := Asset{ID: id, Token: b.assets[id].Token, Supply: b.assets[id].Supply, Imported: narrow(imported.of(id))}
		claimed := new(big.Int)
		if x := found[id].reserve; x != nil {
			a.Listed, a.Token, a.Held, a.Payable, a.Released = true, x.Address, x.Held, x.Payable(), x.Released
			claimed = minus(all.of(id), unclaimedDeposits(x))
		}
		unclaimed, queued := minus(b.withdrawn.of(id), claimed), minus(all.of(id), consumed.of(id))
		owed := minus(plus(wide(a.Supply), plus(unclaimed, queued)), wide(a.Released))
		a.Unclaimed, a.Queued, a.Owed = narrow(unclaimed), narrow(queued), narrow(owed)
		if verified != nil {
			a.OwedVerified = new(narrow(minus(owed, minus(imported.of(id), verified.of(id)))))
		}
		judge(&a, found[id])
		report.Assets = append(report.Assets, a)
	}
	return report, nil
}

// followL1 returns the reading of the block to compare at, and brings the copy of the queue to it.
func (m *Monitor) followL1(ctx context.Context) (*reading, error) {
	var block layer1.Block
	var err error
	if m.config.At != nil {
		block, err = m.config.Client.Block(ctx, m.config.At())
	} else {
		block, err = m.config.Client.Head(ctx, cursor.BlockRef{})
	}
	if err != nil {
		return nil, err
	}
	if m.config.Followed != nil && block.Number+maxBehind < m.config.Followed() {
		return nil, fmt.Errorf("the L1 endpoint is behind: it is at block %d of %d", block.Number, m.config.Followed())
	}
	if m.l1 != nil && m.l1.seen.Block.Hash == block.Hash {
		_, err = verifiedInbox(m.config.Rollup, m.l1.seen)
		return m.l1, err
	}
	m.l1 = nil
	l1, err := m.readL1(ctx, block)
	if err == nil {
		err = m.queue.advance(ctx, m.contract, l1)
	}
	if err != nil {
		return nil, err
	}
	m.l1 = l1
	return l1, nil
}

// readNewest reads the state to compare. After a freeze, batches above the verified one are void.
func (m *Monitor) readNewest(l1 *reading) (b *books, err error) {
	r := m.config.Rollup
	if l1.frozen {
		b, err = readBooks(r, l1.seen.Number, m.books)
	}
	if !l1.frozen || errors.Is(err, fsm.ErrVersionReleased) {
		b, err = readBooks(r, r.Position().Batch, m.books)
	}
	if err != nil {
		return nil, err
	}
	m.books = b
	return b, m.queue.check(b.inbox)
}

// imported returns for each asset the balances that no deposit of it brought in. Trades, deposits and withdrawals do
// not change them. Imports do, and so does a deposit that is credited to another asset than L1's. Zeros are left out.
func (b *books) imported(consumed sums) sums {
	all := maps.Clone(b.withdrawn)
	for id, a := range b.assets {
		all.add(id, a.Supply)
	}
	for id, sum := range consumed {
		all[id] = minus(all.of(id), sum)
	}
	maps.DeleteFunc(all, func(_ uint32, sum *big.Int) bool { return sum.Sign() == 0 })
	return all
}

// importedAtVerified returns the imported balances of the verified batch, or nil if its state is not kept. They are all
// that makes its debts differ from those of the newest batch. An old state is expensive to unfold, so it is read only
// if something was imported since the last one that was read.
func (m *Monitor) importedAtVerified(l1 *reading, newest sums) sums {
	n, known := l1.seen.Number, &m.verified
	same := maps.EqualFunc(known.imported, newest, func(a, b *big.Int) bool { return a.Cmp(b) == 0 })
	switch {
	case n == m.books.batch:
		known.books, known.imported = m.books, newest
	case known.books != nil && (known.books.batch == n || known.books.batch < n && same):
	default:
		b, err := readBooks(m.config.Rollup, n, known.books)
		if err != nil || b.inbox.Next != m.queue.start.Length {
			return nil
		}
		known.books, known.imported = b, b.imported(m.queue.before)
	}
	return known.imported
}

// registries pairs the rollup's assets with the contract's listings, by id.
func (m *Monitor) registries(ctx context.Context, l1 *reading, b *books, imported sums) map[uint32]registries {
	found, first := map[uint32]registries{}, map[[20]byte]uint32{}
	for i := range l1.reserves {
		x := &l1.reserves[i]
		_, sealed := b.assets[x.Asset]
		unregistered := !sealed && x.Open && m.config.Unregistered != nil && m.config.Unregistered(ctx, x.Asset)
		found[x.Asset], first[x.Address] = registries{reserve: x, unregistered: unregistered}, x.Asset
	}
	for id := range b.withdrawn { // a forged batch may have returned a deposit under an id that nobody has
		_, listed := found[id]
		if _, registered := b.assets[id]; !listed && !registered {
			found[id] = registries{diverted: true}
		}
	}
	surplus := func(x layer1.Reserve) bool { return imported.of(x.Asset).Cmp(wide(x.Funded)) < 0 }
	anySurplus := slices.ContainsFunc(l1.reserves, surplus)
	for _, id := range slices.Sorted(maps.Keys(b.assets)) {
		own, r := b.assets[id], found[id]
		if r.own, r.unnamed = &own, m.config.LacksSymbols; m.config.Symbol != nil {
			r.symbol = m.config.Symbol(id)
		}
		if other, ok := first[own.Token]; !ok {
			first[own.Token] = id
		} else if other != id {
			r.twin = other
		}
		// A deposit can be credited only to an asset with its token, but returned under any id.
		twin := found[r.twin].reserve
		r.diverted = twin != nil && surplus(*twin) || anySurplus && b.withdrawn.of(id).Sign() > 0
		found[id] = r
	}
	return found
}
