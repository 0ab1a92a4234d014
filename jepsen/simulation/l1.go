package simulation

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

const (
	blockTime = time.Second
	// anchorDepth is less than a reorganization's depth may be, so that batches which count as committed are reorged
	// out.
	anchorDepth = 2
)

// account is one on L1 that signs its transactions.
type account struct {
	layer1.Signer
	key byte
}

var (
	firstSubmitter, newSubmitter = newAccount(1), newAccount(5)
	verifier, guardian, owner    = newAccount(2), newAccount(3), newAccount(4)
	// The chain impersonates these two, like the traders. stranger owns no account.
	user, stranger = common.Address{0xa2}, common.Address{0xa3}
)

// holdfast2 has what version 2 of the contract adds.
var holdfast, holdfast2 = contract.NewHoldfast(), contract.NewHoldfast2()

// isAnchor reports whether one of the cluster's accounts has sent a transaction.
func isAnchor(tx *chain.Tx) bool { return commits(tx) || tx.From == verifier.Address() }

func commits(tx *chain.Tx) bool {
	return tx.From == firstSubmitter.Address() || tx.From == newSubmitter.Address()
}

// governs reports whether the guardian or the owner has sent a transaction.
func governs(tx *chain.Tx) bool { return tx.From == guardian.Address() || tx.From == owner.Address() }

func newAccount(key byte) account {
	s, err := signer.NewKey([32]byte{31: key})
	if err != nil {
		panic(err) // the key is valid
	}
	return account{s, key}
}

// l1 is the chain with the real contract, and its block producer.
type l1 struct {
	sim       *simulation
	address   common.Address            // of the contract
	assets    map[common.Address]uint32 // by token
	hosts     []string                  // of the endpoints
	dishonest atomic.Pointer[misbehaviour]

	mu           sync.Mutex // guards the fields below, and every block
	chain        *chain.Chain
	states       map[*chain.Block]*contractState
	deposits     map[common.Hash]transfer
	irrevocable  []*chain.Tx             // commits that were mined on any branch, and what a lost cluster left in the pool
	orphan       *chain.Block            // the head before the newest reorganization
	syncedTo     *chain.Block            // the head of all endpoints while they catch up with the chain; otherwise nil
	shown        []*ledger.Contract      // at the heads that endpoints have served since the newest recovery began
	deploying    bool                    // each transaction is mined at once
	stopped      bool                    // only an incident makes blocks
	steady       bool                    // only an incident makes reorgs
	withholding  bool                    // no block takes a transaction of the submitter
	pricedOut    bool                    // the base fee stays high until the submitter has paid it
	finalAtLeast uint64                  // a block that was final before a reorganization, or on a forged branch
	unreachable  bool                    // no replica reaches an endpoint, while blocks continue
	dropping     bool                    // endpoints accept transactions and drop them
	stalled      map[string]*chain.Block // the head of each endpoint that does not follow the chain
}

func newL1(s *simulation) *l1 {
	return &l1{
		sim: s, chain: chain.New(firstSubmitter.Address(), newSubmitter.Address(), verifier.Address(),
			guardian.Address(), owner.Address()),
		assets: map[common.Address]uint32{}, states: map[*chain.Block]*contractState{},
		deposits: map[common.Hash]transfer{}, stalled: map[string]*chain.Block{}, deploying: true,
	}
}

