package groups_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
)

const (
	quote, base = 1, 2
	funds       = 1_000_000_000
)

// A group is one state with one market. Every account exists in every group.
type group struct {
	store   *state.Native
	tree    *tree.Tree
	random  *rand.Rand
	receipt state.Receipt
	applied []command.Transition
	changes []tree.Change
	bytes   []byte
	version tree.Version
	root    tree.Hash
	sent    []state.Withdrawal // in the newest round
}

// An exchange is groups that work side by side in rounds. A round ends with one root over theirs.
type exchange struct {
	groups   []*group
	accounts uint64
	roots    *tree.Tree // group -> its root, in two records, because a value has at most 30 bytes
	version  tree.Version
	root     tree.Hash
}

// inside is the address of an account in a group. A withdrawal to it stays in the exchange.
func inside(to int, account uint64) (a command.Address) {
	a[0], a[1] = 0xFF, byte(to)
	binary.BigEndian.PutUint64(a[12:], account)
	return a
}

func newExchange(groups int, accounts uint64) *exchange {
	x := &exchange{accounts: accounts, roots: tree.New(tree.Options{})}
	for i := range groups {
		g := &group{store: state.NewNative(1), tree: tree.New(tree.Options{Hasher: fast.Hash}), random: rand.New(rand.NewPCG(1, uint64(i)))}
		g.must(command.Transition{Kind: command.RegisterAsset, Asset: quote})
		g.must(command.Transition{Kind: command.RegisterAsset, Asset: base})
		g.must(command.Transition{Kind: command.CreateMarket, Market: 1, Asset: base, Quote: quote, Tick: 1, Lot: 1})
		for a := uint64(1); a <= accounts; a++ {
			g.must(command.Transition{Kind: command.ImportAccount, Account: a, Address: inside(i, a)})
			g.must(command.Transition{Kind: command.ImportBalance, Account: a, Asset: quote, Amount: funds})
			g.must(command.Transition{Kind: command.ImportBalance, Account: a, Asset: base, Amount: funds})
		}
		x.groups = append(x.groups, g)
	}
	x.round(0, 0)
	return x
}

func (g *group) apply(t command.Transition) state.Code {
	g.applied = state.Version1.Apply(g.store, &t, &g.receipt, g.applied[:0])
	return g.receipt.Code
}

func (g *group) must(t command.Transition) {
	if code := g.apply(t); code != state.Accepted {
		panic(fmt.Sprintf("%+v: %s", t, code))
	}
}

// deposit is the transition by which a group takes a withdrawal of another one.
func (g *group) deposit(w state.Withdrawal) command.Transition {
	account := binary.BigEndian.Uint64(w.Address[12:])
	return command.Transition{Kind: command.Deposit, Inbox: g.store.Inbox().Next, Account: account, Address: w.Address, Asset: w.Asset, Amount: w.Amount}
}

// round lets each group credit the transfers of the round before, and then place orders. Before a share of the orders, an
// account moves money to the next group.
func (x *exchange) round(orders int, moving float64) {
	inboxes := make([][]state.Withdrawal, len(x.groups))
	for _, g := range x.groups {
		for _, w := range g.sent {
			inboxes[w.Address[1]] = append(inboxes[w.Address[1]], w)
		}
	}
	fast.Parallel(len(x.groups), func(i int) {
		g := x.groups[i]
		for _, w := range inboxes[i] {
			g.must(g.deposit(w))
		}
		for range orders {
			account := 1 + g.random.Uint64N(x.accounts)
			if g.random.Float64() < moving {
				g.must(command.Transition{Kind: command.Withdraw, Account: account, Asset: quote, Amount: 1000, Address: inside((i+1)%len(x.groups), account)})
			}
			g.must(command.Transition{Kind: command.Place, Market: 1, Account: account, Side: command.Side(g.random.IntN(2)), Price: 995 + g.random.Uint64N(11), Size: 10})
		}
		g.seal()
	})
	for i, g := range x.groups {
		check(x.roots.Put([]byte{byte(i), 0}, g.root[:16]))
		check(x.roots.Put([]byte{byte(i), 1}, g.root[16:]))
	}
	x.version, x.root = x.roots.Seal()
}

func (g *group) seal() {
	g.sent = append(g.sent[:0], g.store.Withdrawals()...)
	g.changes, g.bytes = g.store.Changes(g.changes[:0], g.bytes[:0])
	check(g.tree.ApplyAny(g.changes))
	before := g.version
	if g.version, g.root = g.tree.Seal(); before != 0 {
		check(g.tree.Release(before))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// prove returns a record's value, which it has verified against a root, and the proof's size.
func prove(t *tree.Tree, v tree.Version, root tree.Hash, key []byte) (value []byte, size int) {
	view, err := t.View(v)
	check(err)
	defer view.Close()
	proof, err := view.Prove(key)
	check(err)
	value, _, err = tree.Verify(root, key, proof)
	check(err)
	return value, len(proof.Marshal())
}

// Invariant 7: money is in one group or on its way, never in two. A transfer is credited once, and a balance is proved under
// the one root.
func TestGroupsAreOneExchange(t *testing.T) {
	const groups, accounts = 16, 100
	x := newExchange(groups, accounts)
	for range 5 {
		x.round(200, 0.2)
		held, moving := uint64(0), uint64(0)
		for _, g := range x.groups {
			asset, _ := g.store.Asset(quote)
			held += asset.Supply
			for _, w := range g.sent {
				moving += w.Amount
			}
		}
		if held+moving != groups*accounts*funds || moving == 0 {
			t.Fatalf("%d held and %d on its way, of %d", held, moving, groups*accounts*funds)
		}
	}

	left, first := prove(x.roots, x.version, x.root, []byte{7, 0})
	right, second := prove(x.roots, x.version, x.root, []byte{7, 1})
	g := x.groups[7]
	value, _ := prove(g.tree, g.version, tree.Hash(append(left[:16:16], right...)), state.AppendBalanceKey(nil, 3, quote))
	if got, err := state.DecodeBalance(value); err != nil || got != g.store.Balance(3, quote) {
		t.Errorf("proved %+v, %v; the group has %+v", got, err, g.store.Balance(3, quote))
	}
	t.Logf("a group's root is proved by %d bytes", first+second)

	deposit := g.deposit(x.groups[6].sent[0])
	if g.must(deposit); g.apply(deposit) != state.InboxGap {
		t.Errorf("a transfer that comes again: %s", g.receipt.Code)
	}
}

// BenchmarkOrder has the time of an order, with its share of transfers, seals and roots. Each group has one core.
func BenchmarkOrder(b *testing.B) {
	for _, c := range []struct {
		groups int
		moving float64
	}{{1, 0}, {2, 0}, {2, 0.01}, {2, 0.1}, {2, 1}} {
		b.Run(fmt.Sprintf("groups=%d/moving=%g", c.groups, c.moving), func(b *testing.B) {
			const orders = 20_000
			x := newExchange(c.groups, 100_000)
			for b.Loop() {
				x.round(orders, c.moving)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*orders*c.groups), "ns/order")
		})
	}
}
