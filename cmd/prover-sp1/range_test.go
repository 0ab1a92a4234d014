package prover_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

const rangeProgram = 2

// tradeRange is the first two batches of a rollup: an order that rests, and one that trades with it. It is the same on
// every machine, and so is the address of its contract on the embedded L1.
type tradeRange struct {
	genesis        [32]byte
	headers        []batch.Header
	deployment     guest.Deployment
	input, journal []byte
}

func newTradeRange(t *testing.T) *tradeRange {
	t.Helper()
	records := tree.New(tree.Options{})
	store, trades := state.NewTreeStore(records, state.NewMapIndex()), 0
	seal := func(ts ...command.Transition) (_ *tree.View, accepted []command.Transition) {
		for i := range ts {
			var r state.Receipt
			if accepted = state.Rules(rangeProgram).Apply(store, &ts[i], &r, accepted); r.Code != state.Accepted {
				t.Fatalf("%+v: %v", ts[i], r.Code)
			}
			trades += len(r.Fills)
		}
		version, _ := records.Seal()
		view, err := records.View(version)
		must(t, err)
		t.Cleanup(view.Close)
		return view, accepted
	}
	pre, _ := seal(
		command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 2, Address: command.Address{1}},
		command.Transition{Kind: command.RegisterAsset, Asset: 2, Decimals: 2, Address: command.Address{2}},
		command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 10, Lot: 100, TakerFee: 500},
		command.Transition{Kind: command.ImportAccount, Account: 1, Address: command.Address{11}},
		command.Transition{Kind: command.ImportAccount, Account: 2, Address: command.Address{12}},
		command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 1 << 40},
		command.Transition{Kind: command.ImportBalance, Account: 2, Asset: 2, Amount: 1 << 40},
		command.Transition{Kind: command.EndImport})
	x := &tradeRange{genesis: pre.Root(), input: guest.AppendRangePrefix(nil, 2), deployment: guest.Deployment{
		ChainID: embedded.DefaultChainID, Contract: command.Address(crypto.CreateAddress(embedded.DevAddress(0), 0)),
	}}
	for i, side := range []command.Side{command.Ask, command.Bid} {
		post, accepted := seal(command.Transition{
			Kind: command.Place, Market: 1, Account: uint64(1 + i), Side: side, Price: 50_000, Size: 100,
		})
		x.add(t, pre, post, accepted)
		pre = post
	}
	if trades != 1 {
		t.Fatalf("the range has %d trades", trades)
	}
	journal := zkvm.ExpectedRange(x.headers[0], x.headers[1], x.deployment)
	x.journal = journal.Append(nil)
	return x
}

// add adds the batch between two versions of the state.
func (x *tradeRange) add(t *testing.T, pre, post *tree.View, accepted []command.Transition) {
	t.Helper()
	before, err := state.ReadCounters(pre)
	must(t, err)
	payload := batch.EncodePayload(nil, accepted)
	h := batch.Header{
		Lineage: [16]byte{1}, Number: uint64(1 + len(x.headers)), PreRoot: pre.Root(), PostRoot: post.Root(),
		PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload), Transitions: uint32(len(accepted)),
		FirstSequence: before.Sequence + 1, LastSequence: before.Sequence + uint64(len(accepted)),
		WithdrawalsRoot: batch.WithdrawalsRoot(nil), ProgramVersion: rangeProgram,
	}
	if h.Number > 1 {
		h.ParentHash = x.headers[h.Number-2].Hash()
	}
	input, err := zkvm.Input(pre, post, h, payload, x.deployment)
	must(t, err)
	x.headers, x.input = append(x.headers, h), guest.AppendRangeBatch(x.input, input)
}

