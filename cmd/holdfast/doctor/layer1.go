package doctor

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

const (
	endpointsKey = "l1.endpoints"
	contractKey  = "l1.contract"
	// fewAnchors is the number of anchors that an account must be able to pay for. With less the finding is a fault.
	fewAnchors = 100
	// oldBlock is the largest age of the newest block of a public chain. If the block is older, a node or a clock is
	// wrong.
	oldBlock = 5 * time.Minute
)

// layer1 checks the endpoints. If enough of them serve the chain, it also checks the contract and the accounts.
func (x *examination) layer1(ctx context.Context) []Finding {
	switch {
	case !x.cfg.Anchoring():
		return []Finding{good(endpointsKey, "none: batches are archived and not anchored")}
	case x.l1Err != nil:
		return []Finding{wrong(endpointsKey, "correct l1.endpoints", "%v", x.l1Err)}
	}
	var out []Finding
	serving := 0
	for i, s := range x.l1.Survey(ctx, x.cfg.ContractAddress()) {
		out = append(out, x.endpoint(fmt.Sprintf("%s[%d]", endpointsKey, i), s)...)
		if s.Err == nil {
			serving++
		}
	}
	if need := x.cfg.L1.EffectiveQuorum(); serving < need {
		return append(out, note(contractKey, "not examined: this needs %d endpoint(s) that serve chain %d", need, x.cfg.L1.ChainID))
	}
	there, found := x.contract(ctx)
	if out = append(out, found...); there {
		out = append(out, x.anchoring(ctx)...)
	}
	return out
}

// endpoint checks the abilities of an endpoint.
func (x *examination) endpoint(key string, s layer1.Survey) (out []Finding) {
	if s.Err != nil {
		if chain, ok := errors.AsType[*layer1.WrongChainError](s.Err); ok {
			return []Finding{wrong(key, "correct the endpoint's URL or l1.chain_id", "%s serves chain %d, and l1.chain_id is %d", s.Endpoint, chain.Got, chain.Want)}
		}
		return []Finding{wrong(key, "start that node, or correct the endpoint's URL", "%s does not answer: %v", s.Endpoint, s.Err)}
	}
	const other = "use another endpoint, or another plan of this provider"
	if s.LogBlocks == 0 {
		out = append(out, wrong(key, other, "%s answers no query for logs (eth_getLogs), so replicas would not see deposits", s.Endpoint))
	}
	if s.States < min(x.cfg.L1.Confirmations, s.Latest.Number) {
		out = append(out, wrong(key, other, "%s does not know the states of the last %d blocks (l1.confirmations)", s.Endpoint, x.cfg.L1.Confirmations))
	}
	if s.Finalized == nil {
		out = append(out, wrong(key, "wait if the chain is new; otherwise "+other, "%s reports no finalized block, and without one deposits are not credited", s.Endpoint))
	}
	if !s.BlobFees && x.cfg.DA.Primary == "blob" {
		out = append(out, wrong(key, "use another endpoint, or set da.primary to calldata", "%s does not know blobs (eth_blobBaseFee)", s.Endpoint))
	}
	if age := time.Since(time.UnixMilli(s.Latest.TimeMs)); age.Abs() > oldBlock && !layer1.IsDevelopmentChain(x.cfg.L1.ChainID) {
		out = append(out, wrong(key, "compare this host's clock with others; if it is right, check whether that node follows the chain",
			"the newest block of %s has a time that differs from this host's clock by %s", s.Endpoint, age.Abs().Round(time.Second)))
	}
	if len(out) == 0 {
		out = append(out, good(key, "%s", describe(s)))
	}
	return out
}

// describe lists the abilities of an endpoint.
func describe(s layer1.Survey) string {
	words := []string{fmt.Sprintf("%s is at block %d", s.Endpoint, s.Latest.Number)}
	if s.Version != "" {
		words[0] = fmt.Sprintf("%s runs %s, at block %d", s.Endpoint, s.Version, s.Latest.Number)
	}
	if s.Safe == nil {
		words = append(words, "no safe block")
	} else {
		words = append(words, fmt.Sprintf("safe %d", s.Safe.Number))
	}
	words = append(words, fmt.Sprintf("finalized %d", s.Finalized.Number),
		fmt.Sprintf("logs of %d blocks in %s", s.LogBlocks, s.LogTime.Round(time.Millisecond/10)))
	if s.States == math.MaxUint64 {
		words = append(words, "all states")
	} else {
		words = append(words, fmt.Sprintf("states of the last %d blocks or more", s.States))
	}
	if !s.BlobFees {
		words = append(words, "no blobs")
	}
	return strings.Join(words, ", ")
}

