// Package bundle encodes many calls as one eth_call of BundleReader, and decodes its result. Tools.sol has the format.
//
//	code := bundle.Encode(queries)
//	page, err := bundle.Decode(ethCall(code), queries) // continue with queries[len(page.Answers):]
package bundle

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Kind says how a call is made.
type Kind uint8

// Kinds of calls.
const (
	Own      Kind = iota // a static call of trusted code
	Balance              // the ether of an address
	CodeHash             // the hash of the code at an address, which may be empty
	Token                // a static call of foreign code
	Probe                // a call of foreign code that may write, so these must come last
)

// Call is one call of a bundle.
type Call struct {
	Kind Kind
	To   [20]byte
	Data string // at most MaxData bytes
}

// Outcome says how a call has ended.
type Outcome uint8

// Outcomes. A call is unanswered if it needs more gas, or has a longer answer, than a bundle allows.
const (
	Unanswered Outcome = iota
	Returned
	Failed
	unchanged
)

// Answer is the result of a call.
type Answer struct {
	Outcome Outcome
	Data    string
}

// Query is a call with its last known answer, which may be zero.
type Query struct {
	Call
	Known Answer
}

const (
	// MaxData is the length of a selector and three arguments.
	MaxData = 4 + 3*32
	// maxArguments leaves space for the reader's code within EIP-3860's 49,152 bytes.
	maxArguments = 47_000
	callSize     = 30
	maxInputs    = 256
)

// Encode returns the creation code for the first queries, as many as fit.
func Encode(queries []Query) []byte {
	var salt [32]byte // so that nobody can prepare two answers with one digest
	rand.Read(salt[:])
	var inputs [][]byte
	var calls []byte
	size := 0
	for _, q := range queries {
		i := slices.IndexFunc(inputs, func(data []byte) bool { return string(data) == q.Data })
		if size += callSize; i < 0 {
			i, size = len(inputs), size+len(q.Data)+3*32 // with its offset, length and padding
		}
		if size > maxArguments || i == maxInputs {
			break
		}
		if i == len(inputs) {
			inputs = append(inputs, []byte(q.Data))
		}
		digest := crypto.Keccak256(salt[:], []byte{byte(q.Known.Outcome)}, crypto.Keccak256([]byte(q.Known.Data)))
		calls = append(append(append(calls, q.To[:]...), byte(q.Kind), byte(i)), digest[:8]...)
	}
	code := common.FromHex(contract.BundleReaderMetaData.Bin)
	return append(code, contract.NewBundleReader().PackConstructor(salt, inputs, calls)...)
}

// Page has the answers to the first queries, and shows at which block the node has made the calls.
type Page struct {
	TimeMs     int64
	ParentHash [32]byte
	Answers    []Answer // at least one
}

var errMalformed = errors.New("the result of a bundle of calls is malformed")

// Decode reads the result of the code that Encode has made of the same queries.
func Decode(result []byte, queries []Query) (Page, error) {
	const header = 1 + 8 + 32
	if len(result) <= header {
		return Page{}, errMalformed
	}
	p := Page{TimeMs: int64(binary.BigEndian.Uint64(result[1:])) * 1000, ParentHash: [32]byte(result[9:])}
	for rest := result[header:]; len(rest) > 0; {
		if len(p.Answers) == len(queries) {
			return Page{}, errMalformed
		}
		answer, size := queries[len(p.Answers)].Known, 1
		if outcome := Outcome(rest[0]); outcome != unchanged {
			if size = 3; len(rest) >= size {
				size += int(binary.BigEndian.Uint16(rest[1:]))
			}
			if outcome > unchanged || len(rest) < size {
				return Page{}, errMalformed
			}
			answer = Answer{outcome, string(rest[3:size])}
		}
		p.Answers, rest = append(p.Answers, answer), rest[size:]
	}
	return p, nil
}
