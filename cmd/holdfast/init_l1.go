package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Bounds of the deployment: a few blocks of a slow development chain, or seven transactions on a busy real one.
const (
	initTimeout          = 2 * time.Minute
	realChainInitTimeout = 20 * time.Minute
)

// l1Timeout bounds everything that init does on L1. least is --timeout.
func (f *initFlags) l1Timeout(least time.Duration) time.Duration {
	if f.production || !layer1.IsDevelopmentChain(f.chainID) {
		least = max(least, realChainInitTimeout)
	}
	return max(least, initTimeout) + f.wait
}

// initL1 reads or makes the keys, reads or deploys the contract, and writes both into base.
func initL1(
	ctx context.Context, out *output, f initFlags, dir string, begin *initialBook, base *config.Config, report *initReport,
) error {
	endpoint := config.Endpoint(f.l1)
	u, err := endpoint.Resolve()
	if err != nil {
		return usage("--l1: %v", err)
	}
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{u}, ChainID: f.chainID})
	if err != nil {
		return usage("--l1: %v", err)
	}
	defer client.Close()
	if err = awaitChain(ctx, client, f.wait); err != nil {
		return fmt.Errorf("ask the L1 for its chain: %w", err)
	}
	base.L1.Endpoints, base.L1.ChainID = []config.Endpoint{endpoint}, f.chainID
	submitter, err := takeKey("--submitter-key", f.keys[0], filepath.Join(dir, "submitter.key"), &base.L1.SubmitterKey)
	if err != nil {
		return err
	}
	prover, err := takeKey("--prover-key", f.keys[1], filepath.Join(dir, "prover.key"), &base.L1.ProverKey)
	if err != nil {
		return err
	}
	if submitter.Address() == prover.Address() {
		return usage("%v", layer1.ErrSharedAccount)
	}
	report.Submitter, report.Prover = addressText(submitter.Address()), addressText(prover.Address())
	if err = checkFunded(ctx, client, submitter.Address(), prover.Address()); err != nil {
		return err
	}
	warnOfBeacon(ctx, out, client, base)
	if f.contract == "" {
		if f.terms.rollup && f.beacon == "" {
			base.DA.Primary = da.ProviderCalldata.String()
		}
		return initContract(ctx, out, &f, client, begin, base, submitter, prover.Address(), report)
	}
	base.L1.Contract, report.Contract = f.contract, f.contract
	if err = joinContract(ctx, out, client, begin, base, submitter.Address(), prover.Address()); err != nil {
		return err
	}
	err = followTerms(ctx, layer1.NewContract(client, base.ContractAddress()), &f.proofs, base)
	if err != nil || !f.production {
		return err
	}
	d, err := production.Read(ctx, client, f.replicaConfig(base, 0))
	if err != nil {
		return err
	}
	return refuseLacks(out, d)
}

// awaitChain repeats the request until the L1 answers, for at most limit.
func awaitChain(ctx context.Context, client *layer1.Client, limit time.Duration) error {
	begun := time.Now()
	for {
		err := client.CheckChain(ctx)
		if err == nil || is[*layer1.WrongChainError](err) || time.Since(begun) >= limit {
			return err
		}
		if pause(ctx, time.Second); ctx.Err() != nil {
			return err
		}
	}
}

// checkFunded returns an error if one of the accounts has no ether.
func checkFunded(ctx context.Context, client *layer1.Client, accounts ...[20]byte) error {
	var unfunded []string
	for _, account := range accounts {
		balance, err := client.Balance(ctx, account, layer1.Latest)
		if err != nil {
			return err
		}
		if balance.Sign() == 0 {
			unfunded = append(unfunded, addressText(account))
		}
	}
	if len(unfunded) > 0 {
		return fmt.Errorf("no funds on chain %d: send ether to %s, then run init again; it uses the same keys", client.ChainID(), strings.Join(unfunded, " and to "))
	}
	return nil
}

// deployParams returns the roles and the terms of the contract that init deploys.
func (f *initFlags) deployParams(submitter, prover [20]byte) (layer1.DeployParams, error) {
	p := layer1.DeployParams{Owner: submitter, Submitter: submitter, Prover: prover, ProgramVersion: f.proofs.programVersion}
	if err := addressFlag("--owner", f.owner, &p.Owner); err != nil {
		return p, err
	}
	p.Guardian = p.Owner
	if err := addressFlag("--guardian", f.guardian, &p.Guardian); err != nil {
		return p, err
	}
	err := f.terms.apply(&p)
	if f.production { // a rehearsal on a development chain gets the same delay and deadline
		const mainnet = 1
		p = p.WithDefaults(mainnet)
	}
	return p, err
}

