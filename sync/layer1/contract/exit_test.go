package contract_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// calls builds call data as the commands do.
var calls = layer1.NewContract(nil, [20]byte{})

// ledger is the rollup's state in a real tree.
type ledger struct {
	t     testing.TB
	tree  *tree.Tree
	store *state.TreeStore
}

func newLedger(tb testing.TB, history ...command.Transition) *ledger {
	tb.Helper()
	l := &ledger{t: tb, tree: tree.New(tree.Options{})}
	l.store = state.NewTreeStore(l.tree, state.NewMapIndex())
	for _, t := range history {
		var r state.Receipt
		if state.Version2.Apply(l.store, &t, &r, nil); r.Code != state.Accepted {
			tb.Fatalf("%+v: %s", t, r.Code)
		}
	}
	return l
}

func (l *ledger) prove(key []byte) (tree.Proof, error) {
	version, _ := l.tree.Seal()
	v, err := l.tree.View(version)
	if err != nil {
		return tree.Proof{}, err
	}
	defer v.Close()
	return v.Prove(key)
}

// crowd returns a state with 2^bits consecutive accounts around one. Unless whole is set, one account stands for each subtree
// off that account's path, which gives the path the same branches.
func crowd(tb testing.TB, account uint64, bits int, whole bool) *ledger {
	tb.Helper()
	l := newLedger(tb)
	for flip := uint64(0); flip < 1<<bits; flip++ {
		l.store.PutAccount(account^flip, state.Account{Address: command.Address(bytes.Repeat([]byte{0xa1}, 20))})
		l.store.PutBalance(account^flip, assetETH, state.Balance{Available: 700, Locked: 300})
		l.store.PutBalance(account^flip, assetToken, state.Balance{Available: 700, Locked: 300})
		if !whole && flip > 0 {
			flip = 2*flip - 1
		}
	}
	l.store.PutAsset(assetETH, state.Asset{})
	l.store.PutCounters(state.Counters{Sequence: 1})
	return l
}

func (w *world) terms() contract.Holdfast2Terms {
	w.t.Helper()
	t, err := w.added.UnpackTerms(w.view(w.added.PackTerms()))
	if err != nil {
		w.t.Fatal(err)
	}
	return t
}

// exitUnder proves a balance under the ledger's own root, frozen or not.
func exitUnder(l *ledger, account uint64, asset uint32) (layer1.Exit, error) {
	return layer1.NewExit(layer1.Terms{Frozen: true, FrozenRoot: l.tree.Root(), Treasury: treasury}, account, asset, l.prove)
}

func (w *world) proveExit(l *ledger, account uint64, asset uint32) layer1.Exit {
	w.t.Helper()
	e, err := exitUnder(l, account, asset)
	if err != nil {
		w.t.Fatal(err)
	}
	return e
}

// editedExit returns the call data of an exit after an edit of its argument.
func (w *world) editedExit(e layer1.Exit, edit func(*contract.Exit)) []byte {
	w.t.Helper()
	method := w.added.GetABI().Methods["exit"]
	values, err := method.Inputs.Unpack(calls.ExitOrder(e, e.Holder).Data[4:])
	var args struct {
		E         contract.Exit
		Recipient common.Address
	}
	if err = errors.Join(err, method.Inputs.Copy(&args, values)); err != nil {
		w.t.Fatal(err)
	}
	edit(&args.E)
	return w.added.PackExit(args.E, args.E.Holder)
}

// The gas table's small tree gives an exit the size that it has in the whole one.
func TestSparseCrowdHasTheSamePaths(t *testing.T) {
	const account = 1<<32 + 12345
	var sizes []int
	for _, whole := range []bool{false, true} {
		e, err := exitUnder(crowd(t, account, 10, whole), account, assetToken)
		if err != nil {
			t.Fatal(err)
		}
		sizes = append(sizes, len(calls.ExitOrder(e, e.Holder).Data))
	}
	if sizes[0] != sizes[1] || sizes[0] < 2*10*33 {
		t.Errorf("call data of %d bytes", sizes)
	}
}