const lastEpochRemedy = "another program has used the submitter's key: replace it (`holdfast contract roles`); " +
	"`holdfast recover quorum` with the guardian's key begins a new lineage, whose epochs start at 0"

// contract checks the contract. there is false if the contract cannot be read.
func (x *examination) contract(ctx context.Context) (there bool, _ []Finding) {
	address := fmt.Sprintf("0x%x", x.cfg.ContractAddress())
	c := layer1.NewContract(x.l1, x.cfg.ContractAddress())
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if errors.Is(err, layer1.ErrNoContract) {
		return false, []Finding{wrong(contractKey, "correct l1.contract; `holdfast init --l1` deploys a contract", "there is no Holdfast contract at %s on chain %d", address, x.cfg.L1.ChainID)}
	}
	if err != nil {
		return false, []Finding{wrong(contractKey, "correct the endpoints first", "%s cannot be read: %v", address, err)}
	}
	state := seen.State
	var out []Finding
	if state.PausedSince != 0 {
		out = append(out, wrong(contractKey, "the contract's owner can end the pause: `holdfast contract unpause`", "%s is paused since %s",
			address, time.Unix(int64(state.PausedSince), 0).UTC().Format(time.DateTime)))
	}
	if own := x.directory.Lineage; own != ([16]byte{}) && state.Lineage != ([16]byte{}) && own != state.Lineage {
		out = append(out, wrong(contractKey, "after a recovery the contract's guardian must hand it over: `holdfast contract take-over`; otherwise correct l1.contract or node.data_dir",
			"%s holds the batches of lineage %x, and node.data_dir those of %x", address, state.Lineage, own))
	}
	if err = c.CheckNotFrozen(ctx); errors.Is(err, cursor.ErrFrozen) {
		out = append(out, wrong(contractKey, "see deploy/manual/runbooks/HoldfastContractFrozen.md", "%v", err))
	}
	if err = node.CheckMode(ctx, x.cfg, c); errors.Is(err, manager.ErrRollupMode) {
		out = append(out, wrong("da.primary", "correct the section da; the replica does not start with it", "%v", err))
	}
	if state.Epoch == math.MaxUint64 {
		out = append(out, wrong(contractKey, lastEpochRemedy,
			"the epoch of %s is at its highest value: anchoring continues, but the contract no longer fences old leaders",
			address))
	}
	if len(out) == 0 {
		out = append(out, good(contractKey, "%s holds %d batches, %d of them verified", address, state.LastCommitted, state.LastVerified))
	}
	return true, out
}

// program compares the contract's verifiers with this replica's configuration.
func (x *examination) program(ctx context.Context) Finding {
	const key = "zkvm.proofs"
	fault := func(err error) Finding {
		return wrong(key, "set zkvm.proofs, zkvm.keys and zkvm.program to the proof system and the programs of the contract's verifier", "%v", err)
	}
	c := layer1.NewContract(x.l1, x.cfg.ContractAddress())
	keys := map[uint32][32]byte{}
	if system := x.cfg.ZKVM.System(); system == 0 {
		for _, v := range zkvm.Versions() {
			keys[v] = [32]byte{}
		}
	} else {
		var err error
		if _, keys, err = node.OpenRegistry(x.cfg); err != nil {
			return fault(err)
		}
	}
	scheduled := 0
	for version := range keys {
		p, err := c.Program(ctx, version)
		switch {
		case err != nil:
			return fault(err)
		case p.Kind == layer1.AdapterNone: // it may be scheduled later
			continue
		case x.cfg.ZKVM.System() != 0:
			err = (&manager.ProofsConfig{System: x.cfg.ZKVM.System(), Programs: keys, Rehearsal: x.cfg.ZKVM.Rehearsal}).Check(p)
		case p.Kind != layer1.AdapterExecution:
			err = fmt.Errorf("the contract needs proofs by %[2]s for program version %[1]d, but zkvm.proofs is %[3]s", version, p.Kind, x.cfg.ZKVM.Proofs)
		}
		if err != nil {
			return fault(err)
		}
		scheduled++
	}
	if scheduled == 0 {
		return fault(errors.New("the contract verifies no program version that this program runs"))
	}
	if x.cfg.ZKVM.Rehearsal {
		return good(key, "the replicas verify by %s, and the contract verifies nothing (zkvm.rehearsal)", x.cfg.ZKVM.Proofs)
	}
	return good(key, "the contract verifies by %s, as configured", x.cfg.ZKVM.Proofs)
}

