package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Some runs go on after they have settled. Trading and deposits resume, anchoring is halted, and an exit request misses
// its deadline. A user freezes the contract, and everybody takes their money with the command line. Each address must
// then have exactly what the last verified batch and the queue owe it, and the contract nothing.

// pastDeadline is longer than the deadline of any exit request.
const pastDeadline = 3 * runLimit

// lastDay ends the exchange by a freeze.
func (s *simulation) lastDay(ctx context.Context) error {
	s.trace.note("incident", "lastDay")
	s.permitHalts(cursor.HaltFrozen)
	s.day.meddled.Store(true)
	s.missDeadline(ctx)
	s.insist("exit freeze" + asGuardian) // any account may sign
	if !s.expectHalt(cursor.HaltFrozen) {
		return nil
	}
	s.trace.reach("halt", cursor.HaltFrozen.String())
	if _, err := s.command("cluster resume --scope all --reason tried"); err == nil {
		return errors.New("the operator resumes although the contract is frozen")
	}
	owed, source := s.owedAtFreeze(), ""
	if s.schedule.chance(50) { // the operator is gone, and users rebuild the state
		s.within(recoveryLimit, "claim", s.allClaimed)
		s.crashAll()
		source = " --endpoints= --dir " + s.place(nil)
	}
	addresses := slices.SortedFunc(maps.Keys(owed), func(a, b common.Address) int { return bytes.Compare(a[:], b[:]) })
	for _, a := range addresses {
		for _, line := range []string{"exit withdraw" + source, "exit refund"} {
			if _, err := s.command("%s --address %s"+asGuardian, line, a); err != nil && !errors.Is(err, notFound) {
				return err
			}
		}
	}
	owed[s.l1.address] = nil
	s.within(reportLimit, "payment", func() error { return s.l1.hasPaid(owed) }) // claims are made in the background
	return nil
}

// missDeadline leaves batches, deposits and an exit request that L1 will never verify.
func (s *simulation) missDeadline(ctx context.Context) {
	busy, stop := context.WithCancel(ctx)
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	clients.Go(func() { s.makeDeposits(busy) })
	clients.Go(func() { _ = s.trade(busy, busy, 400*time.Millisecond) }) // it ends with an order in flight
	time.Sleep(s.schedule.upTo(6 * time.Second))
	s.haltScope("anchoring")
	s.l1.with(func() { s.l1.chain.Impersonate(stranger, &s.l1.address, holdfast2.PackRequestExit(1, 1)) })
	time.Sleep(3 * blockTime)
	s.l1.with(func() { s.l1.chain.Ahead = pastDeadline })
	time.Sleep(blockTime)
}

// owedAtFreeze returns what each address must have received in the end, by asset.
func (s *simulation) owedAtFreeze() map[common.Address]map[uint32]uint64 {
	at := s.l1.state()
	last := at.Committed[at.Verified-1]
	owed := map[common.Address]map[uint32]uint64{}
	add := func(to command.Address, asset uint32, amount uint64) {
		if owed[common.Address(to)] == nil {
			owed[common.Address(to)] = map[uint32]uint64{}
		}
		owed[common.Address(to)][asset] += amount
	}
	transitions, withdrawals := s.ledger.History(last.Hash())
	holders := map[uint64]command.Address{0: command.Address(owner.Address())} // the treasury gets the fees
	for _, t := range transitions {
		if t.Kind == command.ImportAccount || t.Kind == command.Deposit {
			holders[t.Account] = t.Address
		}
	}
	for balance, total := range s.ledger.Books(last.Hash()).Owned {
		add(holders[balance.Account], balance.Asset, total)
	}
	for _, w := range withdrawals {
		add(w.Address, w.Asset, w.Amount)
	}
	for _, entry := range at.Queue[last.InboxTo:] {
		add(entry.Address, entry.Asset, entry.Amount) // 0 for an exit request
	}
	return owed
}

// hasPaid compares the token balances of some addresses with what they are owed.
func (l *l1) hasPaid(owed map[common.Address]map[uint32]uint64) error {
	for address, amounts := range owed {
		for asset, has := range l.held(address) {
			if has != amounts[asset] {
				return fmt.Errorf("invariant 7: after the freeze %s has %d of asset %d, and is owed %d",
					address, has, asset, amounts[asset])
			}
		}
	}
	return nil
}
