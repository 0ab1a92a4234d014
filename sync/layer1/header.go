package layer1

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// ErrNoHeader says that L1 does not have the header of a batch.
var ErrNoHeader = errors.New("no header on L1")

// HeaderOf reads the header of batch n from its commit, so it needs no replica.
func (c *Contract) HeaderOf(ctx context.Context, n uint64) (batch.Header, error) {
	raw, err := c.rawHeader(ctx, n)
	if err != nil {
		return batch.Header{}, err
	}
	header, err := batch.DecodeHeader(raw)
	if err != nil {
		return batch.Header{}, fmt.Errorf("%w: what was committed as batch %d is none: %w", ErrNoHeader, n, err)
	}
	return header, nil
}

// rawHeader returns the bytes that were committed as the header of batch n. A thief of the submitter's key chooses
// them, and may send them through code of their own (EIP-7702). So they need not decode, and the transaction need not be
// a call of the contract. The hash that the contract stores identifies them wherever they are.
func (c *Contract) rawHeader(ctx context.Context, n uint64) ([]byte, error) {
	seen, err := c.Inspect(ctx, n, Latest)
	if err != nil {
		return nil, err
	}
	if !seen.Committed() {
		return nil, fmt.Errorf("%w: L1 holds no batch %d: its last is %d", ErrNoHeader, n, seen.State.LastCommitted)
	}
	commit, err := c.CommitOf(ctx, seen)
	if err != nil {
		return nil, err
	}
	tx, err := c.client.transaction(ctx, commit)
	if err != nil {
		return nil, err
	}
	if raw := (callFrame{Input: tx.input}).header(commit); raw != nil {
		return raw, nil
	}
	raw, err := c.client.tracedHeader(ctx, commit)
	if err != nil {
		return nil, fmt.Errorf("%w: code computed the header of batch %d in transaction %#x, so only an endpoint "+
			"that can trace that transaction shows it: %w", ErrNoHeader, n, commit.TxHash, err)
	}
	return raw, nil
}

// tracedHeader finds a header in the calls that its commit's transaction has made. One endpoint's answer is enough,
// because the hash proves it.
func (c *Client) tracedHeader(ctx context.Context, commit CommitEvent) ([]byte, error) {
	const method = "debug_traceTransaction"
	return agreed(ctx, c.router, question[[]byte]{
		method: method,
		ask: func(ctx context.Context, e *endpoint) ([]byte, error) {
			var trace callFrame
			tracer := map[string]string{"tracer": "callTracer"}
			if err := c.router.oneEndpoint(ctx, e)(&trace, method, common.Hash(commit.TxHash), tracer); err != nil {
				return nil, err
			}
			if raw := trace.header(commit); raw != nil {
				return raw, nil
			}
			return nil, fmt.Errorf("%s: %w", method, errMalformedAnswer)
		},
	})
}

// callFrame is a call, and the calls that it has made.
type callFrame struct {
	Input hexutil.Bytes `json:"input"`
	Calls []callFrame   `json:"calls"`
}

// header returns the bytes in any call's input that have the commit's header hash, or nil.
func (f callFrame) header(commit CommitEvent) []byte {
	const numberAt = 17 // the contract checks the number, so only places that have it are hashed
	for at := 0; at+batch.HeaderSize <= len(f.Input); at++ {
		raw := f.Input[at : at+batch.HeaderSize]
		if binary.BigEndian.Uint64(raw[numberAt:]) == commit.Number && sha256.Sum256(raw) == commit.HeaderHash {
			return raw
		}
	}
	for _, call := range f.Calls {
		if raw := call.header(commit); raw != nil {
			return raw
		}
	}
	return nil
}

// HeadersOf reads the batch headers in a commit's call data, for batches that neither the archive nor a replica has.
// The contract checks only some fields of a header, so a submitter may commit bytes that do not decode as one.
// HeadersOf leaves those out. If the commit's block is known, the endpoints need no index of transactions.
func (c *Contract) HeadersOf(ctx context.Context, commit CommitEvent) ([]batch.Header, error) {
	tx, err := c.client.transaction(ctx, commit)
	if err != nil {
		return nil, err
	}
	headers, err := headersIn(tx)
	if err != nil {
		return nil, fmt.Errorf("transaction %x: %w", commit.TxHash, err)
	}
	return headers, nil
}

// headersIn returns the headers in a commit transaction; errOtherCall if the transaction is no commit.
func headersIn(tx minedTx) ([]batch.Header, error) {
	raw, err := argumentOf[[][]byte](&contract.HoldfastMetaData, "commitBatches", 1, tx.input)
	if err != nil {
		return nil, err
	}
	headers := make([]batch.Header, 0, len(raw))
	for i := range raw {
		if h, malformed := batch.DecodeHeader(raw[i]); malformed == nil {
			headers = append(headers, h)
		}
	}
	return headers, nil
}

// argumentOf decodes one argument from the call data of one of the contract's methods.
func argumentOf[T any](version *bind.MetaData, method string, argument int, data []byte) (value T, err error) {
	abi, err := version.ParseABI()
	if err != nil {
		return value, fmt.Errorf("contract's ABI: %w", err)
	}
	m := abi.Methods[method]
	if len(data) < len(m.ID) || string(data[:len(m.ID)]) != string(m.ID) {
		return value, fmt.Errorf("%s: %w", method, errOtherCall)
	}
	args, err := m.Inputs.Unpack(data[len(m.ID):])
	if err != nil {
		return value, fmt.Errorf("%s: %w: %w", method, errOtherCall, err)
	}
	value, ok := args[argument].(T)
	if !ok {
		return value, fmt.Errorf("%s: %w", method, errOtherCall)
	}
	return value, nil
}

var errOtherCall = errors.New("L1: the transaction is no such call by this contract's interface")
