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
	// ErrDeepReorg: no block of the observed ring is canonical, and no finalized
	// block is known that the follow point could go back to.
	ErrDeepReorg = errors.New("L1: reorganization deeper than the observed ring")
	// ErrFinalityReorg: the chain contradicts a block that was finalized.
	ErrFinalityReorg = errors.New("L1: reorganization below the finalized block")
	// ErrPipelineFull: no further anchor may be sent before one of those in flight lands.
	ErrPipelineFull = errors.New("L1: pipeline full")
	// ErrTooLarge: nodes refuse a transaction with so many batches, or with so much data.
	ErrTooLarge = errors.New("L1: transaction too large")
	// ErrFeeCap: a replacement would cost more than the hard fee cap.
	ErrFeeCap = errors.New("L1: fee cap reached")
	// ErrFenced: leadership was not confirmed right before a send.
	ErrFenced = errors.New("L1: leadership not confirmed, nothing was sent")
)

// ReorgExit tells an operator how to end a halt for [ErrFinalityReorg] or [ErrDeepReorg].
const ReorgExit = "compare the finalized block with sources that you trust; if an endpoint lies, take it out of l1.endpoints " +
	"and `holdfast cluster resume --scope all --cause finality_reorg --reason WHY`; if the chain itself went back, " +
	"stop the cluster and recover it as a new lineage (`holdfast recover`)"

// AnotherChainExit tells an operator how to end a halt for an [AnotherChainError].
const AnotherChainExit = "correct l1.endpoints and restart the replicas, or restore a development chain's data: " +
	"`holdfast recover reconcile`; or if the chain is gone for good, export the book, and begin a new contract " +
	"with it: `holdfast market book export --help`"

// AnotherChainError says that the endpoints serve another chain than the follower followed: the chain was reset, another
// network answers, or the contract is gone.
type AnotherChainError struct {
	Head, Followed uint64 // newest block of the endpoints' chain (0 if unknown), and of the followed one
	What           string // the sign of another chain, as the end of a sentence
	Err            error  // the evidence, if it is an error
}

func (e *AnotherChainError) Error() string {
	return fmt.Sprintf("L1 is another chain: it is at block %d, was followed to %d, and %s", e.Head, e.Followed, e.What)
}

func (e *AnotherChainError) Unwrap() error { return e.Err }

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

// ForeignNonceError is a nonce of our account that was consumed by a transaction that
// the cursor does not know.
type ForeignNonceError struct {
	Account   [20]byte
	Nonce     uint64 // lowest nonce in question
	Confirmed uint64 // the chain's next nonce
}

func (e *ForeignNonceError) Error() string {
	return fmt.Sprintf("L1 account %x: nonce %d was used by a transaction without an intent (chain's next nonce: %d)", e.Account, e.Nonce, e.Confirmed)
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

// answered reports whether err is a definite answer of a node. A refusal for the rate of requests is not definite.
func answered(err error) bool {
	var a *AnswerError
	return errors.As(err, &a) && !a.rateLimited()
}
