package solvency_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

const (
	exitDeadline = time.Second
	timeout      = time.Minute // of a request, on a busy machine
)

func TestMoneyIsOwedAtEveryStep(t *testing.T) {
	w := newWorld(t, 1)
	w.expect(ether, "solvent: 0 (0) of 0", "")
	credit := w.deposit(ether, 1000)
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
	w.seal(credit)
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
	w.seal(withdrawal(ether, 300), withdrawal(ether, 50))
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
	w.verify()
	w.claim(0)
	w.expect(ether, "solvent: 700 (700) of 700", "")
	if a := w.monitor.Report().Assets[0]; a.Supply != 650 || a.Unclaimed != 50 || a.Queued != 0 {
		t.Errorf("%+v", a)
	}
}

// The importer is paid out of a depositor's money. The shortfall shows before L1 has verified it, and stays when the
// imported balance is gone from the state.
func TestImportIsAShortfallUntilItIsFunded(t *testing.T) {
	w := newWorld(t, 1)
	w.expect(ether, "solvent: 0 (0) of 0", "")
	w.seal(imported(ether, 700))
	w.expect(ether, "shortfall: 700 (0) of 0", "L1 has not verified the cause yet")
	w.seal(w.deposit(ether, 1000), withdrawal(ether, 700))
	w.verify()
	w.expect(ether, "shortfall: 1700 (1700) of 1000", "700 units were neither deposited nor funded")
	w.claim(0)
	w.expect(ether, "shortfall: 1000 (1000) of 300", "700 of 1000 owed units are missing")
	w.expect(coin, "solvent: 0 (0) of 0", "")

	mend := w.endpoint.With(quirk.Instead(func(quirk.Request) *quirk.Answer { return quirk.Error(-32000, "down") }))
	finding, detail := w.monitor.Recount(t.Context()).Verdict()
	if finding != solvency.Shortfall || !strings.Contains(detail, "down") {
		t.Errorf("while L1 is down: %s, %s", finding, detail)
	}
	mend()
	w.fund(ether, 700)
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
}

func TestRollbackEndsAShortfall(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(imported(coin, 9), withdrawal(coin, 9))
	w.expect(coin, "shortfall: 9 (0) of 0", "missing")
	w.rollBack()
	w.seal(w.deposit(coin, 4), withdrawal(coin, 1))
	w.seal(withdrawal(coin, 1))
	w.expect(coin, "solvent: 4 (4) of 4", "")
}

// The queue's hash covers the token and not the asset, so L1 verifies such a batch.
func TestDepositCreditedToASecondAssetWithTheToken(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(command.Transition{Kind: command.RegisterAsset, Asset: 3, Decimals: 6, Address: w.token})
	w.expect(3, "solvent: 0 (0) of 0", "asset 2 has the same token")
	credit := w.deposit(coin, 40)
	credit.Asset = 3
	w.seal(credit)
	w.verify()
	w.expect(3, "shortfall: 40 (40) of 0", "the contract does not list it")
	w.expect(coin, "solvent: 0 (0) of 40", "")
}

// The queue's hash omits the asset, so L1 verifies a batch that returns a deposit under another id. Nobody can claim that.
func TestDepositReturnedUnderAnUnlistedAsset(t *testing.T) {
	w := newWorld(t, 2)
	w.seal(command.Transition{Kind: command.RegisterAsset, Asset: 9, Decimals: 6, Address: w.deployToken()},
		command.NewReturn(w.deposit(coin, 40).Inbox, 9, w.token, w.owner.Address(), 40))
	w.expect(9, "shortfall: 40 (0) of 0", "held under another id")
}

// A surplus of one asset is no sign that the money of another was diverted, unless that one was withdrawn.
func TestSurplusBlamesNoOtherAsset(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(command.Transition{Kind: command.RegisterAsset, Asset: 3, Decimals: 6, Address: [20]byte{3}}, imported(3, 40))
	w.fund(ether, 1)
	w.expect(3, "unmatched: 40 (0) of 0", "does not list it")
}

