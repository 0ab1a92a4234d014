package layer1

// A deployment is sent without an intent. A crash in the middle leaves a contract that
// nobody uses; the operator deploys again.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// DeployParams are the arguments of the contract's constructor.
type DeployParams struct {
	Owner, Submitter, Prover, Guardian [20]byte
	GenesisRoot                        [32]byte // of the state that batch 1 follows: zero for the empty one
	ProgramVersion                     uint32
	// Verifier is the adapter of ProgramVersion; zero deploys the
	// execution-only adapter, which development chains alone accept.
	Verifier [20]byte
	// ProgramDelay between scheduling a later program version and its use, in
	// whole seconds; 0 means none on development chains, elsewhere DefaultProgramDelay,
	// or DefaultProgramDelay2 for contract version 2.
	ProgramDelay time.Duration

	// ContractVersion is ContractVersion1, which 0 means too, or ContractVersion2. Only the latter takes the fields below.
	ContractVersion uint32
	// ExitDeadline is the time in which a verified batch must consume an exit request, in whole seconds; 0 means
	// DevelopmentExitDeadline on development chains, elsewhere DefaultExitDeadline.
	ExitDeadline time.Duration
	Treasury     [20]byte // gets the fees after a freeze, and cannot be changed; zero means the owner
	Rollup       bool     // the contract refuses batches whose payloads are not on L1
	Spare        [20]byte // a second adapter of ProgramVersion, active at once; zero for none
}

// DefaultProgramDelay is the time between the scheduling of a new program version and its use. It gives users time to withdraw
// before a new verifier decides about payments. A contract never changes its delay.
const DefaultProgramDelay = 7 * 24 * time.Hour

// Defaults of contract version 2. The program delay exceeds the exit deadline and [ClaimsHold] together, so users can
// force their money out before a new verifier decides about payments.
const (
	DefaultProgramDelay2    = 30 * 24 * time.Hour
	DefaultExitDeadline     = 14 * 24 * time.Hour
	DevelopmentExitDeadline = 10 * time.Minute
)

// WithDefaults returns the parameters that Deploy uses on a chain.
func (p *DeployParams) WithDefaults(chainID uint64) DeployParams {
	full := *p
	full.ContractVersion = cmp.Or(p.ContractVersion, ContractVersion1)
	delay, deadline := DefaultProgramDelay, DevelopmentExitDeadline
	if full.ContractVersion == ContractVersion2 {
		if !IsDevelopmentChain(chainID) {
			delay, deadline = DefaultProgramDelay2, DefaultExitDeadline
		}
		full.ExitDeadline, full.Treasury = cmp.Or(p.ExitDeadline, deadline), cmp.Or(p.Treasury, p.Owner)
	}
	if !IsDevelopmentChain(chainID) {
		full.ProgramDelay = cmp.Or(p.ProgramDelay, delay)
	}
	return full
}

// Validate reports everything that is wrong.
func (p *DeployParams) Validate() error {
	var errs []error
	for _, role := range []struct {
		name    string
		address [20]byte
	}{{"owner", p.Owner}, {"submitter", p.Submitter}, {"prover", p.Prover}, {"guardian", p.Guardian}} {
		if role.address == ([20]byte{}) {
			errs = append(errs, fmt.Errorf("the %s has no address", role.name))
		}
	}
	if p.Submitter == p.Prover && p.Submitter != ([20]byte{}) {
		errs = append(errs, ErrSharedAccount)
	}
	if p.ProgramDelay < 0 || p.ProgramDelay%time.Second != 0 {
		errs = append(errs, fmt.Errorf("program delay %s is not a number of whole seconds", p.ProgramDelay))
	}
	return errors.Join(append(errs, p.validateVersion())...)
}

func (p *DeployParams) validateVersion() error {
	switch {
	case p.ContractVersion > ContractVersion2:
		return fmt.Errorf("contract version %d is unknown", p.ContractVersion)
	case p.ContractVersion < ContractVersion2:
		if p.ExitDeadline != 0 || p.Treasury != ([20]byte{}) || p.Rollup || p.Spare != ([20]byte{}) {
			return errors.New("an exit deadline, a treasury, rollup mode and a spare verifier need contract version 2")
		}
	case ContractVersionFor(p.ProgramVersion) < ContractVersion2:
		return fmt.Errorf("contract version 2 refuses program version %d, which cannot consume exit requests", p.ProgramVersion)
	case p.ExitDeadline < 0 || p.ExitDeadline%time.Second != 0 || p.ExitDeadline > math.MaxUint32*time.Second:
		return fmt.Errorf("exit deadline %s is not a number of whole seconds, up to 136 years", p.ExitDeadline)
	}
	return nil
}

// Deployment is where the contract was put.
type Deployment struct {
	Contract, Verifier [20]byte
	Block              uint64 // of the contract's creation
}

