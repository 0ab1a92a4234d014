package chain

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/params"
)

// Request is a JSON-RPC request.
type Request struct {
	ID     json.RawMessage
	Method string
	Params []json.RawMessage
}

// Error is a JSON-RPC error, with go-ethereum's codes.
type Error struct {
	Code    int           `json:"code"`
	Message string        `json:"message"`
	Data    hexutil.Bytes `json:"data,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// Response is a JSON-RPC response. A client reads Result only if there is no Error.
type Response struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id"`
	Result  any             `json:"result"`
	Error   *Error          `json:"error,omitempty"`
}

// CodeNoMethod is the error code for a method that the chain does not serve.
const CodeNoMethod = -32601

var errNoHeader = errors.New("header not found")

// Serve answers a request as a node does whose newest block is head. That may be an old or an orphaned block. All nodes
// share the pool.
func (c *Chain) Serve(head *Block, q Request) Response {
	result, err := node{c, head}.serve(q)
	r := Response{Version: "2.0", ID: q.ID, Result: result}
	if err != nil && !errors.As(err, &r.Error) {
		r.Error = &Error{Code: -32000, Message: err.Error()}
	}
	return r
}

// Param decodes a request's parameter. It panics if that fails: the requests are sync/layer1's own.
func Param[T any](q Request, i int) (value T) {
	if err := json.Unmarshal(q.Params[i], &value); err != nil {
		panic(fmt.Errorf("%s, parameter %d: %w", q.Method, i, err))
	}
	return value
}

// node is the chain as one node sees it.
type node struct {
	*Chain
	tip *Block
}

func (n node) serve(q Request) (any, error) {
	switch q.Method {
	case "eth_chainId":
		return hexutil.Uint64(ID), nil
	case "eth_maxPriorityFeePerGas":
		return hexutil.Uint64(params.GWei), nil
	case "eth_feeHistory": // of one block, and the next
		base, blob := (*hexutil.Big)(n.block("latest").baseFee), (*hexutil.Big)(common.Big1)
		return map[string][]*hexutil.Big{"baseFeePerGas": {base, base}, "baseFeePerBlobGas": {blob, blob}}, nil
	case "eth_getBlockByNumber":
		return n.block(Param[string](q, 0)).header(), nil
	case "web3_clientVersion":
		return "Geth/simulated", nil
	case "eth_getTransactionByHash":
		return n.transaction(Param[common.Hash](q, 0)), nil
	case "eth_getTransactionReceipt":
		return n.receipt(Param[common.Hash](q, 0)).summary(), nil
	case "eth_getLogs":
		return n.logs(Param[filter](q, 0))
	case "eth_getTransactionCount", "eth_getBalance", "eth_getCode", "eth_call":
		return n.readState(q)
	case "eth_estimateGas":
		return n.estimateGas(q)
	case "eth_sendRawTransaction":
		tx, err := Decode(Param[hexutil.Bytes](q, 0))
		if err != nil {
			return nil, err
		}
		return tx.Hash, n.Submit(tx)
	}
	return nil, &Error{Code: CodeNoMethod, Message: "the method " + q.Method + " does not exist/is not available"}
}

// block returns the block of a tag or a number; nil if the node has none.
func (n node) block(tag string) *Block {
	switch tag {
	case "latest", "pending":
		return n.tip
	case "safe":
		return n.tip.Ancestor(SafeDepth)
	case "finalized":
		return n.tip.Ancestor(FinalityDepth)
	}
	number, err := hexutil.DecodeUint64(tag)
	if err != nil || number > n.tip.Number {
		return nil
	}
	return n.tip.branch[number]
}

func (b *Block) header() any {
	if b == nil {
		return nil
	}
	return struct {
		Number  hexutil.Uint64 `json:"number"`
		Hash    common.Hash    `json:"hash"`
		Parent  common.Hash    `json:"parentHash"`
		Time    hexutil.Uint64 `json:"timestamp"`
		BaseFee *hexutil.Big   `json:"baseFeePerGas"`
		Slot    hexutil.Uint64 `json:"slotNumber"`
	}{
		hexutil.Uint64(b.Number), b.Hash, b.Ancestor(1).Hash, hexutil.Uint64(b.time), (*hexutil.Big)(b.baseFee),
		hexutil.Uint64(b.Number),
	}
}

// receipt returns nil if no block of the node's branch has the transaction.
func (n node) receipt(tx common.Hash) *Receipt {
	for _, b := range slices.Backward(n.tip.branch) {
		if i := slices.IndexFunc(b.Receipts, func(r *Receipt) bool { return r.Hash == tx }); i >= 0 {
			return b.Receipts[i]
		}
	}
	return nil
}