// commit deploys the contract with the verifier of a key, and commits the range. verify sends it a proof of the range.
func (x *tradeRange) commit(t *testing.T, key proof.Key, program [32]byte) (verify func(proof []byte) error) {
	t.Helper()
	const owner, submitter, verifies, guardian = 0, 1, 2, 3
	ctx := t.Context()
	chain, err := embedded.Start(ctx, embedded.Config{Interval: 50 * time.Millisecond, AllStates: true})
	must(t, err)
	t.Cleanup(func() { must(t, chain.Close()) })
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute,
	})
	must(t, err)
	t.Cleanup(client.Close)
	as := func(account int) layer1.Signer {
		signer, failed := layer1.NewKeySigner(embedded.DevKey(account))
		must(t, failed)
		return signer
	}
	versions, err := key.OnChain()
	must(t, err)
	verifier, err := layer1.DeployVerifier(ctx, client, as(guardian), versions[0], program, [20]byte{})
	must(t, err)
	d, err := layer1.Deploy(ctx, client, as(owner), layer1.DeployParams{
		Owner: embedded.DevAddress(owner), Submitter: embedded.DevAddress(submitter), Prover: embedded.DevAddress(verifies),
		Guardian: embedded.DevAddress(guardian), GenesisRoot: x.genesis, Verifier: verifier.Adapter,
		ProgramVersion: rangeProgram, ContractVersion: layer1.ContractVersion2,
	})
	must(t, err)
	var headers [][]byte
	var refs []contract.DaRef
	for _, h := range x.headers {
		headers = append(headers, h.Append(nil))
		refs = append(refs, contract.DaRef{Provider: 1, Commitment: h.PayloadHash, Size: 1}) // in the archive
	}
	commit := contract.NewHoldfast().PackCommitBatches(1, headers, refs)
	_, err = layer1.Transact(ctx, client, as(submitter), &d.Contract, nil, commit)
	must(t, err)
	return func(p []byte) error {
		call := contract.NewHoldfast2().PackVerifyRange(headers[1], p)
		r, failed := layer1.Transact(ctx, client, as(verifies), &d.Contract, nil, call)
		if failed != nil {
			return failed
		}
		seen, failed := layer1.NewContract(client, d.Contract).Inspect(ctx, 2, layer1.AtNumber(r.Block))
		if failed != nil || !seen.Verified() {
			t.Fatalf("the contract took the proof, and batch 2 is not verified: %v", failed)
		}
		return nil
	}
}

// sp1Key returns the key of the range's program.
func sp1Key(t *testing.T) [32]byte {
	t.Helper()
	text, err := zkvm.SP1Key(rangeProgram)
	must(t, err)
	key, err := hex.DecodeString(text[2:])
	must(t, err)
	return [32]byte(key)
}

// A worker's development prover executes a range batch by batch, and proves only the journal that results.
func TestDevelopmentProverTakesTheRange(t *testing.T) {
	x := newTradeRange(t)
	job := prover.Job{
		System: "development", First: 1, Batch: 2, Public: x.journal,
		Range: io.NewSectionReader(bytes.NewReader(x.input), 0, int64(len(x.input))),
	}
	_, err := prover.Development{}.Prove(t.Context(), job)
	must(t, err)
	job.Batch = 1
	if _, err = (prover.Development{}).Prove(t.Context(), job); err == nil {
		t.Error("half of the range proves its journal")
	}
}

// The last step of TestProveRange, with the only proof that takes no proving key of SP1.
func TestContractTakesTheRange(t *testing.T) {
	proverPath(t)
	x, program := newTradeRange(t), develop.Program([32]byte{1})
	verify := x.commit(t, develop.Key(), program)
	other, err := develop.Prove(proof.Statement{Program: program, Public: x.journal[1:]})
	must(t, err)
	if verify(other) == nil {
		t.Fatal("the contract takes the proof of another journal")
	}
	right, err := develop.Prove(proof.Statement{Program: program, Public: x.journal})
	must(t, err)
	must(t, verify(right))
}

// Both executors of SP1 give a range the journal that the contract rebuilds, in as many instructions as our interpreter.
func TestExecutorsRunARange(t *testing.T) {
	r, x := programRig(t, rangeProgram), newTradeRange(t)
	elf, _, err := zkvm.SP1Program(rangeProgram)
	must(t, err)
	program, err := rv64im.Load(elf)
	must(t, err)
	want, err := program.Run(t.Context(), x.input)
	must(t, err)
	check := func(t *testing.T, report []byte) {
		t.Helper()
		t.Logf("%s", report)
		var got struct {
			Instructions uint64
			Public       string `json:"public_values"`
		}
		must(t, json.Unmarshal(report, &got))
		if got.Public != hex.EncodeToString(x.journal) || got.Instructions != want.Cycles {
			t.Errorf("want %d instructions and the journal %x", want.Cycles, x.journal)
		}
	}
	check(t, r.output("execute", x.input))
	t.Run("x86", func(t *testing.T) {
		path := os.Getenv("HOLDFAST_SP1_X86")
		if path == "" {
			t.Skip("`make test-prover` builds that executor on Linux for x86-64")
		}
		cmd := exec.CommandContext(t.Context(), path, filepath.Join(r.dir, "sp1.elf"))
		cmd.Stdin, cmd.Stderr = bytes.NewReader(x.input), t.Output()
		report, failed := cmd.Output()
		must(t, failed)
		check(t, report)
	})
}
