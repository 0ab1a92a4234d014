package guest

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Code is the reason for a refusal. Its values never change, because host and guest may be of different versions.
type Code uint32

// Reasons for a refusal.
const (
	CodeInternal   Code = iota // no other reason fits: a defect
	CodeInput                  // the input, or a part of it, does not decode
	CodeWitness                // the witness does not decode
	CodePreRoot                // the witness has another root than the header's pre-root
	CodePruned                 // the witness lacks a node that the execution needs
	CodeTransition             // a transition was not accepted
	CodeState                  // the state, or a result that follows from it, breaks a rule
	CodeRange                  // a batch of a range has a wrong header, or does not continue the batches before it
)

// String names the reason.
func (c Code) String() string {
	switch c {
	case CodeInput:
		return "malformed input"
	case CodeWitness:
		return "malformed witness"
	case CodePreRoot:
		return "witness of another state"
	case CodePruned:
		return "incomplete witness"
	case CodeTransition:
		return "transition not accepted"
	case CodeState:
		return "inconsistent state"
	case CodeRange:
		return "broken range"
	case CodeInternal:
		return "internal"
	default:
		return fmt.Sprintf("code %d", uint32(c))
	}
}

// refusal is an error with the reason for the refusal.
type refusal struct {
	code  Code
	cause error
}

func (r *refusal) Error() string { return r.cause.Error() }
func (r *refusal) Unwrap() error { return r.cause }

// refuse gives cause the reason code. If the cause is a missing node, the reason is always CodePruned.
func refuse(code Code, cause error) error {
	if errors.Is(cause, tree.ErrPruned) {
		code = CodePruned
	}
	return &refusal{code: code, cause: cause}
}

// CodeOf returns the reason of an error that Run returned.
func CodeOf(err error) Code {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.code
	}
	return CodeInternal
}
