package setup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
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
func (f *Options) l1Timeout(least time.Duration) time.Duration {
	if f.Production {
		least = max(least, realChainInitTimeout)
	}
	return max(least, initTimeout) + f.Wait
}

// initL1 reads or makes the keys, reads or deploys the contract, and writes both into base. It returns the book that
// the replicas begin with.
func initL1(
	ctx context.Context, out *output.Printer, f Options, dir string, begin *InitialBook,
	base *config.Config, report *initReport,
) (*InitialBook, error) {
	client, err := f.takeEndpoints(&base.L1)
	if err != nil {
		return nil, exitcode.Usagef("--l1: %v", err)
	}
	defer client.Close()
	if err = awaitChain(ctx, client, f.Wait); err != nil {
		return nil, fmt.Errorf("ask the L1 for its chain: %w", err)
	}
	submitter, err := takeKey("--submitter-key", f.Keys[0], filepath.Join(dir, "submitter.key"), &base.L1.SubmitterKey)
	if err != nil {
		return nil, err
	}
	prover, err := takeKey("--prover-key", f.Keys[1], filepath.Join(dir, "prover.key"), &base.L1.ProverKey)
	if err != nil {
		return nil, err
	}
	if submitter.Address() == prover.Address() {
		return nil, exitcode.Usagef("%v", layer1.ErrSharedAccount)
	}
	report.Submitter, report.Prover = output.AddressText(submitter.Address()), output.AddressText(prover.Address())
	if err = checkFunded(ctx, client, submitter.Address(), prover.Address()); err != nil {
		return nil, err
	}
	warnOfBeacon(ctx, out, client, base)
	if f.Contract == "" {
		if f.Terms.Rollup && f.Beacon == "" {
			base.DA.Primary = da.ProviderCalldata.String()
		}
		return begin, initContract(ctx, out, &f, dir, client, begin, base, submitter, prover.Address(), report)
	}
	base.L1.Contract, report.Contract = f.Contract, f.Contract
	if err = joinContract(ctx, out, client, base, submitter.Address(), prover.Address()); err != nil {
		return nil, err
	}
	contract := layer1.NewContract(client, base.ContractAddress())
	if begin, err = f.bookFor(ctx, contract, begin); err != nil {
		return nil, err
	}
	if err = followTerms(ctx, contract, &f.Proofs, base); err != nil {
		return nil, err
	}
	return begin, f.completeFor(ctx, out, client, dir, base, submitter, report)
}

// completeFor checks the deployment with an existing contract, and gives it a publisher if it needs one.
func (f *Options) completeFor(
	ctx context.Context, out *output.Printer, client *layer1.Client, dir string, base *config.Config,
	submitter layer1.Signer, report *initReport,
) error {
	d, err := production.Read(ctx, client, base)
	if err != nil {
		return err
	}
	publisher, err := takePublisher(dir, &d.Contract, base, report)
	if d.Config = f.replicaConfig(base, 0); err == nil && f.Production {
		err = deploy.Check(out, d)
	}
	if err != nil || publisher == nil {
		return err
	}
	if d.InUse { // a cluster that still runs would take a transaction of its submitter for a thief's
		out.Progress("send ether to %s, which pays for checkpoints on L1", report.Publisher)
		return nil
	}
	return fundPublisher(ctx, out, client, submitter, publisher.Address())
}

// nextEndpoint matches a comma between two endpoints. Any other comma is part of a URL.
var nextEndpoint = regexp.MustCompile(`\s*,\s*(https?://|env:|file:)`)

func splitEndpoints(list string) (all []config.Endpoint) {
	for name := range strings.SplitSeq(nextEndpoint.ReplaceAllString(list, "\x00$1"), "\x00") {
		all = append(all, config.Endpoint(name))
	}
	return all
}

// takeEndpoints writes the endpoints of --l1 into l1, and returns their client.
func (f *Options) takeEndpoints(l1 *config.L1) (*layer1.Client, error) {
	var urls []string
	for _, name := range splitEndpoints(f.L1) {
		u, err := name.Resolve()
		if err != nil {
			return nil, err
		}
		l1.Endpoints, urls = append(l1.Endpoints, name), append(urls, u)
	}
	l1.ChainID = f.ChainID
	return layer1.NewClient(layer1.ClientConfig{Endpoints: urls, ChainID: f.ChainID})
}

// awaitChain repeats the request until the L1 answers, for at most limit.
func awaitChain(ctx context.Context, client *layer1.Client, limit time.Duration) error {
	begun := time.Now()
	for {
		err := client.CheckChain(ctx)
		if err == nil || errors.As(err, new(*layer1.WrongChainError)) || time.Since(begun) >= limit {
			return err
		}
		if poll.Pause(ctx, time.Second); ctx.Err() != nil {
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
			unfunded = append(unfunded, output.AddressText(account))
		}
	}
	if len(unfunded) > 0 {
		return fmt.Errorf("no funds on chain %d: send ether to %s, then run init again; it uses the same keys", client.ChainID(), strings.Join(unfunded, " and to "))
	}
	return nil
}

