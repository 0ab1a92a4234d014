package layer1

// Nodes and providers word the same answer in many ways, and use the same code for different errors. This file is the only
// place that reads their texts: codes first, then words, without case, spaces and punctuation.

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
)

// Codes of JSON-RPC errors (JSON-RPC 2.0, EIP-1474), and the HTTP statuses that providers repeat as codes.
const (
	codeLimitExceeded = -32005 // also used for ranges and results that are too large
	codeUnavailable   = -32002
	codeInternal      = -32603
	codeInvalidParams = -32602
	codePruned        = 4444 // history that a node does not keep (EIP-4444)
	codeNoMethod      = -32601
	codeReverted      = 3 // of geth, and of nodes that copy its codes
)

// normalize keeps the letters and digits of a text, in lower case, for comparison.
func normalize(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

func containsAny(message string, words ...string) bool {
	message = normalize(message)
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(message, w) })
}

// rateLimited says whether the endpoint refuses the request for a rate limit or a quota.
func (e *AnswerError) rateLimited() bool {
	if e.Code == codeReverted { // the text is a contract's
		return false
	}
	if e.Status == http.StatusTooManyRequests || e.Status == http.StatusPaymentRequired ||
		e.Code == http.StatusTooManyRequests || e.Code == http.StatusPaymentRequired {
		return true
	}
	if containsAny(e.Message, "ratelimit", "toomanyrequests", "requestlimit", "requestrate", "requestcount", "quota", "creditlimit",
		"throttl", "computeunits", "throughput", "persecond", "dailylimit") {
		return true
	}
	return e.Code == codeLimitExceeded && !containsAny(e.Message, "range", "result", "block", "gas", "log", "size")
}

// reverted says whether the node executed a call, and the call reverted. Nethermind says only "VM execution error". With
// more text after them, the same words are ethrex's for faults of its own.
func (e *AnswerError) reverted() bool {
	return e.Code == codeReverted || containsAny(e.Message, "revert") || normalize(e.Message) == "vmexecutionerror"
}

// refusesContractSender says whether an endpoint, like ethrex, simulates no call from a contract (EIP-3607).
func refusesContractSender(err error) bool {
	return err != nil && containsAny(err.Error(), "shouldntbeacontract", "sendernotaneoa")
}

// unhealthy says whether the endpoint has trouble of its own or refuses our key, so that another one may answer the same
// request. An internal error with data is a revert: some nodes report reverts under that code.
func (e *AnswerError) unhealthy() bool {
	return e.rateLimited() || e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden || len(e.Data) == 0 &&
		(e.Code == codeUnavailable || e.Code == codeInternal || e.Status >= http.StatusInternalServerError)
}

// lacksBlock says whether the node lacks the block of a request, or its state.
func (e *AnswerError) lacksBlock() bool {
	return !e.reverted() && (e.Code == codePruned ||
		containsAny(e.Message, "notfound", "unknownblock", "outofrange", "missingtrie", "historical", "pruned"))
}

// malformedRequest says whether the node could not parse the parameters of a request.
func (e *AnswerError) malformedRequest() bool {
	return !e.reverted() && !e.lacksBlock() &&
		(e.Code == codeInvalidParams || containsAny(e.Message, "invalidparam", "invalidargument", "invalidtype"))
}

// IsPruned says whether err means that no node keeps a block below the head: some answer null, others an error.
func IsPruned(err error) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return errors.Is(err, ErrNotFound) || ok && answer.lacksBlock()
}

// failedInEVM reports whether a node executed a call and the called code failed: it reverted, ran out of gas, or hit an
// invalid instruction. Any other error is the node's own, and says nothing about the code.
func failedInEVM(err error) bool {
	a, ok := errors.AsType[*AnswerError](err)
	return ok && (a.reverted() || containsAny(a.Message,
		"outofgas", "invalidopcode", "invalidinstruction", "invalidjump", "stackunderflow", "evmerror"))
}

// KnownOrNonceUsed says whether a node refused a transaction only because it has it, or because its nonce is used.
func KnownOrNonceUsed(message string) bool { return AlreadyKnown(message) || nonceUsed(message) }