// anchoring checks the verifier, the submitter and the prover.
func (x *examination) anchoring(ctx context.Context) []Finding {
	var fork cost.Fork
	prices, err := x.l1.Fees(ctx, 1)
	if err == nil {
		fork, err = x.l1.Fork(ctx, layer1.Latest)
	}
	if err != nil {
		return []Finding{wrong(endpointsKey, "use another endpoint", "the fees of the next block cannot be read: %v", err)}
	}
	batches := x.cfg.L1.BatchesPerAnchor
	proofs := make([][]byte, batches)
	if x.cfg.ZKVM.System() != 0 {
		for i := range proofs {
			proofs[i] = []byte{0} // any proof will do for an estimate
		}
	}
	model := cost.Model{}.Under(fork)
	commit := model.Estimate(cost.CommitWork(nil, batches, 0)).Wei(prices.Next())
	verify := model.Estimate(cost.VerifyWork(nil, proofs, layer1.ContractVersion2)).Wei(prices.Next())
	out := make([]Finding, 3)
	var all sync.WaitGroup
	all.Go(func() { out[0] = x.program(ctx) })
	all.Go(func() { out[1] = x.account(ctx, "l1.submitter_key", x.cfg.L1.SubmitterKey, cursor.Commit, commit) })
	all.Go(func() { out[2] = x.account(ctx, "l1.prover_key", x.cfg.L1.ProverKey, cursor.Verify, verify) })
	all.Wait()
	if x.cfg.L1.PublisherKey.Given() {
		out = append(out, x.publisher(ctx))
	}
	return out
}

// publisher checks the account that pays for checkpoints on L1.
func (x *examination) publisher(ctx context.Context) Finding {
	const key = "l1.publisher_key"
	seen, err := layer1.NewContract(x.l1, x.cfg.ContractAddress()).Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return wrong(key, "use another endpoint", "%v", err)
	}
	signer, err := node.Publisher(x.cfg, seen.State.Submitter, seen.State.Prover)
	if err != nil {
		return wrong(key, "name the key of a third account, which this user can read", "%v", err)
	}
	address := fmt.Sprintf("0x%x", signer.Address())
	switch balance, failed := x.l1.Balance(ctx, signer.Address(), layer1.Latest); {
	case failed != nil:
		return wrong(key, "use another endpoint", "%v", failed)
	case balance.Sign() == 0:
		return wrong(key, "send ether to "+address, "%s has no funds on chain %d", address, x.cfg.L1.ChainID)
	default:
		return good(key, "%s has %s ether", address, cost.Ether(balance))
	}
}

// account makes the same checks as a leader before it anchors. It also estimates how many anchors the account can pay
// for.
func (x *examination) account(ctx context.Context, key string, named config.Key, kind cursor.Kind, each *big.Int) Finding {
	signer, err := node.Signer(named)
	if err != nil {
		return wrong(key, "name a key that this user can read", "%v", err)
	}
	address := fmt.Sprintf("0x%x", signer.Address())
	m, err := anchoring.NewTxManager(anchoring.TxConfig{Kind: kind, Contract: x.cfg.ContractAddress()}, x.l1, signer, nil, nil, nil)
	if err == nil {
		err = m.Check(ctx)
	}
	role, otherRole := errors.AsType[*anchoring.RoleError](err)
	switch {
	case errors.Is(err, anchoring.ErrNoFunds):
		return wrong(key, "send ether to "+address, "%s has no funds on chain %d", address, x.cfg.L1.ChainID)
	case otherRole:
		return wrong(key, "name that account's key, or have the contract's owner change the role: `holdfast contract roles`",
			"%s may not send this kind of anchor: the contract accepts it only from 0x%x", address, role.Got)
	case err != nil:
		return wrong(key, "check that the signer runs and has the key of that account", "%s cannot anchor: %v", address, err)
	}
	balance, err := x.l1.Balance(ctx, signer.Address(), layer1.Latest)
	if err != nil {
		return wrong(key, "use another endpoint", "%v", err)
	}
	if few := new(big.Int).Mul(each, big.NewInt(fewAnchors)); balance.Cmp(few) < 0 {
		return wrong(key, "send ether to "+address, "%s has %s ether, which pays for fewer than %d anchors at the present fees", address, cost.Ether(balance), fewAnchors)
	}
	return good(key, "%s may anchor and has %s ether", address, cost.Ether(balance))
}