// An asset that is never listed fails no check, and hides no shortfall of a listed one.
func TestUnlistedAssetIsAWarning(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(command.Transition{Kind: command.RegisterAsset, Asset: 3, Decimals: 6, Address: w.token},
		imported(3, 40), imported(ether, 7))
	if finding, detail := w.monitor.Poll(t.Context()).Verdict(); finding != solvency.Shortfall {
		t.Errorf("with unfunded ether: %s, %s", finding, detail)
	}
	w.fund(ether, 7)
	if finding, detail := w.monitor.Poll(t.Context()).Verdict(); finding != solvency.Unmatched {
		t.Errorf("with funded ether: %s, %s", finding, detail)
	}
}

func TestTokenLosesOrBlocksMoney(t *testing.T) {
	w := newWorld(t, 1)
	bank := w.bank.Address()
	w.seal(w.deposit(coin, 500), w.deposit(ether, 3))
	w.tell("setBalance(address,uint256)", bank[:], number(900))
	w.expect(coin, "solvent: 500 (500) of 500", "") // the contract pays no more than it has counted
	w.tell("setBalance(address,uint256)", bank[:], number(499))
	w.expect(coin, "shortfall: 500 (500) of 499", "1 units below the contract's count")

	const works, reverts, loops, silent = 0, 1, 2, 3
	w.tell("setReading(uint8)", number(reverts))
	if finding, _ := w.monitor.Poll(t.Context()).Verdict(); finding != solvency.Shortfall {
		t.Errorf("a shortfall ends when the token cannot be read: %s", finding)
	}
	w.tell("setReading(uint8)", number(works))
	w.tell("setBalance(address,uint256)", bank[:], number(500))
	w.expect(coin, "solvent: 500 (500) of 500", "")

	for reading, reason := range map[int64]string{reverts: "upgrading", loops: "out of gas", silent: "0 bytes"} {
		w.tell("setReading(uint8)", number(reading))
		w.expect(coin, "unknown: 500 (500) of 500", reason)
		w.expect(ether, "solvent: 3 (3) of 3", "")
	}
	w.tell("setReading(uint8)", number(works))
	w.tell("setBlacklisted(address,bool)", bank[:], number(1))
	w.expect(coin, "shortfall: 500 (500) of 0", "refuses the contract's transfers")
}

// ethrex puts its own troubles under the words with which Nethermind reports a revert.
func TestNodesFaultIsNoShortfall(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(w.deposit(coin, 500))
	for _, c := range []struct{ message, want, detail string }{
		{"Vm execution error: Invalid Transaction: Sender account 0x01 shouldn't be a contract", "solvent: 500 (500) of 500", ""},
		{"Vm execution error: DB error: disk failure", "unknown: 500 (500) of 500", "disk failure"},
		{"VM execution error", "shortfall: 500 (500) of 0", "refuses"},
	} {
		w.endpoint.With(answersTransfers(c.message))
		w.monitor = w.restart()
		w.expect(coin, c.want, c.detail)
	}
}