// AlreadyKnown says whether a node refused a transaction because it has it already.
func AlreadyKnown(message string) bool {
	return containsAny(message,
		"alreadyknown", "alreadyimported", "knowntransaction", "alreadyexists", "alreadyinmempool", "samehash")
}

// ReplacementUnderpriced says whether a node refused a transaction because it does not outbid another at its nonce.
func ReplacementUnderpriced(message string) bool {
	return containsAny(message, "replacement", "couldnotreplace", "replaceapooled")
}

// otherPool says whether a node refused a transaction because the account has one of the other type, blob or plain.
func otherPool(message string) bool {
	return containsAny(message, "alreadyreserved", "pendingtxsofothertype")
}

// nonceUsed says whether a node refused a transaction because the chain has used its nonce, perhaps by this transaction.
func nonceUsed(message string) bool {
	return containsAny(message, "noncetoolow", "nonceistoolow", "nonceforaccounttoolow", "oldnonce", "noncealreadyused")
}

// rejects says whether the refusal means that no pool can have the transaction. Any other refusal may come from a gateway
// that passed the transaction on before.
func (e *AnswerError) rejects() bool {
	if KnownOrNonceUsed(e.Message) || e.unhealthy() {
		return false
	}
	return e.Code == codeNoMethod || containsAny(e.Message,
		"insufficientfunds", "enoughbalance", "exceedsaccountbalance", "exceedsbalance", "insufficientcumulativebalance",
		"underpriced", "feetoolow", "feecap", "gaspricebelow", "lessthanblockbasefee", "belowtheconfiguredminimum",
		"intrinsicgas", "gaslimit", "outofgas", "exceedstheconfiguredcap", "txfee",
		"invalidsignature", "invalidsender", "chainid", "invalidtransactiontype", "typenotsupported", "unsupportedtransactiontype",
		"oversizeddata", "toolarge", "bytelimit", "initcodesize",
		"noncetoohigh", "noncegap", "noncetoofarinfuture", "transactioninvalid")
}

// unsent says whether the request that ended with err never left this machine.
func unsent(err error) bool {
	var op *net.OpError
	return is[*notSentError](err) || errors.As(err, &op) && op.Op == "dial"
}

// notSentError is an endpoint that the client did not send the request to, because the endpoint has not stated the expected
// chain id, or wants no requests for a while.
type notSentError struct{ err error }

func (e *notSentError) Error() string { return e.err.Error() }
func (e *notSentError) Unwrap() error { return e.err }

// httpError is an HTTP status without a JSON-RPC answer. It comes from a gateway, and the node behind it may have executed the
// request. The error leaves out the body, which may be a page, or hold the URL with its key.
type httpError int

func (e httpError) Error() string {
	return fmt.Sprintf("HTTP status %d %s", int(e), http.StatusText(int(e)))
}

// answerIn reads the JSON-RPC error in the body of an HTTP error; nil if there is none.
func answerIn(e rpc.HTTPError) *AnswerError {
	var body struct {
		Error *struct {
			Code    json.Number `json:"code"`
			Message string      `json:"message"`
			Data    any         `json:"data"`
		} `json:"error"`
	}
	_ = json.Unmarshal(e.Body, &body) // the body may be a page, without a JSON-RPC error
	if body.Error == nil {
		return nil
	}
	a := &AnswerError{Code: e.StatusCode, Message: body.Error.Message, Status: e.StatusCode}
	if code, err := body.Error.Code.Int64(); err == nil {
		a.Code = int(code)
	}
	a.Data = revertData(body.Error.Data)
	return a
}

// revertData decodes the data of a JSON-RPC error; nil if it is not hexadecimal.
func revertData(data any) []byte {
	text, _ := data.(string)
	raw, _ := hexutil.Decode(text)
	return raw
}

// IsExpired says whether err means that the endpoints no longer have an event.
func IsExpired(err error) bool { return IsPruned(err) || errors.Is(err, ErrNoEvent) }
