// Package chain is an Ethereum chain for simulated time: go-ethereum's EVM with the Amsterdam fork over an in-memory
// state, a transaction pool, and the JSON-RPC methods that sync/layer1 calls.
//
//	c := chain.New(submitter)
//	c.Impersonate(owner, nil, creationCode)
//	head := c.Mine(func(*chain.Tx) bool { return true })
//	response := c.Serve(head, request)
//
// It has no goroutines, timers or sockets, and injects no faults. The caller decides when a block is mined, which
// transactions it takes, when the chain reorganizes, and which head an endpoint serves. A Chain and its blocks are not
// safe for concurrent use.
//
// # Why not sync/layer1/embedded
//
// That is a whole go-ethereum node. It computes tries and seals that no check here reads, and serves only one head.
package chain

import (
	"encoding/binary"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"
)

const (
	// ID is the chain id.
	ID = 1337
	// SafeDepth is how many blocks follow the safe block.
	SafeDepth = 2
	// FinalityDepth is how many blocks follow the finalized block.
	FinalityDepth = 6

	gasLimit = 60_000_000 // of a block
)

// Chain is a chain with its transaction pool.
type Chain struct {
	// BaseFee is the base fee of the next blocks, in wei per gas.
	BaseFee int64
	// Ahead is how far the times of the next blocks are ahead of the clock, so that a deadline can pass at once.
	Ahead time.Duration

	config *params.ChainConfig
	head   *Block
	blocks map[common.Hash]*Block // of all branches
	pool   []*Tx
	hashes uint64 // made so far
	jumps  jumpDests
}

// Block is a block of any branch, with the state after it.
type Block struct {
	Number   uint64
	Hash     common.Hash
	Receipts []*Receipt

	time    uint64
	baseFee *big.Int
	branch  []*Block // by number, up to this block
	state   *state.StateDB
}

// Receipt is a transaction in a block.
type Receipt struct {
	*Tx
	*core.ExecutionResult
	Block   *Block
	Created common.Address // by a transaction without a recipient
	Logs    []*types.Log
}

// New returns a chain with a genesis block, in which each of the accounts has 1000 ether.
func New(accounts ...common.Address) *Chain {
	config := *params.MergedTestChainConfig
	config.ChainID, config.AmsterdamTime = big.NewInt(ID), new(uint64)
	db, err := state.New(types.EmptyRootHash, state.NewDatabaseForTesting())
	if err != nil {
		panic(err) // an empty state reads nothing
	}
	funds := new(uint256.Int).Mul(uint256.NewInt(1000), uint256.NewInt(params.Ether))
	for _, a := range accounts {
		db.AddBalance(a, funds, tracing.BalanceIncreaseGenesisBalance)
	}
	db.SetCode(params.DeterministicFactoryAddress, params.DeterministicFactoryCode, tracing.CodeChangeGenesis)
	c := &Chain{BaseFee: params.GWei, config: &config, jumps: jumpDests{}, blocks: map[common.Hash]*Block{}}
	c.hashes = uint64(time.Now().UnixNano()) // so that another chain has other blocks
	c.extend(nil, db)
	c.finalise(c.head)
	return c
}

// Fork returns a chain that has all blocks of c except the newest depth, and an empty pool.
func (c *Chain) Fork(depth uint64) *Chain {
	fork := *c
	fork.head, fork.blocks, fork.pool = c.head.Ancestor(depth), maps.Clone(c.blocks), nil
	fork.hashes = uint64(time.Now().UnixNano())
	return &fork
}

// newHash returns a hash that no other block or transaction has.
func (c *Chain) newHash() (h common.Hash) {
	c.hashes++
	binary.BigEndian.PutUint64(h[:], c.hashes)
	return h
}

// extend makes an empty block on top of a branch the head.
func (c *Chain) extend(branch []*Block, db *state.StateDB) {
	c.head = &Block{
		Number: uint64(len(branch)), Hash: c.newHash(),
		time: uint64(time.Now().Add(c.Ahead).Unix()), baseFee: big.NewInt(c.BaseFee), state: db,
	}
	c.blocks[c.head.Hash] = c.head
	c.head.branch = append(slices.Clip(branch), c.head)
}

// Head returns the newest block of the canonical branch.
func (c *Chain) Head() *Block { return c.head }

// Ancestor returns the block that lies depth blocks before b, or the genesis block.
func (b *Block) Ancestor(depth uint64) *Block { return b.branch[b.Number-min(depth, b.Number)] }

// Mine adds a block. It offers each transaction of the pool that may run next to take, once.
func (c *Chain) Mine(take func(*Tx) bool) *Block {
	c.extend(c.head.branch, c.head.state.Copy())
	c.pool = slices.DeleteFunc(c.pool, func(tx *Tx) bool {
		if tx.signed != nil && tx.Nonce != c.head.state.GetNonce(tx.From) {
			return tx.Nonce < c.head.state.GetNonce(tx.From)
		}
		return take(tx) && c.include(tx)
	})
	return c.head
}

