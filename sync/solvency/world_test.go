package solvency_test

// The tests' world has the real contract on an embedded chain, and the real state-transition function on a tree. It has
// no Raft and no cursor, so a test can also seal what only a forged or adopted batch would hold.

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

const (
	ether = 1 // in gwei
	coin  = 2 // an UnrulyToken, in its smallest units
	alice = 7 // the account of the owner's address
)

type sealed struct {
	fsm.SealedBatch
	version     tree.Version
	withdrawals []batch.Withdrawal
}

// rollup implements solvency.Rollup.
type rollup struct {
	tree    *tree.Tree
	batches []sealed // batch 0 is the empty state
	views   int      // how many were opened
	oldest  uint64   // the states of earlier batches are not kept
}

func (r *rollup) Position() fsm.Position { return fsm.Position{Batch: uint64(len(r.batches) - 1)} }

func (r *rollup) SealedHeader(n uint64) (*fsm.SealedBatch, error) {
	if n == 0 || n >= uint64(len(r.batches)) {
		return nil, fsm.ErrUnknownBatch
	}
	return &r.batches[n].SealedBatch, nil
}

func (r *rollup) View(n uint64) (*tree.View, error) {
	if n >= uint64(len(r.batches)) {
		return nil, fsm.ErrUnknownBatch
	}
	if n < r.oldest {
		return nil, fsm.ErrVersionReleased
	}
	r.views++
	return r.tree.View(r.batches[n].version)
}

type world struct {
	*rollup
	t             *testing.T
	chain         *embedded.Chain
	client        *layer1.Client // mines a block for each transaction
	bank          *layer1.Contract
	owner, prover layer1.Signer // the owner is the submitter and the only user too
	program       uint32
	token         [20]byte
	endpoint      *quirk.Endpoint // of the monitors
	monitor       *solvency.Monitor
	open          []command.Transition // of the next batch
	followed      uint64               // the newest block that the leader is said to have seen
	comparisons   int                  // that the monitors have begun
	log           strings.Builder      // of the monitors
}

// newWorld returns a world in which both sides have ether and the coin. Contract and program have the same version.
func newWorld(t *testing.T, version uint32) *world {
	t.Helper()
	t.Parallel()
	w := &world{t: t, program: version, rollup: &rollup{tree: tree.New(tree.Options{})}}
	genesis, _ := w.tree.Seal()
	w.batches = []sealed{{version: genesis}}
	var err error
	w.chain, err = embedded.Start(t.Context(), embedded.Config{SafeDepth: 1000, FinalizedDepth: 1000})
	w.check(err)
	t.Cleanup(func() { w.check(w.chain.Close()) })
	miner := quirk.Before(t, w.chain.URL())
	miner.With(func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			a := next(ctx, q)
			if q.Method == "eth_sendRawTransaction" {
				_, _ = w.chain.Mine(1) // without the block, the transaction fails the test
			}
			return a
		}
	})
	w.client, w.endpoint = w.dial(miner.URL), quirk.Before(t, w.chain.URL())
	w.owner, err = signer.NewKey(embedded.DevKey(0))
	w.check(err)
	w.prover, err = signer.NewKey(embedded.DevKey(1))
	w.check(err)
	me := w.owner.Address()
	params := layer1.DeployParams{
		Owner: me, Guardian: me, Submitter: me, Prover: w.prover.Address(),
		ProgramVersion: version, ContractVersion: version,
	}
	if version == 2 {
		params.ExitDeadline = exitDeadline
	}
	deployed, err := layer1.Deploy(t.Context(), w.client, w.owner, params)
	w.check(err)
	w.bank, w.token = layer1.NewContract(w.client, deployed.Contract), w.deployToken()
	w.tell("setBalance(address,uint256)", me[:], number(1e12))
	w.send(w.bank.ListTokenOrder(ether, [20]byte{}, 9))
	w.send(w.bank.ListTokenOrder(coin, w.token, 0))
	w.submit(command.Transition{Kind: command.RegisterAsset, Asset: ether, Decimals: 9},
		command.Transition{Kind: command.RegisterAsset, Asset: coin, Decimals: 6, Address: w.token},
		command.Transition{Kind: command.ImportAccount, Account: alice, Address: me})
	w.seal()
	w.monitor = w.restart()
	return w
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) dial(url string) *layer1.Client {
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{url}, ChainID: w.chain.ChainID(), Timeout: timeout,
	})
	w.check(err)
	w.t.Cleanup(client.Close)
	return client
}