// IsDevelopmentChain reports whether the execution-only adapter works there.
func IsDevelopmentChain(chainID uint64) bool { return chainID == 1337 || chainID == 31337 }

// Deploy creates the contract from the signer's account, and before it the
// execution-only adapter if p names no verifier. It waits until both are mined, and
// checks the contract's genesis root and submitter. It gives up when ctx ends.
func Deploy(ctx context.Context, client *Client, signer Signer, p DeployParams) (Deployment, error) {
	if err := p.Validate(); err != nil {
		return Deployment{}, fmt.Errorf("deploy: %w", err)
	}
	d := Deployment{Verifier: p.Verifier}
	if d.Verifier == ([20]byte{}) {
		if !IsDevelopmentChain(client.ChainID()) {
			return Deployment{}, fmt.Errorf("deploy: chain %d is no development chain, so a verifier must be given", client.ChainID())
		}
		r, err := Transact(ctx, client, signer, nil, nil, common.FromHex(contract.ExecutionOnlyVerifierMetaData.Bin))
		if err != nil {
			return Deployment{}, fmt.Errorf("deploy the execution-only adapter: %w", err)
		}
		d.Verifier = r.Contract
	}
	r, err := Transact(ctx, client, signer, nil, nil, p.code(client.ChainID(), d.Verifier))
	if err != nil {
		return Deployment{}, fmt.Errorf("deploy the contract: %w", err)
	}
	d.Contract, d.Block = r.Contract, r.Block
	var seen Inspection
	var last error
	err = poll(ctx, func() bool {
		seen, last = NewContract(client, d.Contract).Inspect(ctx, 0, AtNumber(d.Block))
		// The contract is paid for, so an endpoint that fails, or has not seen the receipt's block yet, is asked again.
		return last == nil || errors.Is(last, ErrNoContract)
	})
	if err = errors.Join(err, last); err != nil {
		return Deployment{}, fmt.Errorf("deploy the contract at %x: %w", d.Contract, &SentError{TxHash: r.TxHash, Err: err})
	}
	if seen.State.LastRoot != p.GenesisRoot || seen.State.Submitter != p.Submitter {
		return Deployment{}, fmt.Errorf("deploy the contract: %x has another genesis root or submitter than was sent", d.Contract)
	}
	return d, nil
}

// code returns the creation code of the contract with a verifier's adapter.
func (p *DeployParams) code(chainID uint64, verifier [20]byte) []byte {
	full := p.WithDefaults(chainID)
	delay := uint64(full.ProgramDelay / time.Second)
	if full.ContractVersion == ContractVersion2 {
		options := contract.Holdfast2Options{
			ExitDeadline: uint32(full.ExitDeadline / time.Second), Treasury: full.Treasury, Rollup: p.Rollup, Spare: p.Spare,
		}
		return append(common.FromHex(contract.Holdfast2MetaData.Bin), binding2().PackConstructor(
			p.Owner, p.Submitter, p.Prover, p.Guardian, p.GenesisRoot, p.ProgramVersion, verifier, delay, options)...)
	}
	return append(common.FromHex(contract.HoldfastMetaData.Bin), contract.NewHoldfast().PackConstructor(
		p.Owner, p.Submitter, p.Prover, p.Guardian, p.GenesisRoot, p.ProgramVersion, verifier, delay)...)
}

// EstimateDeploy returns the transaction that Deploy would send, and estimates its gas. If Deploy would create the execution-only
// adapter first, the estimate includes that, and the call data has the address that the adapter would get.
func EstimateDeploy(ctx context.Context, client *Client, from [20]byte, p DeployParams) (Order, cost.Estimate, cost.Prices, error) {
	fail := func(err error) (Order, cost.Estimate, cost.Prices, error) {
		return Order{}, cost.Estimate{}, cost.Prices{}, fmt.Errorf("deploy: %w", err)
	}
	if err := p.Validate(); err != nil {
		return fail(err)
	}
	var total uint64
	verifier := p.Verifier
	if verifier == ([20]byte{}) {
		if !IsDevelopmentChain(client.ChainID()) {
			return fail(fmt.Errorf("chain %d is no development chain, so a verifier must be given", client.ChainID()))
		}
		nonce, err := client.Nonce(ctx, from, "pending")
		if err != nil {
			return fail(err)
		}
		if total, err = client.estimateGas(ctx, from, nil, nil, common.FromHex(contract.ExecutionOnlyVerifierMetaData.Bin)); err != nil {
			return fail(err)
		}
		verifier = crypto.CreateAddress(from, nonce)
	}
	o := Order{Name: "deploy", Data: p.code(client.ChainID(), verifier)}
	gas, err := client.estimateGas(ctx, from, nil, nil, o.Data)
	if err != nil {
		return fail(err)
	}
	base, tip, _, err := client.Market(ctx)
	if err != nil {
		return fail(err)
	}
	return o, cost.Estimate{Gas: total + gas}, cost.Prices{BaseFee: base, Tip: tip}, nil
}