func TestRegistriesAreCompared(t *testing.T) {
	w := newWorld(t, 1)
	register := func(id uint32, token [20]byte, decimals uint8) command.Transition {
		return command.Transition{Kind: command.RegisterAsset, Asset: id, Decimals: decimals, Address: token}
	}
	third, fourth, fifth := w.deployToken(), w.deployToken(), w.deployToken()
	w.send(w.bank.ListTokenOrder(3, third, 0))
	w.expect(3, "unmatched: 0 (0) of 0", "has not registered")
	w.submit(register(3, third, 2))
	w.expect(3, "solvent: 0 (0) of 0", "") // registered, and not sealed yet
	w.seal(register(4, [20]byte{0xaa}, 6), register(5, fifth, 6), register(6, [20]byte{0xbb}, 6),
		imported(5, 50), imported(6, 60))
	w.send(w.bank.ListTokenOrder(4, fourth, 0))
	w.expect(3, "mismatch: 0 (0) of 0", "the token has 6 decimals")
	w.expect(4, "mismatch: 0 (0) of 0", "under this id")
	w.expect(5, "unmatched: 50 (0) of 0", "does not list it")
	w.expect(6, "unmatched: 60 (0) of 0", "does not list it")
	w.send(w.bank.OpenDepositsOrder(4, false))
	w.expect(4, "solvent: 0 (0) of 0", "")

	for want, asset := range map[string]state.Asset{
		"":                             {Token: fifth, Decimals: 2},
		"8: ":                          {Token: fifth, Decimals: 6},
		"there is no code":             {Token: [20]byte{0xcc}},
		"the token has only 6":         {Token: fifth, Decimals: 7},
		"lists this token as asset 1":  {Decimals: 9},
		"3: the token has 6 decimals":  {Token: third, Decimals: 2},
		"3: the contract lists token ": {Token: fifth, Decimals: 6},
	} {
		id := uint32(9)
		if digit, rest, ok := strings.Cut(want, ": "); ok {
			id, want = uint32(digit[0]-'0'), rest
		}
		problems, err := w.monitor.CheckAsset(t.Context(), id, asset)
		if err != nil || len(problems) != min(len(want), 1) || !strings.Contains(strings.Join(problems, ""), want) {
			t.Errorf("asset %d, %+v: %q, %v; want %q", id, asset, problems, err, want)
		}
	}
}

func TestReorganizationsRaiseNoAlarm(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(w.deposit(ether, 1000), withdrawal(ether, 300))
	w.verify()
	w.claim(0)
	w.deposit(ether, 5)
	w.expect(ether, "solvent: 705 (705) of 705", "")
	w.reorg(1) // the deposit, and another one takes its index
	w.deposit(coin, 8)
	w.expect(ether, "solvent: 700 (700) of 700", "")
	w.expect(coin, "solvent: 8 (8) of 8", "")
	w.reorg(6) // down to the commit
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
	if r := w.monitor.Report(); r.Verified != 0 || r.Assets[0].Unclaimed != 300 {
		t.Fatalf("the verification or the claim is still there: %+v", r)
	}

	w.seal(w.deposit(ether, 20))
	w.expect(ether, "solvent: 1020 (1020) of 1020", "")
	w.reorg(1) // a deposit that was credited before finality
	if finding, _ := w.monitor.Poll(t.Context()).Verdict(); finding != solvency.Solvent {
		t.Errorf("before the rollback: %s", finding)
	}
	w.expectUnknown("the state has consumed 2 entries")
	w.rollBack()
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
}

// A backend on another fork answers one request, under the same block number.
func TestOneWrongAnswerRaisesNoAlarm(t *testing.T) {
	w := newWorld(t, 1)
	w.deposit(ether, 1000)
	var lied atomic.Bool
	w.endpoint.With(quirk.Edited("eth_call", func(_ quirk.Request, result []byte) []byte {
		if balance := fmt.Appendf(nil, "%064x", int64(1000e9)); bytes.Contains(result, balance) && !lied.Swap(true) {
			return bytes.Replace(result, balance, fmt.Appendf(nil, "%064x", 0), 1)
		}
		return result
	}))
	if finding, detail := w.monitor.Poll(t.Context()).Verdict(); finding != solvency.Solvent || !lied.Load() {
		t.Errorf("%s, %s; lied: %t", finding, detail, lied.Load())
	}
}

func TestUnknownHasItsReason(t *testing.T) {
	w := newWorld(t, 1)
	if finding, _ := w.monitor.Report().Verdict(); finding != solvency.Unknown {
		t.Errorf("before the first poll: %s", finding)
	}
	credit := w.deposit(ether, 10)
	mend := w.endpoint.With(quirk.Edited("eth_getLogs", func(quirk.Request, []byte) []byte { return []byte("[]") }))
	w.expectUnknown("the logs lack deposits")
	mend()
	w.followed = w.chain.Head().Number + 9
	w.expectUnknown("the L1 endpoint is behind")
	w.followed--
	w.expect(ether, "solvent: 10 (10) of 10", "")
	w.seal(credit)
	w.verify()
	w.rollBack()
	w.expectUnknown("L1 has verified batch 2, and the local state is at batch 1")
	w.seal(imported(ether, 1))
	w.expectUnknown("L1 has verified another batch 2")
}