// Only an exit request that is late, and that no verified batch consumed, freezes the contract: also during a pause.
func TestFreeze(t *testing.T) {
	w := newWorld(t, 2, 0)
	w.listTokens()
	me, freeze := addr(w.stranger), func(i uint64) []byte { return calls.FreezeOrder(i).Data }
	request := func(ahead uint64) contract.Holdfast2ExitRequested {
		e := events(w.do(w.stranger, calls.RequestExitOrder(9, assetETH).Data), w.added.UnpackExitRequestedEvent)[0]
		if e.Deadline != w.now()+uint64(exitDeadline/time.Second)+ahead || e.Sender != me || e.Account != 9 || e.Asset != assetETH ||
			e.InboxHash != state.ExitHash(w.inboxHash(e.Index), e.Index, command.Address(me), 9, assetETH) {
			t.Errorf("behind %d entries, at %d: %+v", ahead, w.now(), e)
		}
		return e
	}
	consume := func(to uint64) batch.Header {
		h := w.tip.next(to, func(h *batch.Header) { h.InboxTo, h.InboxHash = to, w.inboxHash(to) })
		w.commit(h)
		return h
	}
	w.refuse("an empty queue", w.stranger, freeze(0), &contract.Holdfast2NotAnExitRequest{})
	w.refuse("an unlisted asset", w.stranger, w.added.PackRequestExit(9, 8), &contract.HoldfastAssetUnknown{Asset: 8})
	w.depositETH(w.stranger, me, ether(1))
	request(1)
	first := consume(2)
	request(2) // a commit does not shorten the queue
	w.verify(first)
	last := request(1)
	second := consume(4)
	w.do(w.guardian, w.binding.PackPause())
	request(2)
	w.later(exitDeadline - time.Minute)
	w.refuse("too early", w.stranger, freeze(3), &contract.Holdfast2NotLate{Index: 3, Deadline: last.Deadline})
	w.later(2 * time.Minute)
	w.refuse("a deposit", w.stranger, freeze(0), &contract.Holdfast2NotAnExitRequest{})
	w.refuse("a served request", w.stranger, freeze(1), &contract.Holdfast2AlreadyConsumed{Index: 1, InboxVerified: 2})
	w.refuse("a refund before the freeze", w.stranger, w.added.PackRefund(0, common.Address{}, me, 1e8, me), &contract.Holdfast2IsNotFrozen{})
	e := events(w.do(w.stranger, freeze(3)), w.added.UnpackFrozenEvent)[0]
	if terms := w.terms(); e.LastVerified != 1 || e.Root != first.PostRoot || e.InboxConsumed != 2 || !terms.Frozen || terms.FrozenRoot != e.Root {
		t.Errorf("event %+v, terms %+v", e, terms)
	}
	w.fund(assetETH, 0, 1) // a shortfall can still be covered, although nobody ends the pause
	w.do(w.owner, w.binding.PackUnpause())
	frozen := &contract.Holdfast2IsFrozen{}
	w.refuse("commit", w.submitter, w.packCommit(w.tip.run(1, 1)...), frozen)
	w.refuse("verify", w.prover, w.packVerify(second), frozen)
	w.refuse("deposit", w.stranger, w.binding.PackDepositETH(me), frozen, sent{value: ether(1)})
	w.refuse("deposit a token", w.stranger, w.binding.PackDepositToken(w.tokens[assetToken].address, me, units(1)), frozen)
	w.refuse("request", w.stranger, w.added.PackRequestExit(9, assetETH), frozen)
	w.refuse("freeze", w.stranger, freeze(3), frozen)
	w.refuse("revert", w.guardian, w.binding.PackRevertBatches(2, first.Append(nil)), frozen)
	w.refuse("take over", w.guardian, w.binding.PackTakeOver([16]byte{9}, 2, second.Hash()), frozen)
	w.refuse("pause", w.guardian, w.binding.PackPause(), frozen)
	w.refuse("refund of a credited deposit", w.stranger, w.added.PackRefund(0, common.Address{}, me, 1e8, me), &contract.Holdfast2AlreadyConsumed{InboxVerified: 2})
	w.refuse("refund of a request", w.stranger, w.added.PackRefund(2, common.Address{}, me, 1, me), &contract.Holdfast2DepositMismatch{Index: 2})
}

