package simulation

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
)

// Money is counted from the leaves, by the layout in deploy/manual/reference/formats.md and without the code of
// fsm/state, so that a defect there cannot hide itself here.

// Key prefixes and lengths of the layout.
const (
	keyAsset   = 0x01
	keyMarket  = 0x02
	keyBalance = 0x04
	keyOrder   = 0x05

	balanceKeyBytes = 1 + 8 + 4
	orderKeyBytes   = 1 + 4 + 1 + 8 + 8
)

// readBooks reads the whole state after a batch.
func readBooks(m *fsm.Machine, number uint64) (b ledger.Books, _ error) {
	v, err := m.View(number)
	if err != nil {
		return b, err
	}
	defer v.Close()
	b = ledger.Books{
		Owned: map[models.Holding]uint64{}, Locked: map[models.Holding]uint64{},
		Supply: map[uint32]uint64{}, Orders: map[uint32][]models.Order{},
	}
	var wrong error
	u32, u64 := binary.BigEndian.Uint32, binary.BigEndian.Uint64
	err = v.Ascend(nil, nil, func(key, value []byte) bool {
		switch {
		case key[0] == keyAsset:
			b.Supply[u32(key[1:])] = u64(value[21:])
		case key[0] == keyMarket:
			b.Orders[u32(key[1:])] = nil
		case key[0] == keyBalance && len(key) == balanceKeyBytes && len(value) == 16:
			if h := (models.Holding{Account: u64(key[1:]), Asset: u32(key[9:])}); u64(value)|u64(value[8:]) != 0 {
				b.Owned[h], b.Locked[h] = u64(value)+u64(value[8:]), u64(value[8:])
			}
		case key[0] == keyOrder && len(key) == orderKeyBytes && len(value) == 27:
			b.Orders[u32(key[1:])] = append(b.Orders[u32(key[1:])], readOrder(key, value))
		case key[0] == keyBalance, key[0] == keyOrder:
			wrong = fmt.Errorf("invariant 7: record %x = %x is malformed", key, value)
		}
		return wrong == nil
	})
	return b, errors.Join(err, wrong)
}

func readOrder(key, value []byte) models.Order {
	u64 := binary.BigEndian.Uint64
	o := models.Order{
		ID: u64(key[14:]), Side: command.Side(key[5]), Price: u64(key[6:]), Account: u64(value),
		Remaining: u64(value[8:]), PostOnly: value[16]&1 != 0, ClientID: u64(value[17:]),
		FeeCap: uint32(binary.BigEndian.Uint16(value[25:])),
	}
	if o.Side == command.Bid {
		o.Price = ^o.Price
	}
	return o
}

// checkSealed checks invariant 7: the state after a batch is the model's, and its balances sum to the supplies.
func (p *process) checkSealed(number uint64) error {
	sealed, err := p.machine.SealedHeader(number)
	if err != nil {
		return err
	}
	got, err := readBooks(p.machine, number)
	if err = cmp.Or(err, p.sim.recordBatch(sealed)); err != nil {
		return err
	}
	want, sums := p.sim.ledger.Books(sealed.Hash), map[uint32]uint64{}
	for h, amount := range want.Owned {
		sums[h.Asset] += amount
	}
	for asset, supply := range want.Supply {
		if sums[asset] != supply || got.Supply[asset] != supply {
			err = fmt.Errorf("of asset %d the record says %d, balances sum to %d, payloads brought %d",
				asset, got.Supply[asset], sums[asset], supply)
		}
	}
	for market := range want.Orders {
		err = cmp.Or(err, models.SameOrders(got.Orders[market], want.Orders[market]))
	}
	if !maps.Equal(got.Owned, want.Owned) || !maps.Equal(got.Locked, want.Locked) {
		err = fmt.Errorf("balances %v with %v locked; the model has %v with %v",
			got.Owned, got.Locked, want.Owned, want.Locked)
	}
	if err != nil {
		return fmt.Errorf("invariant 7: %s, batch %d: %w", p.replica.id, number, err)
	}
	return nil
}

// checkFunds compares each replica's state with the truth, and the truth with the contract's tokens. Nothing may be on
// its way between them.
func (s *simulation) checkFunds(truth batch.Header) (err error) {
	for _, r := range s.replicas {
		err = cmp.Or(err, r.current().checkSealed(truth.Number))
	}
	if held, owed := s.l1.held(s.l1.address), s.ledger.Books(truth.Hash()).Supply; !maps.Equal(held, owed) {
		return fmt.Errorf("invariant 7: L1 holds %v, and the balances sum to %v", held, owed)
	}
	return err
}