// restart returns a monitor that knows nothing.
func (w *world) restart() *solvency.Monitor {
	return solvency.NewMonitor(solvency.Config{
		Rollup: w.rollup, Client: w.dial(w.endpoint.URL), Contract: w.bank.Address(),
		Followed: func() uint64 { w.comparisons++; return w.followed },
		Logger:   slog.New(slog.NewTextHandler(&w.log, nil)),
		Unregistered: func(_ context.Context, asset uint32) bool {
			return !slices.ContainsFunc(w.open, func(t command.Transition) bool { return t.Asset == asset })
		},
	})
}

func (w *world) deployToken() [20]byte {
	raw, err := os.ReadFile("../layer1/contract/testdata/Fixtures.json")
	w.check(err)
	var artifact struct {
		Contracts map[string]struct{ Bin string }
	}
	w.check(json.Unmarshal(raw, &artifact))
	code := common.FromHex(artifact.Contracts["testdata/Fixtures.sol:UnrulyToken"].Bin)
	r, err := layer1.Transact(w.t.Context(), w.client, w.owner, nil, nil, code)
	w.check(err)
	return r.Contract
}

func number(n int64) []byte { return big.NewInt(n).Bytes() }

// tell calls the coin.
func (w *world) tell(signature string, args ...[]byte) {
	w.t.Helper()
	data := crypto.Keccak256([]byte(signature))[:4]
	for _, arg := range args {
		data = append(data, common.LeftPadBytes(arg, 32)...)
	}
	_, err := layer1.Transact(w.t.Context(), w.client, w.owner, &w.token, nil, data)
	w.check(err)
}

func (w *world) send(o layer1.Order) {
	w.t.Helper()
	_, err := w.bank.Send(w.t.Context(), w.owner, o)
	w.check(err)
}

func (w *world) listing(asset uint32) layer1.Listing {
	head, err := w.client.Block(w.t.Context(), layer1.Latest)
	w.check(err)
	all, err := w.bank.Listings(w.t.Context(), head)
	w.check(err)
	return all[slices.IndexFunc(all, func(l layer1.Listing) bool { return l.Asset == asset })]
}

func (w *world) fund(asset uint32, units uint64) { w.send(w.bank.FundOrder(w.listing(asset), units)) }

// deposit queues a deposit, and returns the transition that credits it.
func (w *world) deposit(asset uint32, units uint64) command.Transition {
	w.t.Helper()
	l, me := w.listing(asset), w.owner.Address()
	index, _, err := w.bank.Deposit(w.t.Context(), w.owner, l.Address, me, l.Amount(units))
	w.check(err)
	return command.Transition{
		Kind: command.Deposit, Account: alice, Asset: asset, Amount: units, Inbox: index, Address: me,
	}
}

func imported(asset uint32, units uint64) command.Transition {
	return command.Transition{Kind: command.ImportBalance, Account: alice, Asset: asset, Amount: units}
}

func withdrawal(asset uint32, units uint64) command.Transition {
	return command.Transition{
		Kind: command.Withdraw, Account: alice, Asset: asset, Amount: units, Address: command.Address{19: 0xaf},
	}
}

func (w *world) submit(ts ...command.Transition) { w.open = append(w.open, ts...) }

// seal executes the open batch with these further transitions.
func (w *world) seal(ts ...command.Transition) {
	w.t.Helper()
	w.submit(ts...)
	store, parent := state.NewTreeStore(w.tree, state.NewMapIndex()), w.batches[len(w.batches)-1]
	first := store.Counters().Withdrawals
	for i := range w.open {
		var r state.Receipt
		if state.Rules(w.program).Apply(store, &w.open[i], &r, nil); r.Code != state.Accepted {
			w.t.Fatalf("%+v: %s", w.open[i], r.Code)
		}
	}
	var b sealed
	w.check(state.AscendWithdrawals(w.tree, first, func(x state.Withdrawal) bool {
		b.withdrawals = append(b.withdrawals,
			batch.Withdrawal{Index: x.Index, Asset: x.Asset, Address: x.Address, Amount: x.Amount})
		return true
	}))
	b.Header = batch.Header{
		Lineage: [16]byte{1}, Number: parent.Header.Number + 1, ParentHash: parent.Hash,
		PreRoot: parent.Header.PostRoot, InboxFrom: parent.Header.InboxTo,
		InboxTo: store.Inbox().Next, InboxHash: store.Inbox().Hash,
		WithdrawalsRoot: batch.WithdrawalsRoot(b.withdrawals), ProgramVersion: w.program,
	}
	b.version, b.Header.PostRoot = w.tree.Seal()
	b.Hash = b.Header.Hash()
	w.batches, w.open = append(w.batches, b), nil
}