// initContract deploys the contract.
func initContract(ctx context.Context, out *output, f *initFlags, client *layer1.Client, begin *initialBook, base *config.Config,
	submitter layer1.Signer, prover [20]byte, report *initReport,
) error {
	p, err := f.deployParams(submitter.Address(), prover)
	if err != nil {
		return err
	}
	p.GenesisRoot = begin.root()
	if err = f.checkPlanned(ctx, out, client, base, p); err != nil {
		return err
	}
	if begin != nil { // an archive that cannot take the book is found before the contract is paid for
		set, failed := makeArchive(ctx, base)
		if failed != nil {
			return failed
		}
		_ = set.Close() // nothing was written
	}
	out.progress("deploying the contract on chain %d from %s", f.chainID, report.Submitter)
	if report.Verifier, p.Verifier, err = f.proofs.deploy(ctx, out, client, submitter); err != nil {
		return err
	}
	if p.Spare, err = f.proofs.deploySpare(ctx, out, client, submitter, report.Verifier); err != nil {
		return err
	}
	d, err := layer1.Deploy(ctx, client, submitter, p)
	base.L1.Contract = addressText(d.Contract)
	report.Contract = base.L1.Contract
	return err
}

// followTerms makes the configuration fit the contract: its program version, and its rollup mode.
func followTerms(ctx context.Context, contract *layer1.Contract, policy *policyFlags, base *config.Config) error {
	terms, err := contract.Terms(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	if terms.Frozen {
		return usage("--contract is frozen for good: no cluster can anchor on it")
	}
	if terms.Rollup && len(base.DA.Beacon) == 0 {
		base.DA.Primary = da.ProviderCalldata.String()
	}
	// Without --program the contract decides. So it does for a bare key, unless that is of a later version.
	if !policy.versionNamed && (policy.program == "" || policy.programVersion == zkvm.FirstVersion) {
		base.ZKVM.GenesisVersion = 0
	}
	base.ZKVM.GenesisVersion, err = node.FirstProgram(ctx, contract, base)
	if errors.Is(err, node.ErrNoVerifier) {
		return usage("%v for program version %d: name another with --program",
			node.ErrNoVerifier, policy.programVersion)
	}
	if err != nil || !policy.real() {
		return err
	}
	p := &base.ZKVM.Program[0]
	if p.Version = base.ZKVM.GenesisVersion; policy.program == "" {
		p.Key, err = policy.ownKey(p.Version)
	}
	return err
}

// joinContract checks an existing contract. It only reports other roles, because the owner can still change them.
func joinContract(
	ctx context.Context, out *output, client *layer1.Client, begin *initialBook, base *config.Config, submitter, prover [20]byte,
) error {
	if _, err := config.ParseAddress(base.L1.Contract); err != nil {
		return usage("--contract %v", err)
	}
	contract := layer1.NewContract(client, base.ContractAddress())
	now, err := contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	if now.State.Submitter != submitter || now.State.Prover != prover {
		out.progress("the contract has another submitter or prover; before this cluster can anchor, the contract's owner must run `holdfast contract roles --submitter %s --prover %s`",
			addressText(submitter), addressText(prover))
	}
	if err = probeContract(ctx, out, contract, now.State.LastCommitted > 0); err != nil || begin == nil {
		return err
	}
	return begin.fits(ctx, contract)
}

// probeContract warns of each unusable verifier of an existing contract. It refuses a contract that has no other, unless
// its history has begun: that one may need new replicas to be recovered.
func probeContract(ctx context.Context, out *output, contract *layer1.Contract, begun bool) error {
	usable := false
	for _, version := range zkvm.Versions() {
		adapters, _, err := contract.Adapters(ctx, version)
		if err != nil {
			return err
		}
		for _, adapter := range adapters {
			if err = contract.Probe(ctx, adapter); err != nil {
				out.progress("warning: %v", err)
			}
			usable = usable || !errors.Is(err, layer1.ErrUnusableVerifier)
		}
	}
	if !usable && !begun {
		return usage("--contract has no usable verifier for a program of this build: deploy another contract")
	}
	return nil
}