// include executes a transaction in the head. It reports false if that cannot have it, because its fee cap is below the
// base fee or its sender lacks funds.
func (c *Chain) include(tx *Tx) bool {
	b := c.head
	msg := freeMessage(tx.From, tx.To, tx.Data)
	if tx.signed != nil {
		var err error
		if msg, err = core.TransactionToMessage(tx.signed, signer, b.baseFee); err != nil {
			return false
		}
	}
	r := &Receipt{Tx: tx, Block: b}
	if tx.To == nil {
		r.Created = crypto.CreateAddress(tx.From, b.state.GetNonce(tx.From))
	}
	b.state.SetTxContext(tx.Hash, len(b.Receipts), 0)
	before := b.state.Snapshot()
	var err error
	if r.ExecutionResult, err = c.apply(b, msg); err != nil {
		b.state.RevertToSnapshot(before)
		return false
	}
	c.finalise(b)
	r.Logs = b.state.GetLogs(tx.Hash)
	b.addReceipt(r)
	return true
}

// addReceipt appends a receipt, and gives its logs their place in the chain, which the EVM leaves out.
func (b *Block) addReceipt(r *Receipt) {
	var index uint
	for _, earlier := range b.Receipts {
		index += uint(len(earlier.Logs))
	}
	for _, l := range r.Logs {
		l.BlockNumber, l.BlockHash, l.BlockTimestamp = b.Number, b.Hash, b.time
		l.TxHash, l.TxIndex, l.Index = r.Hash, uint(len(b.Receipts)), index
		index++
	}
	b.Receipts = append(b.Receipts, r)
}

// Unwind takes the newest blocks off the canonical branch, and returns their receipts. Their transactions do not
// return to the pool.
func (c *Chain) Unwind(depth uint64) (orphaned []*Receipt) {
	ancestor := c.head.Ancestor(depth)
	for _, b := range c.head.branch[ancestor.Number+1:] {
		orphaned = append(orphaned, b.Receipts...)
	}
	c.head = ancestor
	return orphaned
}

// ErrReverted is the error of a call that reverts.
var ErrReverted = vm.ErrExecutionReverted

// Call executes a call on the state after a block, and discards its effects. With ErrReverted it returns the revert
// data.
func (c *Chain) Call(b *Block, from, to common.Address, data []byte) ([]byte, error) {
	result, err := c.call(b, freeMessage(from, &to, data))
	if result == nil {
		return nil, err
	}
	return result.ReturnData, err
}

func (c *Chain) call(b *Block, msg *core.Message) (*core.ExecutionResult, error) {
	defer b.state.RevertToSnapshot(b.state.Snapshot())
	result, err := c.apply(b, msg)
	if err != nil {
		return nil, err
	}
	return result, result.Err
}

// freeMessage returns a message that needs no nonce and pays no fee.
func freeMessage(from common.Address, to *common.Address, data []byte) *core.Message {
	zero := new(uint256.Int)
	msg := &core.Message{
		From: from, To: to, Data: data, GasLimit: gasLimit,
		Value: zero, GasPrice: zero, GasFeeCap: zero, GasTipCap: zero,
	}
	return msg.SkipNonceCheck()
}

func (c *Chain) apply(b *Block, msg *core.Message) (*core.ExecutionResult, error) {
	evm := vm.NewEVM(vm.BlockContext{
		CanTransfer: core.CanTransfer, Transfer: core.Transfer, Random: &b.Hash, GasLimit: gasLimit,
		BlockNumber: new(big.Int).SetUint64(b.Number), Time: b.time, BaseFee: b.baseFee, BlobBaseFee: common.Big1,
		SlotNum: b.Number, CostPerStateByte: params.CostPerStateByte,
		GetHash: func(n uint64) common.Hash { return b.branch[n].Hash },
	}, b.state, c.config, vm.Config{NoBaseFee: true}) // for free messages only: the others state a fee cap
	defer evm.Release()
	evm.SetJumpDestCache(c.jumps)
	return core.ApplyMessage(evm, msg, nil)
}

// finalise ends a transaction.
func (c *Chain) finalise(b *Block) {
	b.state.Finalise(c.config.Rules(new(big.Int).SetUint64(b.Number), true, b.time))
}

// jumpDests keeps the EVM from analysing a contract's code at each call.
type jumpDests map[common.Hash]vm.BitVec

func (j jumpDests) Load(code common.Hash) (vm.BitVec, bool) {
	v, ok := j[code]
	return v, ok
}

func (j jumpDests) Store(code common.Hash, v vm.BitVec) { j[code] = v }
