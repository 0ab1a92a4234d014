package layer1

// The calls by which users get their money out without the operator. Any account may send them, and all need contract
// version 2: check [Contract.Terms] first, because version 1 refuses them without a reason.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Errors of [NewExit].
var (
	ErrNotFrozen     = errors.New("the contract is not frozen")
	ErrNothingToExit = errors.New("the frozen state has no such balance")
)

// RequestExitOrder queues a request to withdraw an account's whole balance of an asset to the sender. The request moves
// money only if the sender is the account's address, but any request that misses its deadline allows a freeze.
func (c *Contract) RequestExitOrder(account uint64, asset uint32) Order {
	return Order{Name: "request exit", Data: binding2().PackRequestExit(account, asset)}
}

// FreezeOrder freezes the contract for good, because the exit request at an index of the queue has missed its deadline.
func (c *Contract) FreezeOrder(index uint64) Order {
	return Order{Name: "freeze", Data: binding2().PackFreeze(index)}
}

// ExitOrder has a balance of the frozen state paid. Only the holder may send it with another recipient than itself.
func (c *Contract) ExitOrder(e Exit, recipient [20]byte) Order {
	return Order{Name: "exit", Data: binding2().PackExit(contract.Exit{
		Account: e.Account, Asset: e.Asset, Holder: e.Holder, Available: e.Available, Locked: e.Locked,
		AccountPath: e.accountPath, BalancePath: e.balancePath,
	}, recipient)}
}

// RefundOrder has a deposit paid back that no verified batch consumed before the freeze. Only the deposit's address may
// send it with another recipient than itself.
func (c *Contract) RefundOrder(d cursor.Deposit, recipient [20]byte) Order {
	data := binding2().PackRefund(d.Index, [20]byte(d.Token), [20]byte(d.Address), d.Amount, recipient)
	return Order{Name: "refund", Data: data}
}

// Exit is an account's balance of one asset in the frozen state, with its proof.
type Exit struct {
	Account           uint64
	Asset             uint32
	Holder            [20]byte // the account's address; the treasury for account 0
	Available, Locked uint64   // in listed units; the exit pays their sum

	accountPath, balancePath []byte
}

// NewExit proves a balance. prove returns the proof of one key under the frozen root, as [tree.View.Prove] does. It need
// not be trusted: NewExit verifies each proof against the terms.
func NewExit(t Terms, account uint64, asset uint32, prove func(key []byte) (tree.Proof, error)) (Exit, error) {
	fail := func(err error) (Exit, error) {
		return Exit{}, fmt.Errorf("exit of account %d, asset %d: %w", account, asset, err)
	}
	if !t.Frozen {
		return fail(ErrNotFrozen)
	}
	balance, path, err := proveRecord(t.FrozenRoot, state.AppendBalanceKey(nil, account, asset), prove, state.DecodeBalance)
	if err != nil {
		return fail(err)
	}
	e := Exit{
		Account: account, Asset: asset, Holder: t.Treasury,
		Available: balance.Available, Locked: balance.Locked, balancePath: path,
	}
	if account == state.FeeAccount {
		return e, nil
	}
	record, path, err := proveRecord(t.FrozenRoot, state.AppendAccountKey(nil, account), prove, state.DecodeAccount)
	if err != nil {
		return fail(err)
	}
	e.Holder, e.accountPath = record.Address, path
	return e, nil
}

// proveRecord returns the verified record of a key, and its path for the contract.
func proveRecord[T any](
	root tree.Hash, key []byte, prove func([]byte) (tree.Proof, error), decode func([]byte) (T, error),
) (record T, path []byte, err error) {
	proof, err := prove(key)
	if err != nil {
		return record, nil, err
	}
	value, present, err := tree.Verify(root, key, proof)
	if err != nil {
		return record, nil, err
	}
	if !present {
		return record, nil, ErrNothingToExit
	}
	record, err = decode(value)
	path, _ = leafPath(proof.Marshal())
	return record, path, err
}

// leafPath converts the verified proof of one key, which is in preorder (deploy/manual/reference/formats.md), to the
// label and the pruned child of each branch, from the leaf upwards. rest is what follows the subtree with which proof
// begins.
func leafPath(proof []byte) (path, rest []byte) {
	const leaf, branch, commitment = 1, 2, len(tree.Hash{})
	if proof[0] == leaf {
		valueAt := 2 + int(proof[1])
		return nil, proof[valueAt+1+int(proof[valueAt]):]
	}
	label, children := proof[1], proof[2:]
	var sibling []byte
	if children[0] == leaf || children[0] == branch {
		path, rest = leafPath(children)
		sibling, rest = rest[:commitment], rest[commitment:]
	} else {
		sibling = children[:commitment]
		path, rest = leafPath(children[commitment:])
	}
	return append(append(path, label), sibling...), rest
}

// IsExited says whether an exit has paid an account's balance of an asset.
func (c *Contract) IsExited(ctx context.Context, account uint64, asset uint32, at Tag) (bool, error) {
	paid, err := read(ctx, c, at, binding2().PackIsExited(account, asset), binding2().UnpackIsExited)
	if err != nil {
		return false, fmt.Errorf("read whether account %d has exited asset %d: %w", account, asset, err)
	}
	return paid, nil
}

// IsRefunded says whether the deposit at an index of the queue was paid back.
func (c *Contract) IsRefunded(ctx context.Context, index uint64, at Tag) (bool, error) {
	paid, err := read(ctx, c, at, binding2().PackIsRefunded(index), binding2().UnpackIsRefunded)
	if err != nil {
		return false, fmt.Errorf("read whether deposit %d is refunded: %w", index, err)
	}
	return paid, nil
}

// Released returns the sum that exits and refunds have paid of an asset, in listed units.
func (c *Contract) Released(ctx context.Context, asset uint32, at Tag) (uint64, error) {
	units, err := read(ctx, c, at, binding2().PackReleased(asset), binding2().UnpackReleased)
	if err != nil {
		return 0, fmt.Errorf("read what exits and refunds have paid of asset %d: %w", asset, err)
	}
	return units, nil
}