// deploy deploys the contract, and a token for each asset of the import, whose address it writes into setup. It funds
// the contract with the imported balances.
func (l *l1) deploy(ctx context.Context, setup []command.Transition) error {
	if err := l.deployContract(ctx); err != nil {
		return fmt.Errorf("deploy: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deploying = false
	funds := map[uint32]uint64{}
	for _, t := range setup {
		if t.Kind == command.ImportBalance {
			funds[t.Asset] += t.Amount
		}
	}
	for i, t := range setup {
		if t.Kind == command.RegisterAsset {
			setup[i].Address = command.Address(l.deployToken(t.Asset, funds[t.Asset]))
		}
	}
	l.states[l.chain.Head()] = newContractState()
	for range chain.FinalityDepth { // no reorganization reaches the deployment
		l.extend()
	}
	return nil
}

// execute mines one transaction of the deployment, and returns the contract that it created, if any.
func (l *l1) execute(from common.Address, to *common.Address, data ...[]byte) common.Address {
	l.chain.Impersonate(from, to, slices.Concat(data...))
	r := l.chain.Mine(func(*chain.Tx) bool { return true }).Receipts[0]
	if r.Failed() {
		panic(fmt.Errorf("deploy: %w: %x", r.Err, r.Revert()))
	}
	return r.Created
}

func (l *l1) deployContract(ctx context.Context) error {
	s := l.sim
	client, err := layer1.NewClient(layer1.ClientConfig{ChainID: chain.ID, Endpoints: []string{"http://" + l.hosts[0]}})
	if err != nil {
		return err
	}
	defer client.Close()
	terms := layer1.DeployParams{
		Owner: owner.Address(), Submitter: firstSubmitter.Address(), Prover: verifier.Address(),
		Guardian:       guardian.Address(),
		ProgramVersion: uint32(s.program), ContractVersion: uint32(s.program),
	}
	if s.program >= state.Version2 {
		terms.ExitDeadline, terms.Rollup = runLimit, s.primary == inCallData
	}
	id, err := zkvm.ID(terms.ProgramVersion)
	if err == nil && s.proved {
		terms.Verifier, err = layer1.DeployDevelopmentVerifier(ctx, client, owner, develop.Program(id))
	}
	if err != nil {
		return err
	}
	deployed, err := layer1.Deploy(ctx, client, owner, terms)
	l.address = deployed.Contract
	return err
}

func (l *l1) deployToken(asset uint32, funds uint64) common.Address {
	token, plenty := l.execute(owner.Address(), nil, testdata.Code("TestToken")), common.Hash{16: 1}
	l.assets[token] = asset
	l.execute(owner.Address(), &token, tokenCall("mint(address,uint256)", user), plenty[:])
	l.execute(user, &token, tokenCall("approve(address,uint256)", l.address), plenty[:])
	l.execute(owner.Address(), &l.address, holdfast.PackListToken(asset, token, 0))
	l.execute(user, &l.address, holdfast.PackFundToken(token, new(big.Int).SetUint64(funds), 0))
	return token
}

// tokenCall returns the call data of a token's method, up to its first argument.
func tokenCall(signature string, account common.Address) []byte {
	return append(crypto.Keccak256([]byte(signature))[:4], common.LeftPadBytes(account[:], 32)...)
}

// with runs do under the lock. do must not sleep.
func (l *l1) with(do func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	do()
}

// mine adds a block, now and then on another branch.
func (l *l1) mine(reorganize bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch d := l.sim.random; {
	case l.stopped:
	case reorganize && !l.steady && d.chance(18):
		l.reorganize(uint64(1 + d.below(chain.FinalityDepth-1)))
	default:
		l.extend()
	}
}

// reorganize replaces the newest blocks by a branch that is one block longer, and never has the dropped
// transactions. mu is held.
func (l *l1) reorganize(depth uint64, dropped ...*chain.Tx) {
	l.sim.count(reorg)
	l.orphan = l.chain.Head()
	// The chain is shorter until the branch has grown. On the real clock, the ledger checks answers meanwhile.
	l.finalAtLeast = max(l.finalAtLeast, l.orphan.Ancestor(chain.FinalityDepth).Number)
	l.requeue(slices.DeleteFunc(l.chain.Unwind(depth), func(r *chain.Receipt) bool {
		return slices.Contains(dropped, r.Tx)
	}))
	l.switches(l.orphan, l.chain.Head())
	for range depth + 1 {
		l.extend()
	}
}

// switches notes that the cluster may see L1 go back from one block to an earlier one. mu is held.
func (l *l1) switches(from, to *chain.Block) {
	l.sim.ledger.PermitOrphans(&l.states[from].Contract, &l.states[to].Contract)
}

// extend mines a block, which leaves out a fifth of the transactions.
func (l *l1) extend() {
	b := l.chain.Mine(func(tx *chain.Tx) bool { return !l.sim.random.chance(20) && (!l.withholding || !commits(tx)) })
	if l.pricedOut && slices.ContainsFunc(b.Receipts, func(r *chain.Receipt) bool { return commits(r.Tx) }) {
		l.pricedOut, l.chain.BaseFee = false, params.GWei
	}
	l.record(b)
	l.sim.must(l.probeContract(l.states[b]))
}

// requeue returns orphaned transactions to the pool, the users' in another order, and drops some for good. Where
// deposits are credited before they are final, they come back with other amounts, and exit requests do not come back.
// So the batches that the cluster rolls back never fit the contract again, and no operator has to reconcile.
func (l *l1) requeue(orphaned []*chain.Receipt) {
	d := l.sim.random
	for len(orphaned) > 0 {
		i := d.below(len(orphaned))
		tx := orphaned[i].Tx
		orphaned = slices.Delete(orphaned, i, i+1)
		if isAnchor(tx) {
			l.sim.count(anchorReorged)
		}
		switch t, isDeposit := l.deposits[tx.Hash]; {
		case governs(tx):
			_ = l.chain.Submit(tx) // its sender has seen it in a block, and relies on it
		case d.chance(30):
		case isAnchor(tx):
			_ = l.chain.Submit(tx) // refused if the pool has a replacement
		case isDeposit:
			if l.sim.earlyCredit {
				t.amount++
			}
			l.deposit(t)
		case tx.From == user || !l.sim.earlyCredit:
			l.chain.Impersonate(tx.From, tx.To, tx.Data)
		}
	}
}

// state returns the contract's state at the head.
func (l *l1) state() *contractState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.states[l.chain.Head()]
}

// governing reports whether a transaction of the guardian or the owner is not final yet.
func (l *l1) governing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for depth := range uint64(chain.FinalityDepth) {
		if slices.ContainsFunc(l.chain.Head().Ancestor(depth).Receipts, func(r *chain.Receipt) bool { return governs(r.Tx) }) {
			return true
		}
	}
	return slices.ContainsFunc(l.chain.Pending(), governs)
}