// Without a verified batch, exits are against the book that the history began with. They pay locked funds and fees too, and
// nothing that the tree does not say.
func TestExit(t *testing.T) {
	holder, seller := addr(newKey("stranger")), common.Address{8}
	l := newLedger(t, slices.Concat(listedMarket(command.Address{}, command.Address{2}, assetETH, assetToken), []command.Transition{
		{Kind: command.ImportAccount, Account: 7, Address: command.Address(holder)},
		{Kind: command.ImportAccount, Account: 8, Address: command.Address(seller)},
		{Kind: command.ImportBalance, Account: 7, Asset: assetToken, Amount: 1000},
		{Kind: command.ImportBalance, Account: 8, Asset: assetETH, Amount: 10},
		{Kind: command.Place, Market: 1, Account: 8, Side: command.Ask, Price: 100, Size: 7},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Bid, Price: 100, Size: 4},
	})...)
	w := newWorld(t, 2, 0, func(c *creation) { c.root = l.tree.Root() })
	w.listTokens()
	w.fund(assetETH, 0, 10)
	w.fund(assetToken, 0, 1000)
	w.do(w.stranger, w.added.PackRequestExit(7, assetETH))
	resting, fees, bought := w.proveExit(l, 8, assetETH), w.proveExit(l, 0, assetToken), w.proveExit(l, 7, assetETH)
	w.refuse("before the freeze", w.owner, calls.ExitOrder(resting, seller).Data, &contract.Holdfast2IsNotFrozen{})
	w.later(exitDeadline + time.Minute)
	w.do(w.owner, calls.FreezeOrder(0).Data)

	for name, edit := range map[string]func(*contract.Exit){
		"more available":       func(e *contract.Exit) { e.Available++ },
		"more locked":          func(e *contract.Exit) { e.Locked++ },
		"another holder":       func(e *contract.Exit) { e.Holder = holder },
		"another account":      func(e *contract.Exit) { e.Account = 7 },
		"another asset":        func(e *contract.Exit) { e.Asset = assetToken },
		"no account's path":    func(e *contract.Exit) { e.AccountPath = nil },
		"a path from a branch": func(e *contract.Exit) { e.BalancePath = e.BalancePath[33:] },
		"another sibling":      func(e *contract.Exit) { e.BalancePath[20]++ },
		"another label":        func(e *contract.Exit) { e.BalancePath[0]++ },
	} {
		if got, ok := w.try(w.owner, w.editedExit(resting, edit)).(*contract.HoldfastProofInvalid); !ok {
			t.Errorf("%s: %v", name, got)
		}
	}
	for name, edit := range map[string]func(*contract.Exit){
		"a byte more":       func(e *contract.Exit) { e.BalancePath = slices.Concat(e.BalancePath, []byte{0}) },
		"a label twice":     func(e *contract.Exit) { e.BalancePath[33] = e.BalancePath[0] },
		"a label of no bit": func(e *contract.Exit) { e.BalancePath[0] = 248 },
	} {
		w.refuse(name, w.owner, w.editedExit(resting, edit), &contract.Holdfast2PathMalformed{})
	}
	w.refuse("the fees to another", w.stranger, w.editedExit(fees, func(e *contract.Exit) { e.Holder = holder }), &contract.Holdfast2NotTreasury{Holder: holder})
	w.refuse("to another recipient", w.stranger, calls.ExitOrder(resting, holder).Data, &contract.HoldfastNotRecipient{Caller: holder, Account: seller})
	if _, err := exitUnder(l, 0, assetETH); !errors.Is(err, layer1.ErrNothingToExit) {
		t.Errorf("a balance that does not exist: %v", err)
	}

	token, elsewhere := w.tokens[assetToken], common.Address{0xe1}
	token.send(w.owner, "setHook", w.address, calls.ExitOrder(resting, seller).Data)
	w.do(w.owner, calls.ExitOrder(fees, treasury).Data)
	w.reentered("an exit within an exit", ask[bool](token, "hookOk"), ask[[]byte](token, "hookAnswer"))
	e := events(w.do(w.owner, calls.ExitOrder(resting, seller).Data), w.added.UnpackExitedEvent)[0]
	w.do(w.stranger, calls.ExitOrder(bought, elsewhere).Data)
	w.refuse("twice", w.stranger, calls.ExitOrder(bought, holder).Data, &contract.Holdfast2AlreadyExited{Account: 7, Asset: assetETH})
	released, err := w.added.UnpackReleased(w.view(w.added.PackReleased(assetETH)))
	if resting.Locked != 3 || e.Amount != 6 || err != nil || released != 10 || w.balance(assetETH, seller).Cmp(wei(assetETH, 6)) != 0 ||
		w.balance(assetETH, elsewhere).Cmp(wei(assetETH, 4)) != 0 || w.balance(assetToken, treasury).Cmp(units(4)) != 0 {
		t.Errorf("exit of %+v: event %+v, %d released, %v", resting, e, released, err)
	}
}

// listedMarket registers two assets and opens market 1 between them, with a taker's fee of 1 %.
func listedMarket(baseToken, quoteToken command.Address, base, quote uint32) []command.Transition {
	return []command.Transition{
		{Kind: command.RegisterAsset, Asset: base, Address: baseToken},
		{Kind: command.RegisterAsset, Asset: quote, Address: quoteToken},
		{Kind: command.CreateMarket, Market: 1, Asset: base, Quote: quote, Tick: 1, Lot: 1, TakerFee: 10_000},
	}
}
