package simulation

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// One user on L1 makes the deposits of all traders, and claims their withdrawals.

// transfer is a deposit that the user makes.
type transfer struct {
	token, account common.Address
	amount         int64
}

// deposit puts a deposit into the pool. mu is held.
func (l *l1) deposit(t transfer) {
	data := holdfast.PackDepositToken(t.token, t.account, big.NewInt(t.amount))
	l.deposits[l.chain.Impersonate(user, &l.address, data).Hash] = t
}

// queueing says whether a deposit or an exit request waits for a block.
func (l *l1) queueing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.chain.Pending(), func(tx *chain.Tx) bool {
		return l.deposits[tx.Hash] != transfer{} || tx.From != user && !isAnchor(tx)
	})
}

// claimOf returns the call data of a claim.
func claimOf(c rpcclient.Claim) []byte {
	proof := contract.WithdrawalProof{Position: c.Proof.Position, Count: c.Proof.Count}
	for _, sibling := range c.Proof.Siblings {
		proof.Siblings = append(proof.Siblings, sibling)
	}
	w := c.Withdrawal
	claimed := contract.Withdrawal{Index: w.Index, Asset: w.Asset, Account: common.Address(w.Address), Amount: w.Amount}
	return holdfast.PackClaim(c.Header.Append(nil), claimed, proof, claimed.Account)
}

// traders has the assets, the markets and the accounts.
type traders struct {
	assets   map[uint32]command.Address // their tokens
	markets  []command.Transition       // that created them
	accounts []command.Address          // from account 1 on
}

func newTraders(setup []command.Transition) traders {
	t := traders{assets: map[uint32]command.Address{}}
	for i := range setup {
		switch s := &setup[i]; s.Kind { //nolint:exhaustive // the rest is not about them
		case command.RegisterAsset:
			t.assets[s.Asset] = s.Address
		case command.CreateMarket:
			t.markets = append(t.markets, *s)
		case command.ImportAccount:
			t.accounts = append(t.accounts, s.Address)
		}
	}
	return t
}

// makeDeposits makes deposits until ctx ends: to existing accounts, and to addresses that get an account by the
// deposit.
func (s *simulation) makeDeposits(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(600*time.Millisecond)) {
		t := transfer{
			token:   common.Address(s.traders.assets[uint32(1+s.random.below(len(s.traders.assets)))]),
			account: common.Address(s.traders.accounts[s.random.below(len(s.traders.accounts))]),
			amount:  int64(1 + s.random.below(1_000_000_000)),
		}
		if s.random.chance(40) {
			t.account = common.Address{0xd0, byte(s.random.below(8))}
		}
		s.l1.with(func() { s.l1.deposit(t) })
	}
}

// withdrawal turns some of the clients' transitions into withdrawals: from an account that trades, from one that a
// deposit created, or from the fees.
func (s *simulation) withdrawal(t *command.Transition) {
	if !s.random.chance(6) {
		return
	}
	account := uint64(s.random.below(1 + len(s.traders.accounts)))
	if some := s.ledger.Credited(); len(some) > 0 && s.random.chance(40) {
		account = some[s.random.below(len(some))]
	}
	*t = command.Transition{
		Kind: command.Withdraw, Account: account, Asset: uint32(1 + s.random.below(len(s.traders.assets))),
		Amount: uint64(1 + s.random.below(400_000_000)), Address: command.Address{0xde, byte(account)},
	}
	if account == 0 {
		t.Status = command.FromFees
	}
}

// claimWithdrawals claims withdrawals with the cluster's proofs until ctx ends, some of them twice, and repeats the
// claims that are not paid. Every fourth withdrawal waits until the faults have ended, so its batch is old by then.
func (s *simulation) claimWithdrawals(ctx, faulty context.Context) {
	for harness.Sleep(ctx, 2*blockTime+s.random.upTo(blockTime)) {
		round, cancel := context.WithTimeout(ctx, reportLimit)
		for _, w := range s.unpaid() {
			if w.Index%4 == 0 && faulty.Err() == nil {
				continue
			}
			claim, err := s.api.ProveWithdrawal(round, w.Index, 0)
			if err != nil {
				s.log.Info("claim", "withdrawal", w.Index, "error", err)
				continue
			}
			for range 1 + s.random.below(2) {
				s.l1.with(func() { s.l1.chain.Impersonate(user, &s.l1.address, claimOf(claim)) })
			}
		}
		cancel()
	}
}

// unpaid returns the withdrawals that the contract has verified, and not paid.
func (s *simulation) unpaid() []batch.Withdrawal {
	at := s.l1.state()
	if at.Verified == 0 {
		return nil
	}
	_, all := s.ledger.History(at.Committed[at.Verified-1].Hash())
	return slices.DeleteFunc(all, func(w batch.Withdrawal) bool { return at.Paid[w.Index] == w })
}

func (s *simulation) allClaimed() error {
	if unpaid := s.unpaid(); len(unpaid) > 0 {
		return fmt.Errorf("%+v is not paid", unpaid[0])
	}
	return nil
}
