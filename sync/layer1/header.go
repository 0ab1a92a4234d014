package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// ErrNoHeader says that L1 does not have the header of a batch.
var ErrNoHeader = errors.New("no header on L1")

// HeaderOf reads the header of batch n from the call data of its commit, so it needs no replica.
func (c *Contract) HeaderOf(ctx context.Context, n uint64) (batch.Header, error) {
	seen, err := c.Inspect(ctx, n, Latest)
	if err != nil {
		return batch.Header{}, err
	}
	if !seen.Committed() {
		return batch.Header{}, fmt.Errorf("%w: L1 holds no batch %d: its last is %d", ErrNoHeader, n, seen.State.LastCommitted)
	}
	held, err := c.Committal(ctx, seen)
	if err != nil {
		return batch.Header{}, err
	}
	if held.Header == nil {
		return batch.Header{}, fmt.Errorf("%w: another contract sent the commit of batch %d", ErrNoHeader, n)
	}
	return *held.Header, nil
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