func (r *Receipt) summary() any {
	if r == nil {
		return nil
	}
	status := types.ReceiptStatusSuccessful
	if r.Failed() {
		status = types.ReceiptStatusFailed
	}
	return map[string]any{
		"status": hexutil.Uint64(status), "gasUsed": hexutil.Uint64(r.UsedGas),
		"blockNumber": hexutil.Uint64(r.Block.Number), "blockHash": r.Block.Hash,
		"from": r.From, "contractAddress": r.Created, "effectiveGasPrice": (*hexutil.Big)(r.Block.baseFee),
		"logs": r.Logs,
	}
}

func (n node) transaction(hash common.Hash) any {
	var tx *Tx
	var block *common.Hash
	if r := n.receipt(hash); r != nil {
		tx, block = r.Tx, &r.Block.Hash
	} else if i := slices.IndexFunc(n.pool, func(x *Tx) bool { return x.Hash == hash }); i >= 0 {
		tx = n.pool[i]
	} else {
		return nil
	}
	return map[string]any{"hash": hash, "from": tx.From, "input": hexutil.Bytes(tx.Data), "blockHash": block}
}

// alternatives are the topics that a filter takes at one position; none takes any.
type alternatives []common.Hash

// UnmarshalJSON reads null, one topic, or a list of them.
func (a *alternatives) UnmarshalJSON(raw []byte) error {
	if raw[0] == '"' {
		raw = slices.Concat([]byte("["), raw, []byte("]"))
	}
	return json.Unmarshal(raw, (*[]common.Hash)(a))
}

// filter selects logs.
type filter struct {
	Address            common.Address
	FromBlock, ToBlock hexutil.Uint64
	Topics             []alternatives
}

func (f *filter) matches(l *types.Log) bool {
	for i, wanted := range f.Topics {
		if i >= len(l.Topics) || len(wanted) > 0 && !slices.Contains(wanted, l.Topics[i]) {
			return false
		}
	}
	return l.Address == f.Address
}

func (n node) logs(f filter) (any, error) {
	if f.FromBlock > f.ToBlock || uint64(f.ToBlock) > n.tip.Number {
		return nil, &Error{Code: -32602, Message: "block range extends beyond current head block"}
	}
	logs := []*types.Log{}
	for _, b := range n.tip.branch[f.FromBlock : f.ToBlock+1] {
		for _, r := range b.Receipts {
			for _, l := range r.Logs {
				if f.matches(l) {
					logs = append(logs, l)
				}
			}
		}
	}
	return logs, nil
}

// readState serves the methods whose second parameter names a block.
func (n node) readState(q Request) (any, error) {
	var b *Block
	if q.Params[1][0] != '{' {
		b = n.block(Param[string](q, 1))
	} else if b = n.blocks[Param[struct{ BlockHash common.Hash }](q, 1).BlockHash]; b != nil && b.Number > n.tip.Number {
		b = nil // EIP-1898: a node has the blocks of other branches too, but none that it has not reached
	}
	switch {
	case b == nil:
		return nil, errNoHeader
	case q.Method == "eth_getTransactionCount":
		from := Param[common.Address](q, 0)
		nonce := b.state.GetNonce(from)
		if string(q.Params[1]) == `"pending"` {
			nonce = n.pendingNonce(from, nonce)
		}
		return hexutil.Uint64(nonce), nil
	case q.Method == "eth_getCode":
		return hexutil.Bytes(b.state.GetCode(Param[common.Address](q, 0))), nil
	case q.Method == "eth_getBalance":
		return (*hexutil.Big)(b.state.GetBalance(Param[common.Address](q, 0)).ToBig()), nil
	}
	result, err := n.execute(b, q)
	if err != nil {
		return nil, err
	}
	return hexutil.Bytes(result.ReturnData), nil
}

// estimateGas adds a tenth to the peak of one execution, for the gas that nested calls hold back.
func (n node) estimateGas(q Request) (any, error) {
	result, err := n.execute(n.tip, q)
	if err != nil {
		return nil, err
	}
	return hexutil.Uint64(result.MaxUsedGas * 11 / 10), nil
}

// execute runs the call in a request's first parameter.
func (n node) execute(b *Block, q Request) (*core.ExecutionResult, error) {
	args := Param[struct {
		From  common.Address
		To    *common.Address
		Input hexutil.Bytes
		Gas   hexutil.Uint64
	}](q, 0)
	msg := freeMessage(args.From, args.To, args.Input)
	msg.GasLimit = cmp.Or(uint64(args.Gas), msg.GasLimit)
	result, err := n.call(b, msg)
	if errors.Is(err, ErrReverted) {
		return nil, &Error{Code: 3, Message: err.Error(), Data: result.ReturnData}
	}
	return result, err
}