func TestReturnsExitsAndRefunds(t *testing.T) {
	w := newWorld(t, 2)
	me, stray := w.owner.Address(), w.deployToken()
	w.send(w.bank.ListTokenOrder(3, stray, 0))
	w.token, stray = stray, w.token
	w.tell("setBalance(address,uint256)", me[:], number(30))
	returned := command.NewReturn(w.deposit(3, 30).Inbox, 3, w.token, me, 30)
	w.token = stray
	w.send(w.bank.OpenDepositsOrder(3, false))
	w.seal(returned, w.deposit(ether, 1000), w.deposit(coin, 200), withdrawal(ether, 100))
	w.send(w.bank.RequestExitOrder(alice, coin))
	w.expect(coin, "solvent: 200 (200) of 200", "")
	w.seal(command.Transition{Kind: command.InboxExit, Inbox: 3, Account: alice, Asset: coin, Address: me})
	w.verify()
	w.expect(3, "solvent: 30 (30) of 30", "")
	w.claim(0)
	w.claim(2)
	w.expect(3, "solvent: 0 (0) of 0", "")
	w.expect(coin, "solvent: 0 (0) of 0", "")

	verified := w.batches[len(w.batches)-1]
	w.seal(w.deposit(ether, 7), withdrawal(ether, 500)) // void after the freeze
	w.send(w.bank.RequestExitOrder(alice, ether))
	_, err := w.chain.Mine(5) // each block is a second later
	w.check(err)
	w.send(w.bank.FreezeOrder(5))
	terms, err := w.bank.Terms(t.Context(), layer1.Latest)
	w.check(err)
	view, err := w.tree.View(verified.version)
	w.check(err)
	defer view.Close()
	exit, err := layer1.NewExit(terms, alice, ether, view.Prove)
	w.check(err)
	w.send(w.bank.ExitOrder(exit, me))
	w.expect(ether, "solvent: 107 (107) of 107", "")
	if a := w.monitor.Report().Assets[0]; a.Supply != 900 || a.Unclaimed != 100 || a.Queued != 7 || a.Released != 900 {
		t.Errorf("%+v", a)
	}
	w.send(w.bank.RefundOrder(cursor.Deposit{Index: 4, Address: me, Amount: 7}, me))
	w.claim(1)
	w.expect(ether, "solvent: 0 (0) of 0", "")
}

// The endpoint has only the newest states, and serves logs five blocks at a time, of the newest blocks alone.
func TestCostDoesNotGrowWithTheHistory(t *testing.T) {
	w := newWorld(t, 1)
	var requests atomic.Int64
	var prunedBelow atomic.Uint64
	w.endpoint.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		requests.Add(1)
		block, err := strconv.ParseUint(q.Param(1), 0, 64)
		switch {
		case q.Method == "eth_getLogs" && quirk.LogBlocks(q) > 5:
			return quirk.Error(-32614, "eth_getLogs is limited to a 5 range")
		case q.Method == "eth_call" && err == nil && block < prunedBelow.Load():
			return quirk.Error(-32000, "missing trie node")
		}
		return nil
	}))
	poll := func() (cost int64) {
		w.seal(withdrawal(coin, 1))
		w.verify()
		prunedBelow.Store(w.chain.Head().Number)
		before, views := requests.Load(), w.views
		if r := w.monitor.Poll(t.Context()); r.Err != nil || r.Block != w.chain.Head().Number {
			t.Fatalf("%+v", r)
		}
		return requests.Load() - before + int64(w.views-views)
	}
	w.seal(w.deposit(coin, 1_000_000))
	poll()
	early := poll()
	const many = 2*layer1.ClaimsPerCall + 5
	w.seal(slices.Repeat([]command.Transition{withdrawal(coin, 2)}, many)...)
	w.verify()
	for _, index := range []uint64{2, layer1.ClaimsPerCall - 1, layer1.ClaimsPerCall, many + 1} {
		w.claim(index)
	}
	poll()
	if late := poll(); late != early {
		t.Errorf("a poll took %d requests and views, and takes %d after %d withdrawals", early, late, many)
	}
	logs := w.endpoint.Asked("eth_getLogs")
	w.expect(coin, "solvent: 999992 (999992) of 999992", "")
	if more := w.endpoint.Asked("eth_getLogs") - logs; more != 0 {
		t.Errorf("a restart asks for logs %d times", more)
	}
}

