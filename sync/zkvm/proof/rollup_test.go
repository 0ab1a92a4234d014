package proof_test

// A proof of the range takes hours to make, so the range must be the same in every run, down to its lineage, its times and
// the addresses on L1. A state machine therefore seals it from a fixed log, and a cluster begins with that machine's state.

import (
	"context"
	"io"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// The development accounts of L1, by their roles.
const (
	owner = iota
	submitter
	prover
	guardian
	alice
	bob
)

const (
	ether, coin  = 1, 2 // a unit of ether is a gwei
	gwei         = 1_000_000_000
	bought       = 1_000_000 // what bob buys of alice's ether, and withdraws
	rangeProgram = 2
	rangeSize    = 8               // transitions
	timeout      = 4 * time.Minute // much longer than a busy machine takes
)

// rollup is contract 2 on an L1 of its own, and its first two batches. Alice deposits ether and offers it. Bob deposits a
// token, buys the ether and withdraws it.
type rollup struct {
	t        *testing.T
	chain    *embedded.Chain
	client   *layer1.Client
	contract *layer1.Contract
	at       guest.Deployment
	token    [20]byte

	machine         *fsm.Machine
	index, sequence uint64
	session         uint64
	batches         []*fsm.SealedBatch
	input           []byte // of the range
}

// newRollup deploys the contract with a verifier for a program's proofs, and seals the batches. It commits nothing.
func newRollup(t *testing.T, verifier proof.OnChain, program [32]byte) *rollup {
	t.Helper()
	r := &rollup{t: t}
	var err error
	r.chain, err = embedded.Start(t.Context(), embedded.Config{
		Interval: 50 * time.Millisecond, SafeDepth: 1, FinalizedDepth: 2, AllStates: true,
	})
	must(t, err)
	t.Cleanup(func() { must(t, r.chain.Close()) })
	r.client, err = layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{r.chain.URL()}, ChainID: r.chain.ChainID(), Timeout: timeout,
	})
	must(t, err)
	t.Cleanup(r.client.Close)
	r.deploy(verifier, program)
	r.sealRange(r.deposit())
	return r
}

func (r *rollup) signer(account int) layer1.Signer {
	signer, err := signer.NewKey(embedded.DevKey(account))
	must(r.t, err)
	return signer
}

func (r *rollup) deploy(verifier proof.OnChain, program [32]byte) {
	t, ctx := r.t, r.t.Context()
	adapter, err := layer1.DeployVerifier(ctx, r.client, r.signer(guardian), verifier, program, [20]byte{})
	must(t, err)
	d, err := layer1.Deploy(ctx, r.client, r.signer(owner), layer1.DeployParams{
		Owner: embedded.DevAddress(owner), Submitter: embedded.DevAddress(submitter), Prover: embedded.DevAddress(prover),
		Guardian: embedded.DevAddress(guardian), Verifier: adapter.Adapter,
		ProgramVersion: rangeProgram, ContractVersion: layer1.ContractVersion2,
	})
	must(t, err)
	r.contract = layer1.NewContract(r.client, d.Contract)
	r.at = guest.Deployment{ChainID: r.chain.ChainID(), Contract: d.Contract}
	created, err := layer1.Transact(ctx, r.client, r.signer(bob), nil, nil, testdata.Code("TestToken"))
	must(t, err)
	r.token = created.Contract
	for _, o := range []layer1.Order{
		r.contract.ListTokenOrder(ether, [20]byte{}, 9), r.contract.ListTokenOrder(coin, r.token, 0),
	} {
		_, err = r.contract.Send(ctx, r.signer(owner), o)
		must(t, err)
	}
}

// deposit makes the two deposits, and returns them with a final block that is not before them.
func (r *rollup) deposit() ([]cursor.Deposit, cursor.BlockRef) {
	t, ctx, coins, to := r.t, r.t.Context(), big.NewInt(1_000_000_000), embedded.DevAddress(bob)
	mint := slices.Concat([]byte{0x40, 0xc1, 0x0f, 0x19}, common.LeftPadBytes(to[:], 32), common.BigToHash(coins).Bytes())
	_, err := layer1.Transact(ctx, r.client, r.signer(bob), &r.token, nil, mint) // mint(address,uint256)
	must(t, err)
	must(t, r.contract.Approve(ctx, r.signer(bob), r.token, coins))
	_, _, err = r.contract.Deposit(ctx, r.signer(alice), [20]byte{}, embedded.DevAddress(alice), big.NewInt(5*bought*gwei))
	must(t, err)
	_, last, err := r.contract.Deposit(ctx, r.signer(bob), r.token, to, coins)
	must(t, err)
	var final layer1.Block
	r.eventually("the deposits are final", func() bool {
		final, err = r.client.Block(ctx, layer1.Finalized)
		return err == nil && final.Number >= last.Block
	})
	deposits, err := r.contract.Entries(ctx, 0, 2, 0, final)
	must(t, err)
	return deposits, final.Ref()
}

