package contract_test

import (
	"crypto/ecdsa"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Every role makes its calls in a random order, before and after a freeze, around batches that the real state-transition
// function makes. Payments are tried for all that was ever committed or queued, reverted or not, and again when they are paid.
// No address ever has more than it is owed. In the end, without the help of any role, each has exactly that, and the contract
// is empty. The test predicts no single call: it judges by the tokens' balances.
func TestNobodyIsPaidTwiceAndEverybodyInFull(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			x := newExchange(t, seed, seen)
			x.play(90)
			x.abandon()
			x.play(30)
			for range 2 {
				for _, p := range x.payments {
					x.call(p.kind, x.w.stranger, p.data)
				}
			}
			x.compare(true)
		})
	}
	for _, what := range []string{"claim", "exit", "refund", "revert", "take over", "unpause", "locked funds", "fees", "unverified batches", "verify a range"} {
		if seen[what] == 0 {
			t.Errorf("no run had %s: %v", what, seen)
		}
	}
}

// exchange is the contract with a rollup behind it. Accounts 1 to 4 belong to two users, so an address has several.
type exchange struct {
	w        *world
	rand     *rand.Rand
	users    []*ecdsa.PrivateKey
	queue    []cursor.Deposit
	batches  []executed // by number; the first stands for the genesis
	payments []payment
	seen     map[string]int
}

// executed is a committed batch with the whole history up to it.
type executed struct {
	header      *batch.Header
	history     []command.Transition
	withdrawals []batch.Withdrawal
}

type payment struct {
	kind string
	data []byte
}

var traded = []uint32{assetToken, assetSilent} // tokens, because gas would blur balances of ether

func newExchange(t *testing.T, seed uint64, seen map[string]int) *exchange {
	t.Helper()
	w := newWorld(t, 2, 0, func(c *creation) { c.root = [32]byte{} })
	w.listTokens()
	x := &exchange{w: w, rand: rand.New(rand.NewPCG(seed, 0)), users: []*ecdsa.PrivateKey{w.owner, w.guardian}, seen: seen}
	token := func(asset uint32) command.Address { return command.Address(w.tokens[asset].address) }
	x.batches = []executed{{history: listedMarket(token(assetToken), token(assetSilent), assetToken, assetSilent)}}
	return x
}

func (x *exchange) holder(account uint64) *ecdsa.PrivateKey { return x.users[account%2] }

func (x *exchange) pick() (account uint64, asset uint32) {
	return 1 + x.rand.Uint64N(4), traded[x.rand.IntN(2)]
}

// call sends a transaction if the contract takes it.
func (x *exchange) call(what string, key *ecdsa.PrivateKey, data []byte) bool {
	if x.w.try(key, data) != nil {
		return false
	}
	x.w.transact(key, &x.w.address, data, sent{})
	x.seen[what]++
	return true
}

func (x *exchange) play(n int) {
	w := x.w
	steps := []func(){
		x.deposit, x.deposit, x.deposit, x.request, x.commit, x.commit, x.commit, x.verify, x.verify, x.pay, x.pay, x.pay,
		x.revert, x.administer, func() { x.freeze(x.rand.Uint64N(uint64(len(x.queue)) + 1)) }, func() { w.later(2 * day) },
	}
	for range n {
		steps[x.rand.IntN(len(steps))]()
	}
}

func (x *exchange) deposit() {
	account, asset := x.pick()
	d := cursor.Deposit{
		Index: uint64(len(x.queue)), Asset: asset, Token: command.Address(x.w.tokens[asset].address),
		Address: command.Address(addr(x.holder(account))), Amount: 1 + x.rand.Uint64N(5000), Account: account,
	}
	if x.call("deposit", x.w.stranger, x.w.binding.PackDepositToken(common.Address(d.Token), common.Address(d.Address), wei(asset, d.Amount))) {
		x.queue = append(x.queue, d)
		x.payments = append(x.payments, payment{"refund", calls.RefundOrder(d, d.Address).Data})
	}
}

func (x *exchange) request() {
	account, asset := x.pick()
	sender := x.users[x.rand.IntN(2)] // the holder or not
	if x.call("request", sender, calls.RequestExitOrder(account, asset).Data) {
		x.queue = append(x.queue, cursor.Deposit{Index: uint64(len(x.queue)), Asset: asset, Account: account, Address: command.Address(addr(sender))})
	}
}

// transitions draws a batch that consumes a part of the queue, trades and withdraws. Some will be rejected.
func (x *exchange) transitions(next uint64) (ts []command.Transition) {
	for _, d := range x.queue[next:][:min(x.rand.IntN(5), len(x.queue[next:]))] {
		t := command.Transition{Kind: command.Deposit, Inbox: d.Index, Account: d.Account, Asset: d.Asset, Amount: d.Amount, Address: d.Address}
		if d.Amount == 0 {
			t.Kind, ts = command.InboxExit, append(ts, command.Transition{Kind: command.CancelAll, Account: d.Account})
		}
		ts = append(ts, t)
	}
	for range 4 {
		account, _ := x.pick()
		ts = append(ts, command.Transition{
			Kind: command.Place, Market: 1, Account: account, Side: command.Side(x.rand.IntN(2)), Price: 9 + x.rand.Uint64N(3), Size: 1 + x.rand.Uint64N(50),
		})
	}
	account, asset := x.pick()
	return append(ts, command.Transition{
		Kind: command.Withdraw, Account: account, Asset: asset, Amount: 1 + x.rand.Uint64N(500), Address: command.Address(addr(x.holder(account))),
	})
}