// Whatever users and the operator do, and whenever the monitor looks, it finds what was imported less what was funded.
func TestRandomHistories(t *testing.T) {
	w := newWorld(t, 1)
	random := rand.New(rand.NewPCG(1, 2))
	const uncovered = 1000
	w.seal(imported(coin, uncovered))
	w.verify()
	var credits []command.Transition
	var amounts []uint64 // of the withdrawals, by index; 0 once claimed
	owed, funded, balance, claimable := uint64(uncovered), uint64(0), uint64(uncovered), 0
	for range 80 {
		units := 1 + random.Uint64N(50)
		switch random.IntN(7) {
		case 0, 1:
			credits, owed = append(credits, w.deposit(coin, units)), owed+units
		case 2:
			if len(credits) > 0 {
				w.seal(credits[0])
				balance, credits = balance+credits[0].Amount, credits[1:]
			}
		case 3:
			w.seal(withdrawal(coin, min(units, balance)))
			amounts, balance = append(amounts, min(units, balance)), balance-min(units, balance)
		case 4:
			if w.verified() < w.Position().Batch {
				w.verify()
				claimable = len(amounts)
			}
		case 5:
			if i := random.IntN(claimable + 1); i < claimable && amounts[i] > 0 && amounts[i] <= owed+funded-uncovered {
				w.claim(uint64(i))
				owed, amounts[i] = owed-amounts[i], 0
			}
		default:
			w.fund(coin, units)
			funded += units
		}
		if random.IntN(3) == 0 {
			r := w.monitor.Poll(t.Context())
			if r.Err != nil || r.Assets[1].Owed != owed || r.Assets[1].Missing() != uncovered-funded {
				t.Fatalf("%+v; want %d owed, %d missing", r, owed, uncovered-funded)
			}
		}
	}
	if r := w.restart().Recount(t.Context()); r.Err != nil || r.Assets[1].Owed != owed {
		t.Errorf("%+v; want %d owed", r, owed)
	}
}

func TestChangesOfRolesAndPrograms(t *testing.T) {
	w := newWorld(t, 2)
	me, prover := w.owner.Address(), w.prover.Address()
	restart := func() *solvency.ChangeWatch {
		return solvency.OpenChangeWatch(layer1.NewContract(w.dial(w.endpoint.URL), w.bank.Address()), "")
	}
	running := restart()
	expect := func(reviewed uint64, want string) {
		t.Helper()
		for _, watch := range []*solvency.ChangeWatch{running, restart()} {
			watch.Poll(t.Context())
			changes, err := watch.Recent(reviewed)
			var names []string
			for _, c := range changes {
				names = append(names, strings.Fields(c.Text)[0])
			}
			if got := strings.Join(names, " "); got != want || err != nil {
				t.Fatalf("%q, %v; want %q", got, err, want)
			}
		}
	}
	expect(0, "")
	w.send(w.bank.RolesOrder([20]byte{6}, prover, me))
	w.send(w.bank.RolesOrder(me, prover, me)) // back before anybody looks
	reviewed := w.chain.Head().Number
	expect(0, "RolesChanged RolesChanged")
	w.send(w.bank.OfferOwnershipOrder([20]byte{6}))
	expect(reviewed, "OwnershipOffered")
	w.reorg(1)
	expect(reviewed, "")
	w.send(w.bank.ScheduleProgramOrder(4_000_000, w.token))
	w.send(w.bank.RetireProgramOrder(4_000_000))
	expect(reviewed, "ProgramScheduled ProgramRetired")

	w.endpoint.With(twoDaysLater(w.chain.Head().Number + 1))
	_, err := w.chain.Mine(1)
	w.check(err)
	expect(0, "")
}

