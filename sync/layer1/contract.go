package layer1

// Each call reads the contract's state at one block: an Inspection never mixes two
// blocks.

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
)

// State of the contract. Lineage is zero before the first commit.
type State struct {
	Lineage                            [16]byte
	Epoch                              uint64
	LastCommitted, LastVerified        uint64   // batch numbers
	LastHash, LastRoot                 [32]byte // of the last committed batch; before the first, zero and the genesis root
	InboxConsumed, InboxLength         uint64   // deposits that the last committed batch reached, and queued so far
	PausedSince                        uint64   // seconds since the Unix epoch; 0 while it runs
	Owner, Submitter, Prover, Guardian [20]byte
}

// Inspection is the contract's state and one batch at one block. The contract stores
// only the header hash of a batch; it is zero if the batch is not committed.
type Inspection struct {
	Block      Block
	Number     uint64
	State      State
	HeaderHash [32]byte
}

// Committed reports whether the inspected batch is committed.
func (i Inspection) Committed() bool { return i.Number >= 1 && i.Number <= i.State.LastCommitted }

// Verified reports whether the inspected batch is verified.
func (i Inspection) Verified() bool { return i.Number >= 1 && i.Number <= i.State.LastVerified }

// Contract reads the Holdfast contract at an address.
type Contract struct {
	client  *Client
	address [20]byte
	binding *contract.Holdfast
	sealed  SealTimes // nil for no hints
}

// NewContract makes a reader of the contract at an address; it sends nothing yet.
func NewContract(client *Client, address [20]byte) *Contract {
	return &Contract{client: client, address: address, binding: contract.NewHoldfast()}
}

// Address of the contract.
func (c *Contract) Address() [20]byte { return c.address }

// Client returns the client by which the contract is read.
func (c *Contract) Client() *Client { return c.client }

// Inspect reads the contract's state and batch n at a block.
func (c *Contract) Inspect(ctx context.Context, n uint64, at Tag) (Inspection, error) {
	block, err := c.client.Block(ctx, at)
	if err != nil {
		return Inspection{}, fmt.Errorf("inspect contract: %w", err)
	}
	// Most callers want the newest batch, and so share one cached answer.
	r, err := read(ctx, c, block.View(), c.binding.PackInspect(0), c.binding.UnpackInspect)
	if n != 0 && n == r.State.LastCommitted {
		r.HeaderHash = r.State.LastHash
	} else if n != 0 && err == nil {
		r, err = read(ctx, c, block.View(), c.binding.PackInspect(n), c.binding.UnpackInspect)
	}
	if err != nil {
		return Inspection{}, fmt.Errorf("inspect contract: %w", err)
	}
	return Inspection{
		Block: block, Number: n,
		State: State{
			Lineage: r.State.Lineage, Epoch: r.State.Epoch,
			LastCommitted: r.State.LastCommitted, LastVerified: r.State.LastVerified,
			LastHash: r.State.LastHash, LastRoot: r.State.LastRoot,
			InboxConsumed: r.State.InboxConsumed, InboxLength: r.State.InboxLength, PausedSince: r.State.PausedSince,
			Owner: r.State.Owner, Submitter: r.State.Submitter, Prover: r.State.Prover, Guardian: r.State.Guardian,
		},
		HeaderHash: r.HeaderHash,
	}, nil
}

// InspectHead reads the contract's state at the block that [Client.Head] chooses.
func (c *Contract) InspectHead(ctx context.Context, after cursor.BlockRef) (Inspection, error) {
	head, err := c.client.Head(ctx, after)
	if err != nil {
		return Inspection{}, fmt.Errorf("inspect contract: %w", err)
	}
	return c.Inspect(ctx, 0, head.View())
}

// read asks the contract once.
func read[T any](ctx context.Context, c *Contract, at Tag, data []byte, unpack func([]byte) (T, error)) (r T, err error) {
	if at, err = c.client.pinned(ctx, at); err != nil {
		return r, fmt.Errorf("contract %x: %w", c.address, err)
	}
	call := bundle.Call{Kind: bundle.Own, To: c.address, Data: string(data)}
	out, err := c.client.bundled(ctx, call, at)
	if len(out) == 0 && err == nil {
		args := callArgs{To: new(common.Address(c.address)), Data: data, needsCode: true}
		if out, err = c.client.execute(ctx, args, at); err == nil {
			c.client.bundles.learn(call, bundle.Answer{Outcome: bundle.Returned, Data: string(out)})
		}
	}
	if refused, ok := errors.AsType[*AnswerError](err); ok && refused.Code == codeReverted && len(refused.Data) == 0 {
		return r, fmt.Errorf("contract %x: %w: %w", c.address, ErrNoContract, err) // another contract, which does not know the call
	}
	if err != nil {
		return r, c.decodeRevert(fmt.Errorf("contract %x: %w", c.address, err))
	}
	if r, err = unpack(out); err != nil {
		return r, fmt.Errorf("contract %x: %w: %w", c.address, ErrNoContract, err)
	}
	return r, nil
}

// decodeRevert decodes the custom error of the contract, or of a verifier behind it, if err carries one.
func (c *Contract) decodeRevert(err error) error {
	var a *AnswerError
	if !errors.As(err, &a) || len(a.Data) < 4 {
		return err
	}
	for _, unpack := range []func([]byte) (any, error){
		c.binding.UnpackError, binding2().UnpackError, ownerBinding().UnpackError,
	} {
		if decoded, uerr := unpack(a.Data); uerr == nil {
			return &RevertError{Reason: decoded, Answer: a}
		}
	}
	for _, signature := range verifierErrors {
		if [4]byte(crypto.Keccak256([]byte(signature))) == [4]byte(a.Data) {
			return &RevertError{Reason: VerifierError(signature), Answer: a}
		}
	}
	return err
}

// verifierErrors are the custom errors of the adapters, and of SP1's and RISC Zero's verifiers, gateways and routers behind them.
var verifierErrors = []string{
	"NotADevelopmentChain(uint256)", "ProofNotExpected()", "SelectorMismatch(bytes4,bytes4)",
	"ProofInvalid()", "PublicInputNotInField()", "InvalidProof()", "VerificationFailed()", "WrongVerifierSelector(bytes4,bytes4)",
	"RouteNotFound(bytes4)", "RouteIsFrozen(bytes4)", "SelectorUnknown(bytes4)", "SelectorRemoved(bytes4)", "EnforcedPause()",
	"InvalidVkRoot()", "InvalidRoot(uint256)", "InputTooLarge(uint256)", "ProofLength(uint256)", "KeyLength(uint256)",
}

// CreatedBlock returns the block of the deployment.
func (c *Contract) CreatedBlock(ctx context.Context, at Block) (uint64, error) {
	created, err := read(ctx, c, at.View(), c.binding.PackCreatedBlock(), c.binding.UnpackCreatedBlock)
	return min(created, at.Number), err
}

// GenesisRoot returns the pre-root of batch 1: zero for the empty state, else the root of the book that the history began with.
func (c *Contract) GenesisRoot(ctx context.Context, at Block) ([32]byte, error) {
	root, err := read(ctx, c, at.View(), c.binding.PackGenesisRoot(), c.binding.UnpackGenesisRoot)
	if err != nil {
		return root, fmt.Errorf("genesis root: %w", err)
	}
	return root, nil
}

// LineageUsed reports whether the contract belongs to a lineage, or ever has.
func (c *Contract) LineageUsed(ctx context.Context, lineage [16]byte, at Block) (bool, error) {
	return read(ctx, c, at.View(), c.binding.PackLineageUsed(lineage), c.binding.UnpackLineageUsed)
}
