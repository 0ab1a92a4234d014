package layer1

// No valid proof of a program exists before its first batch, so a probe sends a false one and looks at how the verifier
// refuses it.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// ErrUnusableVerifier says that the verifier behind an adapter accepts no proof, or accepts a false one.
var ErrUnusableVerifier = errors.New("unusable verifier")

// pairingErrors are the errors with which verifiers report a failed pairing check.
var pairingErrors = []VerifierError{"ProofInvalid()", "InvalidProof()", "VerificationFailed()"}

// Probe calls an adapter with a well-formed false proof, and sends no transaction. It returns nil if the call reaches
// the verifier's pairing check and fails there. That shows that the route to the verifier is open, and that the verifier
// takes the proof's version and the form of the program's key. It does not show that the key is the right program's,
// nor that the verifier has the right verifying key: only a valid proof does.
//
// An error that wraps [ErrUnusableVerifier] is definite. After any other, nothing is known. An adapter that takes no
// proofs passes, and so does one that accepts the false proof on a development chain, where verifiers may be mocks.
func (c *Contract) Probe(ctx context.Context, p Program) error {
	if p.Kind != AdapterSP1 && p.Kind != AdapterRiscZero {
		return nil
	}
	if err := c.probe(ctx, p); err != nil {
		return fmt.Errorf("probe of adapter %#x: %w", p.Adapter, err)
	}
	return nil
}

func (c *Contract) probe(ctx context.Context, p Program) error {
	decoy, ok := proof.Decoy(p.Selector)
	if !ok {
		return fmt.Errorf("this build knows no proof system with the selector %x", p.Selector)
	}
	refusal, err := c.refusal(ctx, p.Adapter, decoy)
	switch {
	case err != nil:
		return err
	case refusal == nil && IsDevelopmentChain(c.client.ChainID()):
		return nil
	case refusal == nil:
		return fmt.Errorf("%w: it accepts a false proof", ErrUnusableVerifier)
	}
	if known, decoded := errors.AsType[*RevertError](c.decodeRevert(refusal)); decoded {
		if reason, _ := known.Reason.(VerifierError); slices.Contains(pairingErrors, reason) {
			return nil
		}
		return fmt.Errorf("%w: it refuses proofs before it checks them: %v", ErrUnusableVerifier, known.Reason)
	}
	return c.judgeUnknown(ctx, p, refusal)
}

// judgeUnknown judges a refusal whose reason is none of the known errors. A verifier that refuses a bare selector for
// the same reason does not look at proofs.
func (c *Contract) judgeUnknown(ctx context.Context, p Program, refusal *AnswerError) error {
	own, err := c.refusal(ctx, p.Adapter, nil) // the adapter itself refuses this, with a reason
	if err != nil {
		return err
	}
	if own == nil || len(own.Data) == 0 {
		return errors.New("the L1 endpoint does not say why a call reverts")
	}
	bare, err := c.refusal(ctx, p.Adapter, p.Selector[:])
	if err != nil {
		return err
	}
	reason := fmt.Sprintf("the error %#.36x", refusal.Data)
	if text, failed := abi.UnpackRevert(refusal.Data); failed == nil {
		reason = fmt.Sprintf("%.256q", text)
	} else if len(refusal.Data) == 0 {
		reason = "no reason"
	}
	if bare != nil && bytes.Equal(bare.Data, refusal.Data) {
		return fmt.Errorf("%w: it reverts with %s, whatever the proof is", ErrUnusableVerifier, reason)
	}
	return fmt.Errorf("it refuses a false proof with %s, which is not known as a failed pairing check", reason)
}

// refusal calls an adapter with a proof. It returns the node's answer if the call fails in the EVM, and nil if it
// succeeds.
func (c *Contract) refusal(ctx context.Context, adapter [20]byte, submitted []byte) (*AnswerError, error) {
	_, err := c.client.Call(ctx, adapter, contract.NewSP1Adapter().PackVerify([]byte("probe"), submitted), Latest)
	if answer, ok := errors.AsType[*AnswerError](err); ok && failedInEVM(err) {
		return answer, nil
	}
	return nil, err
}

// Withdrawable reports whether an adapter calls a verifier that Holdfast did not deploy, such as a gateway. Its owner
// may then stop it. Holdfast's verifiers have no owner, and are recognized by their getter `selector`.
func (c *Contract) Withdrawable(ctx context.Context, p Program) (bool, error) {
	verifier, has, err := c.callWord(ctx, p.Adapter, contract.NewSP1Adapter().PackVerifier())
	if err != nil || !has {
		return false, err
	}
	_, own, err := c.callWord(ctx, [20]byte(verifier[12:]), contract.NewSP1Verifier().PackSelector())
	return !own, err
}