func (r *rollup) sealRange(deposits []cursor.Deposit, final cursor.BlockRef) {
	const first, second = 1 << 32, 1<<32 + 1 // the accounts that the deposits open
	r.machine = fsm.New(fsm.Config{OnFatal: func(err error) { r.t.Error(err) }})
	r.apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{1}, ChainID: r.at.ChainID, Contract: r.at.Contract, ProgramVersion: rangeProgram, MinVersion: 4,
		PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(), TimeMs: 1000,
	}.Append(nil))
	open := command.SessionOpen{Nonce: [16]byte{1}, Owner: "core", TimeMs: 1000}
	r.session = r.apply(command.TypeSessionOpen, open.Append(nil)).Session
	r.submit(1000, command.Transition{Kind: command.RegisterAsset, Asset: ether, Decimals: 9})
	r.submit(1000, command.Transition{Kind: command.RegisterAsset, Asset: coin, Decimals: 6, Address: r.token})
	r.submit(1000, command.Transition{
		Kind: command.CreateMarket, Market: 1, Asset: ether, Quote: coin, Tick: 1000, Lot: bought, TakerFee: 500,
	})
	observed := cursor.L1Observed{Latest: final, Safe: final, Finalized: final, Ring: []cursor.BlockRef{final}}
	r.apply(command.TypeCursor, cursor.Append(nil, observed))
	r.apply(command.TypeCursor, cursor.Append(nil, cursor.Deposited{Deposits: deposits}))
	r.apply(command.TypeCredit, command.Credit{From: 0, To: 2, TimeMs: 1000}.Append(nil))
	order := command.Transition{
		Kind: command.Place, Market: 1, Account: first, Side: command.Ask, Price: 3_000_000_000, Size: 2 * bought,
	}
	r.submit(1000, order)
	r.input = guest.AppendRangePrefix(nil, 2)
	r.seal(2000)

	order.Account, order.Side = second, command.Bid
	r.submit(3000, order)
	r.submit(3000, command.Transition{
		Kind: command.Withdraw, Account: second, Asset: ether, Amount: bought, Address: embedded.DevAddress(bob),
	})
	r.seal(4000)
}

func (r *rollup) apply(kind command.Type, body []byte) *fsm.Result {
	r.t.Helper()
	r.index++
	entry := &raft.Log{Index: r.index, Term: 1, Type: raft.LogCommand, Data: command.EncodeFrame(nil, kind, body)}
	result := r.machine.Apply(entry).(*fsm.Result)
	must(r.t, result.Err)
	return result
}

func (r *rollup) submit(timeMs int64, tr command.Transition) {
	r.t.Helper()
	r.sequence++
	submission := command.Submission{Session: r.session, Sequence: r.sequence, Transition: tr}
	entry := command.Entry{TimeMs: timeMs, Submissions: []command.Submission{submission}}
	if got := r.apply(command.TypeEntry, batch.EncodeEntry(nil, &entry)).Receipts[0]; got.Code != state.Accepted {
		r.t.Fatalf("%s: %s", tr.Kind, got.Code)
	}
}

// seal seals the open batch, and adds it to the range's input.
func (r *rollup) seal(timeMs int64) {
	t, number := r.t, uint64(1+len(r.batches))
	r.apply(command.TypeSeal, command.Seal{Number: number, TimeMs: timeMs, ProgramVersion: rangeProgram}.Append(nil))
	sealed, err := r.machine.Sealed(number)
	must(t, err)
	pre, err := r.machine.View(number - 1)
	must(t, err)
	defer pre.Close()
	post, err := r.machine.View(number)
	must(t, err)
	defer post.Close()
	input, err := zkvm.Input(pre, post, sealed.Header, sealed.Payload, r.at)
	must(t, err)
	r.batches, r.input = append(r.batches, sealed), guest.AppendRangeBatch(r.input, input)
}

// journal returns what the program must write for the range.
func (r *rollup) journal() guest.RangeJournal {
	return zkvm.ExpectedRange(r.batches[0].Header, r.batches[1].Header, r.at)
}

// writeSnapshot writes the state with both batches.
func (r *rollup) writeSnapshot(w io.Writer) error {
	taken, err := r.machine.Snapshot()
	if err != nil {
		return err
	}
	defer taken.Release()
	return taken.Persist(sink{&raft.DiscardSnapshotSink{}, w})
}

// sink passes a snapshot on to a writer.
type sink struct {
	raft.SnapshotSink
	to io.Writer
}

func (s sink) Write(p []byte) (int, error) { return s.to.Write(p) }

func (r *rollup) eventually(what string, holds func() bool) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), timeout)
	defer cancel()
	for ; !holds(); time.Sleep(20 * time.Millisecond) {
		if ctx.Err() != nil {
			r.t.Fatalf("waited in vain until %s", what)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