// deployParams returns the roles and the terms of the contract that init deploys.
func (f *Options) deployParams(submitter, prover [20]byte) (layer1.DeployParams, error) {
	p := layer1.DeployParams{
		Owner: submitter, Submitter: submitter, Prover: prover, ProgramVersion: f.Proofs.ProgramVersion,
	}
	if err := arg.Address("--owner", f.Owner, &p.Owner); err != nil {
		return p, err
	}
	p.Guardian = p.Owner
	if err := arg.Address("--guardian", f.Guardian, &p.Guardian); err != nil {
		return p, err
	}
	err := f.Terms.Apply(&p)
	if f.Production { // a rehearsal on a development chain gets the same delay and deadline
		const mainnet = 1
		p = p.WithDefaults(mainnet)
	}
	return p, err
}

// initContract deploys the contract.
func initContract(ctx context.Context, out *output.Printer, f *Options, dir string,
	client *layer1.Client, begin *InitialBook, base *config.Config,
	submitter layer1.Signer, prover [20]byte, report *initReport,
) error {
	p, err := f.deployParams(submitter.Address(), prover)
	if err != nil {
		return err
	}
	p.GenesisRoot = begin.root()
	publisher, err := takePublisher(dir, &p, base, report)
	if err != nil {
		return err
	}
	if err = f.checkPlanned(ctx, out, client, base, p); err != nil {
		return err
	}
	if begin != nil { // an archive that cannot take the book is found before the contract is paid for
		if err = seed.TryArchive(ctx, base); err != nil {
			return err
		}
	}
	if publisher != nil {
		if err = fundPublisher(ctx, out, client, submitter, publisher.Address()); err != nil {
			return err
		}
	}
	out.Progress("deploying the contract on chain %d from %s", f.ChainID, report.Submitter)
	if report.Verifier, p.Verifier, err = f.Proofs.Deploy(ctx, out, client, submitter); err != nil {
		return err
	}
	if p.Spare, err = f.Proofs.DeploySpare(ctx, out, client, submitter, report.Verifier); err != nil {
		return err
	}
	d, err := layer1.Deploy(ctx, client, submitter, p)
	base.L1.Contract = output.AddressText(d.Contract)
	report.Contract = base.L1.Contract
	return err
}

// followTerms makes the configuration fit the contract: its program version, and its rollup mode.
func followTerms(
	ctx context.Context, contract *layer1.Contract, policy *deploy.PolicyFlags, base *config.Config,
) error {
	terms, err := contract.Terms(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	if terms.Frozen {
		return exitcode.Usagef("--contract is frozen for good: no cluster can anchor on it")
	}
	if terms.Rollup && len(base.DA.Beacon) == 0 {
		base.DA.Primary = da.ProviderCalldata.String()
	}
	// Without --program the contract decides. So it does for a bare key, unless that is of a later version.
	if !policy.VersionNamed && (policy.Program == "" || policy.ProgramVersion == zkvm.FirstVersion) {
		base.ZKVM.GenesisVersion = 0
	}
	base.ZKVM.GenesisVersion, err = node.FirstProgram(ctx, contract, base)
	if errors.Is(err, node.ErrNoVerifier) {
		return exitcode.Usagef("%v for program version %d: name another with --program",
			node.ErrNoVerifier, policy.ProgramVersion)
	}
	if err != nil || !policy.Real() {
		return err
	}
	p := &base.ZKVM.Program[0]
	if p.Version = base.ZKVM.GenesisVersion; policy.Program == "" {
		p.Key, err = policy.OwnKey(p.Version)
	}
	return err
}

// joinContract checks an existing contract. It only reports other roles, because the owner can still change them.
func joinContract(
	ctx context.Context, out *output.Printer, client *layer1.Client, base *config.Config, submitter, prover [20]byte,
) error {
	if _, err := config.ParseAddress(base.L1.Contract); err != nil {
		return exitcode.Usagef("--contract %v", err)
	}
	contract := layer1.NewContract(client, base.ContractAddress())
	now, err := contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	if now.State.Submitter != submitter || now.State.Prover != prover {
		out.Progress("the contract has another submitter or prover; before this cluster can anchor, the contract's owner must run `holdfast contract roles --submitter %s --prover %s`",
			output.AddressText(submitter), output.AddressText(prover))
	}
	return probeContract(ctx, out, contract, now.State.LastCommitted > 0)
}

// probeContract warns of each unusable verifier of an existing contract. It refuses a contract that has no other, unless
// its history has begun: that one may need new replicas to be recovered.
func probeContract(ctx context.Context, out *output.Printer, contract *layer1.Contract, begun bool) error {
	usable := false
	for _, version := range zkvm.Versions() {
		adapters, _, err := contract.Adapters(ctx, version)
		if err != nil {
			return err
		}
		for _, adapter := range adapters {
			if err = contract.Probe(ctx, adapter); err != nil {
				out.Progress("warning: %v", err)
			}
			usable = usable || !errors.Is(err, layer1.ErrUnusableVerifier)
		}
	}
	if !usable && !begun {
		return exitcode.Usagef("--contract has no usable verifier for a program of this build: deploy another contract")
	}
	return nil
}
