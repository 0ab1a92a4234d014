package simulation

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// The contract holds the funds of the import and the deposits, less the withdrawals that it paid. It pays a
// withdrawal once, against a verified batch's root.

// transfer is a user's transaction on L1: a deposit, or a claim if claim is set.
type transfer struct {
	deposit cursor.Deposit // asset, token, address and amount alone
	claim   *claim
}

type claim struct {
	number     uint64 // of the batch
	withdrawal batch.Withdrawal
	proof      batch.WithdrawalProof
}

// bank is the part of the contract's state that is money.
type bank struct {
	queue []cursor.Deposit
	held  map[uint32]uint64           // by asset
	paid  map[uint64]batch.Withdrawal // by index
	short error                       // a valid claim that cannot be paid
}

func newBank(funds map[uint32]uint64) bank {
	return bank{held: maps.Clone(funds), paid: map[uint64]batch.Withdrawal{}}
}

// rollingHash computes the queue's rolling hash, independently of the tested code.
func rollingHash(before cursor.Hash, d cursor.Deposit) cursor.Hash {
	b := binary.BigEndian.AppendUint64(before[:], d.Index)
	b = append(append(b, d.Token[:]...), d.Address[:]...)
	return sha256.Sum256(binary.BigEndian.AppendUint64(b, d.Amount))
}

// queued says whether the queue had this hash after to deposits.
func (b *bank) queued(to uint64, hash cursor.Hash) bool {
	if to == 0 {
		return hash == cursor.Hash{}
	}
	return to <= uint64(len(b.queue)) && b.queue[to-1].Hash == hash
}

// move executes a transfer; an invalid claim does nothing.
func (c *contract) move(t transfer, at cursor.BlockRef) {
	b := &c.bank
	if t.claim == nil {
		d := t.deposit
		var before cursor.Hash
		if n := len(b.queue); n > 0 {
			before = b.queue[n-1].Hash
		}
		d.Index, d.Block = uint64(len(b.queue)), at
		d.Hash = rollingHash(before, d)
		b.queue = append(b.queue, d)
		b.held[d.Asset] += d.Amount
		return
	}
	w := t.claim.withdrawal
	root := c.committed[t.claim.number].header.WithdrawalsRoot
	if _, paid := b.paid[w.Index]; paid || t.claim.number > c.verified || batch.VerifyWithdrawal(root, &w, &t.claim.proof) != nil {
		return
	}
	if b.held[w.Asset] < w.Amount {
		b.short = fmt.Errorf("invariant 7: L1 holds %d of asset %d and owes %d to withdrawal %d", b.held[w.Asset], w.Asset, w.Amount, w.Index)
		return
	}
	b.held[w.Asset] -= w.Amount
	b.paid[w.Index] = w
}

// transact puts a transfer into the pool.
func (l *l1) transact(t transfer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.moves = append(l.moves, t)
}

// requeue puts the transfers that a reorganization took out of a block back into the pool, in another order, and drops
// some for good. Where deposits are credited before they are final, they come back with other amounts. So the batches
// that the cluster rolls back never fit the contract again, and no operator has to reconcile.
func (l *l1) requeue(moves []transfer) {
	for _, t := range moves {
		if l.random.chance(30) {
			continue
		}
		if l.earlyCredit {
			t.deposit.Amount++
		}
		at := l.random.below(len(l.moves) + 1)
		l.moves = slices.Insert(l.moves, at, t)
	}
}

// includeTransfers has a block take transfers from the pool.
func (l *l1) includeTransfers(c *contract, b *block) {
	var left []transfer
	for _, t := range l.moves {
		if l.random.chance(20) {
			left = append(left, t)
			continue
		}
		c.move(t, b.ref)
		b.moves = append(b.moves, t)
	}
	l.moves = left
}

// queue returns the deposits that no reorganization can take back. It returns nil with earlyCredit, where deposits are
// credited before that.
func (l *l1) queue() []cursor.Deposit {
	if l.earlyCredit {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	all := append([]cursor.Deposit{}, l.now.bank.queue...)
	for len(all) > 0 && all[len(all)-1].Block.Number+finalityDepth >= uint64(len(l.blocks)) {
		all = all[:len(all)-1]
	}
	return all
}

// depositing says whether a deposit waits for a block.
func (l *l1) depositing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.moves, func(t transfer) bool { return t.claim == nil })
}

// traders has the assets and the accounts.
type traders struct {
	assets   map[uint32]command.Address // their tokens
	accounts []command.Address
	funds    map[uint32]uint64 // imported, by asset
}

func newTraders(setup []command.Transition) traders {
	t := traders{assets: map[uint32]command.Address{}, funds: map[uint32]uint64{}}
	for i := range setup {
		switch s := &setup[i]; s.Kind { //nolint:exhaustive // the rest is not about them
		case command.RegisterAsset:
			t.assets[s.Asset] = s.Address
		case command.ImportAccount:
			t.accounts = append(t.accounts, s.Address)
		case command.ImportBalance:
			t.funds[s.Asset] += s.Amount
		}
	}
	return t
}

// makeDeposits makes deposits until ctx ends: to existing accounts, and to addresses that get an account by the deposit.
func (s *simulation) makeDeposits(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(600*time.Millisecond)) {
		d := cursor.Deposit{Asset: uint32(1 + s.random.below(len(s.traders.assets))), Amount: uint64(s.random.below(1_000_000_000))}
		d.Token = s.traders.assets[d.Asset]
		if d.Address = s.traders.accounts[s.random.below(len(s.traders.accounts))]; s.random.chance(40) {
			d.Address = command.Address{0xd0, byte(s.random.below(8))}
		}
		s.chain.transact(transfer{deposit: d})
	}
}

// withdrawal turns some of the clients' transitions into withdrawals: from an account that trades, from one that a
// deposit created, or from the fees.
func (s *simulation) withdrawal(t *command.Transition) {
	if !s.random.chance(6) {
		return
	}
	account := uint64(s.random.below(1 + len(s.traders.accounts)))
	if some := s.checks.credited(); len(some) > 0 && s.random.chance(40) {
		account = some[s.random.below(len(some))]
	}
	*t = command.Transition{
		Kind: command.Withdraw, Account: account, Asset: uint32(1 + s.random.below(len(s.traders.assets))),
		Amount: uint64(1 + s.random.below(400_000_000)), Address: command.Address{0xde, byte(account)},
	}
}

// claimWithdrawals claims withdrawals until ctx ends, some of them twice, and repeats the claims that are not paid.
func (s *simulation) claimWithdrawals(ctx context.Context) {
	for harness.Sleep(ctx, 2*blockTime+s.random.upTo(blockTime)) {
		v, err := s.chain.read()
		if err != nil {
			continue
		}
		for _, c := range s.checks.owed(v.state) {
			for range 1 + s.random.below(2) {
				s.chain.transact(transfer{claim: c})
			}
		}
	}
}