// On a chain with slots, the events of an idle contract are read once in 16 blocks, and after a change at once.
func TestChangesOfAnIdleContract(t *testing.T) {
	const slot = 12
	if !simtime.Active() {
		t.Skip("it waits for many slots")
	}
	w := newWorld(t, 2)
	w.endpoint.With(quirk.Edited("eth_getBlockByNumber", twelveSecondsApart))
	watch := solvency.OpenChangeWatch(layer1.NewContract(w.dial(w.endpoint.URL), w.bank.Address()), "")
	block := func(orders ...layer1.Order) (changes int) {
		if time.Sleep((slot + 2) * time.Second); len(orders) > 0 {
			w.send(orders[0])
		} else {
			_, err := w.chain.Mine(1)
			w.check(err)
		}
		watch.Poll(t.Context())
		recent, err := watch.Recent(0)
		w.check(err)
		return len(recent)
	}
	for range 4 {
		block()
	}
	me, asked := w.owner.Address(), w.endpoint.Asked("eth_getLogs")
	for range 16 {
		block()
	}
	if more := w.endpoint.Asked("eth_getLogs") - asked; more != 1 {
		t.Errorf("%d requests for logs in 16 blocks", more)
	}
	for i, order := range []layer1.Order{
		w.bank.RolesOrder([20]byte{6}, w.prover.Address(), me), w.bank.OfferOwnershipOrder([20]byte{6}),
		w.bank.RolesOrder([20]byte{7}, w.prover.Address(), me),
	} {
		if changes := block(order); changes != i+1 {
			t.Errorf("%d changes after %d orders", changes, i+1)
		}
	}
	_, err := w.chain.Reorg(1, 2)
	w.check(err)
	block()
	asked = w.endpoint.Asked("eth_getBlockByNumber")
	block()
	if more := w.endpoint.Asked("eth_getBlockByNumber") - asked; more > 4 {
		t.Errorf("%d requests for blocks, although the reorganization was seen before", more)
	}
}

// twoDaysLater moves the time of one block.
func twoDaysLater(block uint64) quirk.Quirk {
	return quirk.Edited("eth_getBlockByNumber", func(_ quirk.Request, result []byte) []byte {
		text := string(result)
		if !strings.Contains(text, `"number":"0x`+strconv.FormatUint(block, 16)+`"`) {
			return result
		}
		before, rest, _ := strings.Cut(text, `"timestamp":"`)
		stamp, after, _ := strings.Cut(rest, `"`)
		seconds, _ := strconv.ParseUint(stamp, 0, 64)
		return []byte(before + `"timestamp":"0x` + strconv.FormatUint(seconds+2*24*3600, 16) + `"` + after)
	})
}

func TestRunEndsWithItsContext(t *testing.T) {
	w := newWorld(t, 1)
	ctx, cancel := context.WithCancel(t.Context())
	w.endpoint.With(quirk.Instead(func(quirk.Request) *quirk.Answer { cancel(); return nil }))
	w.monitor.Run(ctx, time.Hour)
	if _, detail := w.monitor.Report().Verdict(); strings.Contains(detail, "canceled") {
		t.Errorf("the end of a caller is published as a fault of L1: %s", detail)
	}
}

// The token answers decimals() with 18, and every other call with a supply of 2^110, or 1.3 quadrillion tokens.
func TestARegistrationReadsTheSupply(t *testing.T) {
	w := newWorld(t, 1)
	const code = "5f3560e01c63313ce567146016576001606e1b6019565b60125b5f5260205ff3"
	r, err := layer1.Transact(t.Context(), w.client, w.owner, nil, nil, common.FromHex("7f"+code+"5f5260205ff3"))
	w.check(err)
	for decimals, want := range map[uint8]int{3: 0, 4: 1} {
		problems, failed := w.monitor.CheckAsset(t.Context(), 9, state.Asset{Token: r.Contract, Decimals: decimals})
		if failed != nil || len(problems) != want {
			t.Errorf("%d decimals: %q, %v", decimals, problems, failed)
		}
	}
}