func (x *exchange) commit() {
	w, parent := x.w, x.batches[len(x.batches)-1]
	l := newLedger(w.t, parent.history...)
	b := executed{history: slices.Clone(parent.history), withdrawals: slices.Clone(parent.withdrawals)}
	for _, t := range x.transitions(l.store.Inbox().Next) {
		var r state.Receipt
		if normalized := state.Version2.Apply(l.store, &t, &r, nil); r.Code == state.Accepted {
			b.history = append(b.history, t)
			if len(normalized) > 0 && normalized[0].Withdraws() {
				b.withdrawals = append(b.withdrawals, batch.Withdrawal{Index: r.Order, Asset: t.Asset, Address: t.Address, Amount: normalized[0].Amount})
			}
		}
	}
	at, own := tip{}, b.withdrawals[len(parent.withdrawals):]
	if parent.header != nil {
		at = after(*parent.header)
	}
	h := at.next(1, func(h *batch.Header) {
		h.PostRoot, h.InboxTo, h.InboxHash = l.tree.Root(), l.store.Inbox().Next, l.store.Inbox().Hash
		if h.WithdrawalsRoot = batch.WithdrawalsRoot(own); w.inspect(0).State.Lineage != ([16]byte{}) {
			h.Lineage = w.inspect(0).State.Lineage
		}
	})
	if b.header = &h; !x.call("commit", w.submitter, w.packCommit(h)) {
		return
	}
	x.batches = append(x.batches, b)
	for i := range own {
		x.payments = append(x.payments, payment{"claim", w.packClaim(h, own, i)})
	}
	for account := range uint64(5) {
		for _, asset := range traded {
			if e, err := exitUnder(l, account, asset); err == nil {
				x.payments = append(x.payments, payment{"exit", calls.ExitOrder(e, e.Holder).Data})
			}
		}
	}
}

func (x *exchange) verified() uint64 { return x.w.inspect(0).State.LastVerified }

func (x *exchange) verify() {
	switch waiting := x.batches[x.verified()+1:]; {
	case len(waiting) > 1 && x.rand.IntN(2) == 0:
		x.call("verify a range", x.w.prover, x.w.packVerifyRange(*waiting[1].header, nil))
	case len(waiting) > 0:
		x.call("verify", x.w.prover, x.w.packVerify(*waiting[0].header))
	}
}

func (x *exchange) revert() {
	keep := x.rand.IntN(len(x.batches))
	var parent []byte
	if keep > 0 {
		parent = x.batches[keep].header.Append(nil)
	}
	if x.call("revert", x.w.guardian, calls.RevertOrder(uint64(keep)+1, parent).Data) {
		x.batches = x.batches[:keep+1]
	}
}

func (x *exchange) administer() {
	w, s := x.w, x.w.inspect(0).State
	switch n := x.rand.IntN(5); {
	case s.PausedSince != 0 && n > 0:
		x.call("unpause", w.owner, w.binding.PackUnpause())
	case n <= 1:
		x.call("pause", w.guardian, w.binding.PackPause())
	case n == 2:
		x.call("take over", w.guardian, w.binding.PackTakeOver([16]byte{byte(x.rand.Uint32())}, s.LastCommitted, s.LastHash))
	case n == 3:
		w.submitter, w.prover = w.prover, w.submitter
		w.do(w.owner, w.binding.PackSetRoles(addr(w.submitter), addr(w.prover), addr(w.guardian)))
	default:
		w.do(w.owner, w.binding.PackOpenDeposits(assetToken, x.rand.IntN(2) == 0))
	}
}

func (x *exchange) freeze(index uint64) bool {
	return x.call("freeze", x.w.stranger, calls.FreezeOrder(index).Data)
}

func (x *exchange) pay() {
	if len(x.payments) == 0 {
		return
	}
	for range 5 {
		if p := x.payments[x.rand.IntN(len(x.payments))]; x.call(p.kind, x.w.stranger, p.data) {
			x.compare(false)
		}
	}
}

// abandon has a user freeze the contract, while owner and guardian do their worst.
func (x *exchange) abandon() {
	w := x.w
	if w.terms().Frozen {
		return
	}
	x.request()
	w.later(exitDeadline + day)
	x.call("pause", w.guardian, w.binding.PackPause())
	if !x.freeze(uint64(len(x.queue)) - 1) {
		w.t.Fatal("a late request does not freeze the contract")
	}
}

// compare checks each address's tokens against what it is owed by the last verified batch: at most that, or exactly.
func (x *exchange) compare(exactly bool) {
	w, last := x.w, x.batches[x.verified()]
	l, frozen := newLedger(w.t, last.history...), w.terms().Frozen
	for _, asset := range traded {
		owed := map[common.Address]uint64{treasury: 0, addr(x.users[0]): 0, addr(x.users[1]): 0}
		for _, paid := range last.withdrawals {
			if paid.Asset == asset {
				owed[common.Address(paid.Address)] += paid.Amount
			}
		}
		for _, d := range x.queue[l.store.Inbox().Next:] {
			if frozen && d.Asset == asset {
				owed[common.Address(d.Address)] += d.Amount
			}
		}
		for account := uint64(0); frozen && account <= 4; account++ {
			b, to := l.store.Balance(account, asset), addr(x.holder(account))
			if x.seen["locked funds"] += int(b.Locked); account == 0 {
				to, x.seen["fees"] = treasury, x.seen["fees"]+int(b.Available)
			}
			owed[to] += b.Available + b.Locked
		}
		if exactly {
			owed[w.address] = 0
			x.seen["unverified batches"] += len(x.batches) - 1 - int(x.verified())
		}
		for to, n := range owed {
			if got := w.balance(asset, to); got.Cmp(wei(asset, n)) > 0 || exactly && got.Cmp(wei(asset, n)) != 0 {
				w.t.Fatalf("%x has %d of asset %d, and is owed %d", to, got, asset, wei(asset, n))
			}
		}
	}
}
