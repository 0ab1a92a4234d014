package layer1

import (
	"errors"
	"fmt"
	"strings"

	"github.com/ethereum/go-ethereum/accounts/abi"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Sentinels of this package.
var (
	// ErrNotFound: the node has no such block, receipt or transaction, or the cursor no such anchor.
	ErrNotFound = errors.New("L1: not found")
	// ErrNoFinality: the chain has no safe or finalized block yet.
	ErrNoFinality = errors.New("L1: no such finality yet")
	// ErrNoContract: there is no Holdfast contract at the address.
	ErrNoContract = errors.New("L1: no Holdfast contract at the address")
	// ErrReorged: the block of a view is no longer on the endpoints' chain. A new view may succeed.
	ErrReorged = errors.New("L1: the chain was reorganized while it was read")
	// ErrBehind: the endpoints show a head that is older than one that was seen, or on a branch that most of them lack.
	ErrBehind = errors.New("the L1 endpoint is behind")
	// ErrSharedAccount: the submitter and the prover would be the same account.
	ErrSharedAccount = errors.New("submitter and prover share an account: each kind of anchor needs its own nonces")
	// ErrFeeCap: a replacement would cost more than the hard fee cap.
	ErrFeeCap = errors.New("L1: fee cap reached")
)

// AnswerError is an error that the node answered with: definite.
type AnswerError struct {
	Endpoint string // host
	Method   string
	Code     int // JSON-RPC error code
	Message  string
	Data     []byte // revert data, if any
	Status   int    // HTTP status, if it was an error status
	// Unsure says that some endpoint may have accepted the transaction in spite of this refusal.
	Unsure bool
}

func (e *AnswerError) Error() string {
	return fmt.Sprintf("L1 %s answered %s with error %d: %s", e.Endpoint, e.Method, e.Code, e.Message)
}

// TransportError means that no endpoint answered: whether the request was
// executed is unknown. Causes has one error per endpoint that was tried.
type TransportError struct {
	Method string
	Causes []error
}

func (e *TransportError) Error() string {
	return fmt.Sprintf("L1 %s: no endpoint answered, outcome unknown: %v", e.Method, errors.Join(e.Causes...))
}

// Unwrap returns the causes, so that callers can tell a wrong chain id from silence.
func (e *TransportError) Unwrap() []error { return e.Causes }

// WrongChainError is an endpoint that serves another chain than configured.
type WrongChainError struct {
	Endpoint  string
	Want, Got uint64
}

func (e *WrongChainError) Error() string {
	return fmt.Sprintf("L1 endpoint %s serves chain %d, the configuration says %d: check the endpoint's URL or l1.chain_id", e.Endpoint, e.Got, e.Want)
}

// VerifierError is the signature of the error with which a verifier refuses a proof. If the signature says that a route or a
// selector is frozen, removed or unknown, the verifier takes no proof of that version: the contract needs a spare verifier or
// another program version.
type VerifierError string

// RevertError is a transaction or call that the contract refused with one of its custom errors. Reason is one of package
// contract's error types, or a [VerifierError].
type RevertError struct {
	Reason any
	Answer *AnswerError // the node's answer that carried the reason
}

func (e *RevertError) Unwrap() error { return e.Answer }

func (e *RevertError) Error() string {
	if verifier, ok := e.Reason.(VerifierError); ok {
		return "L1 verifier refused: " + string(verifier)
	}
	if failed, ok := e.Reason.(*contract.Holdfast2TransferReverted); ok {
		reason := fmt.Sprintf("%#.256x", failed.Reason) // a custom error, which only the token's ABI explains
		if text, err := abi.UnpackRevert(failed.Reason); err == nil {
			reason = fmt.Sprintf("%.256q", text)
		}
		return fmt.Sprintf("L1 contract refused: TransferReverted{Token:%s Reason:%s}", failed.Token, reason)
	}
	if text := ownerRefusal(e.Reason); text != "" {
		return "the delayed owner refused: " + text
	}
	name := strings.TrimPrefix(strings.TrimPrefix(fmt.Sprintf("%T", e.Reason), "*contract.Holdfast"), "2")
	return fmt.Sprintf("L1 contract refused: %s%s", name, strings.TrimPrefix(fmt.Sprintf("%+v", e.Reason), "&"))
}

// SentError is a transaction that was sent and whose outcome is unknown because of Err. It may still take effect, so a repetition
// may take effect a second time.
type SentError struct {
	TxHash [32]byte
	Err    error
}

func (e *SentError) Error() string {
	return fmt.Sprintf("L1 transaction 0x%x was sent, and its outcome is unknown: %v", e.TxHash, e.Err)
}

func (e *SentError) Unwrap() error { return e.Err }

// StatusError is a mined transaction whose receipt has status 0.
type StatusError struct {
	TxHash [32]byte
	Block  uint64
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("L1 transaction %x failed in block %d", e.TxHash, e.Block)
}

// is says whether err has an error of type E in its chain.
func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// IsAnswer reports whether err is a definite answer of a node. A refusal for the rate of requests is not definite.
func IsAnswer(err error) bool {
	var a *AnswerError
	return errors.As(err, &a) && !a.rateLimited()
}