// rollBack removes the newest batch.
func (w *world) rollBack() {
	w.batches = w.batches[:len(w.batches)-1]
	w.check(w.tree.Rollback(w.batches[len(w.batches)-1].version))
}

func (w *world) verified() uint64 {
	seen, err := w.bank.Inspect(w.t.Context(), 0, layer1.Latest)
	w.check(err)
	return seen.State.LastVerified
}

// verify commits and verifies all sealed batches.
func (w *world) verify() {
	w.t.Helper()
	first := w.verified() + 1
	var headers [][]byte
	var refs []contract.DaRef
	for _, b := range w.batches[first:] {
		headers, refs = append(headers, b.Header.Append(nil)), append(refs, contract.DaRef{Provider: 1})
	}
	binding := contract.NewHoldfast()
	w.send(layer1.Order{Data: binding.PackCommitBatches(1, headers, refs)})
	_, err := w.bank.Send(w.t.Context(), w.prover,
		layer1.Order{Data: binding.PackVerifyBatches(first, headers, make([][]byte, len(headers)))})
	w.check(err)
}

func (w *world) claim(index uint64) {
	w.t.Helper()
	for _, b := range w.batches {
		if i := slices.IndexFunc(b.withdrawals, func(x batch.Withdrawal) bool { return x.Index == index }); i >= 0 {
			proof, err := batch.ProveWithdrawal(b.withdrawals, i)
			w.check(err)
			_, err = w.bank.Claim(w.t.Context(), w.owner, b.Header, b.withdrawals[i], proof, b.withdrawals[i].Address)
			w.check(err)
			return
		}
	}
	w.t.Fatalf("no withdrawal %d", index)
}

// reorg replaces the newest blocks by one more empty ones.
func (w *world) reorg(depth uint64) {
	_, err := w.chain.Reorg(depth, int(depth)+1)
	w.check(err)
	w.chain.DropPending()
}

// expect checks an asset, as "finding: owed (at the verified batch) of payable", and a part of its detail. The monitor
// that has followed everything and a new one must agree.
func (w *world) expect(asset uint32, want, detail string) {
	w.t.Helper()
	for name, m := range map[string]*solvency.Monitor{"running": w.monitor, "restarted": w.restart()} {
		r := m.Poll(w.t.Context())
		i := slices.IndexFunc(r.Assets, func(a solvency.Asset) bool { return a.ID == asset })
		if r.Err != nil || i < 0 || r.Block != w.chain.Head().Number {
			w.t.Fatalf("%s monitor: %+v", name, r)
		}
		a := r.Assets[i]
		got := fmt.Sprintf("%s: %d (%d) of %d", a.Finding, a.Owed, *a.OwedVerified, a.Payable)
		if got != want || !strings.Contains(a.Detail, detail) || detail == "" && a.Detail != "" {
			w.t.Fatalf("%s monitor, asset %d: %s, %q; want %s, %q", name, asset, got, a.Detail, want, detail)
		}
		if a.Owed != a.Supply+a.Unclaimed+a.Queued-a.Released {
			w.t.Fatalf("%s monitor: the parts do not add up: %+v", name, a)
		}
	}
}

// expectUnknown checks that a recount says why it cannot tell.
func (w *world) expectUnknown(reason string) {
	w.t.Helper()
	finding, detail := w.monitor.Recount(w.t.Context()).Verdict()
	if finding != solvency.Unknown || !strings.Contains(detail, reason) {
		w.t.Fatalf("%s, %q; want unknown, %q", finding, detail, reason)
	}
}
