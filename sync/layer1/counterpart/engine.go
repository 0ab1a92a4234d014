package counterpart

// Only the driver moves the node's head, so the driver's copy of the head is right. The
// driver hands a branch over whole before it adopts it.

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/beacon/engine"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/node"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// pool is the part in which the nodes behind the Engine API differ.
type pool interface {
	// settle waits until every accepted transaction that can be mined is ready for a block.
	settle() error
	// follow returns once the pool has the node's new head, and the encoded transactions of an abandoned branch as far as it
	// takes them.
	follow(abandoned [][]byte) error
}

// consensus does the work of a consensus client for one node.
type consensus struct {
	driver
	kind   Kind
	pool   pool
	engine *rpc.Client

	head  embedded.Block // guarded by driver.mu
	final common.Hash    // the finalized block; guarded by driver.mu

	conditions Conditions // guarded by driver.mu
	slots      uint64     // that have passed; guarded by driver.mu

	bodiesMu sync.Mutex // guards bodies; nothing is called out while it is held
	// bodies has every block that was built, canonical or not.
	bodies map[[32]byte]body
}

// body is a block with its content.
type body struct {
	embedded.Block
	parent       [32]byte
	transactions [][]byte
	packed       []byte // its blobs
}

var _ embedded.BlobSource = (*consensus)(nil)

// start brings up a node, and the front before it. launch starts the node, whose directory has the files genesis.json and jwt.
func (c *consensus) start(ctx context.Context, cfg embedded.Config, kind Kind, p pool, launch func() error) (err error) {
	c.cfg, c.kind, c.pool, c.bodies = cfg, kind, p, map[[32]byte]body{}
	if c.program, err = newProgram(kind); err != nil {
		return err
	}
	var secret [32]byte
	rand.Read(secret[:])
	genesis, err := json.Marshal(embedded.Genesis(cfg))
	if err == nil {
		err = errors.Join(
			os.WriteFile(filepath.Join(c.dir, "genesis.json"), genesis, 0o600),
			os.WriteFile(filepath.Join(c.dir, "jwt"), []byte(hexutil.Encode(secret[:])), 0o600),
		)
	}
	if err == nil {
		err = launch()
	}
	if err == nil {
		err = c.begin(ctx, secret)
	}
	if err != nil {
		return errors.Join(err, c.Close())
	}
	return nil
}

func (c *consensus) begin(ctx context.Context, secret [32]byte) (err error) {
	url := "http://127.0.0.1:" + c.plain
	if c.node, err = rpc.Dial(url); err != nil {
		return err
	}
	if c.engine, err = rpc.DialOptions(ctx, "http://127.0.0.1:"+c.auth, rpc.WithHTTPAuth(node.NewJWTAuth(secret))); err != nil {
		return err
	}
	if err = c.serve(url, embedded.BeaconAPI(c)); err != nil {
		return err
	}
	for _, server := range []*rpc.Client{c.node, c.engine} { // the second listens a moment after the first
		if err = c.ready(ctx, server); err != nil {
			return err
		}
	}
	if c.head, err = c.BlockAt(0); err != nil {
		return err
	}
	if err = c.choose(c.head); err != nil { // geth takes transactions only after the first fork choice
		return err
	}
	c.loop(c.propose)
	return nil
}

// Close ends the chain and its program.
func (c *consensus) Close() error {
	err := c.driver.Close()
	if c.engine != nil {
		c.engine.Close()
	}
	return err
}

// Kind of L1.
func (c *consensus) Kind() Kind { return c.kind }

// Head is the newest canonical block.
func (c *consensus) Head() embedded.Block {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.head
}

// BlockAt is the canonical block of a number.
func (c *consensus) BlockAt(number uint64) (embedded.Block, error) {
	return c.blockAt(hexutil.EncodeUint64(number))
}

// blockAt reads a block.
func (d *driver) blockAt(which string) (embedded.Block, error) {
	var b *struct {
		Number, Timestamp hexutil.Uint64
		Hash              common.Hash
		Transactions      []common.Hash
	}
	if err := d.call(&b, "eth_getBlockByNumber", which, false); err != nil {
		return embedded.Block{}, err
	}
	if b == nil {
		return embedded.Block{}, fmt.Errorf("block %v: %w", which, embedded.ErrUnknownBlock)
	}
	return embedded.Block{Number: uint64(b.Number), Hash: b.Hash, TimeMs: int64(b.Timestamp) * 1000, Transactions: len(b.Transactions)}, nil
}

// Mine builds n blocks on the head from the pool.
func (c *consensus) Mine(n int) (embedded.Block, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for range n {
		if c.closed {
			return embedded.Block{}, embedded.ErrClosed
		}
		if err := errors.Join(c.crowd(), c.pool.settle()); err != nil {
			return embedded.Block{}, err
		}
		b, err := c.build(true)
		if err != nil {
			return embedded.Block{}, err
		}
		if err = c.choose(b); err != nil {
			return embedded.Block{}, err
		}
	}
	return c.head, c.pool.follow(nil)
}

// Fork builds a side branch. The node builds blocks only on its head, so the driver moves
// the head along the branch, and back at the end. Clients do not see these moves.
func (c *consensus) Fork(parent uint64, length int, fill bool) (embedded.Block, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return embedded.Block{}, embedded.ErrClosed
	}
	return c.fork(parent, length, fill)
}

func (c *consensus) fork(parent uint64, length int, fill bool) (embedded.Block, error) {
	c.clientsMu.Lock()
	defer c.clientsMu.Unlock()
	back, final := c.head, c.final
	tip, err := c.BlockAt(parent)
	if err != nil {
		return embedded.Block{}, err
	}
	if c.kind == Ethrex && tip.Hash == final { // ethrex does not move its head back to the finalized block itself
		if err = c.forkchoice(back, common.Hash{}, c.body(final).parent); err != nil {
			return embedded.Block{}, err
		}
	}
	c.salt++
	for range length {
		if err = c.move(tip); err != nil {
			break
		}
		if tip, err = c.build(fill); err != nil {
			break
		}
	}
	return tip, errors.Join(err, c.forkchoice(back, common.Hash{}, final))
}

// Adopt makes a block canonical.
func (c *consensus) Adopt(tip [32]byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return embedded.ErrClosed
	}
	b := c.body(tip).Block // asked for a block of a side branch, ethrex answers with the canonical one of its number
	if b.Hash != tip {
		return fmt.Errorf("block %x: %w", tip, embedded.ErrUnknownBlock)
	}
	return c.adopt(b)
}

// Reorg replaces the newest blocks by empty ones.
func (c *consensus) Reorg(depth uint64, length int) (embedded.Block, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return embedded.Block{}, embedded.ErrClosed
	}
	if depth > c.head.Number {
		return embedded.Block{}, fmt.Errorf("reorg of %d blocks at height %d: %w", depth, c.head.Number, embedded.ErrUnknownBlock)
	}
	tip, err := c.fork(c.head.Number-depth, length, false)
	if err != nil {
		return embedded.Block{}, err
	}
	return tip, c.adopt(tip)
}

// adopt is choose for another branch: the transactions of the old branch go back to the pool.
func (c *consensus) adopt(tip embedded.Block) error {
	var abandoned [][]byte
	old, kept := c.head.Hash, tip.Hash
	for n := max(c.head.Number, tip.Number); old != kept; n-- {
		if n <= c.head.Number {
			abandoned = slices.Concat(c.body(old).transactions, abandoned)
			old = c.body(old).parent
		}
		if n <= tip.Number {
			kept = c.body(kept).parent
		}
	}
	if err := c.choose(tip); err != nil {
		return err
	}
	return c.pool.follow(abandoned)
}

// build has a block built on the head and hands it over without adopting it.
func (c *consensus) build(fill bool) (embedded.Block, error) {
	var random common.Hash
	binary.BigEndian.PutUint64(random[24:], c.salt)
	seconds := max(c.head.TimeMs/1000+1, time.Now().Unix())
	attributes := map[string]any{
		"timestamp": hexutil.Uint64(seconds), "prevRandao": random, "suggestedFeeRecipient": common.Address{},
		"withdrawals": stamp(), "parentBeaconBlockRoot": common.Hash{},
	}
	newPayload := "engine_newPayloadV4"
	if number := c.head.Number + 1; number >= c.cfg.AmsterdamBlock {
		attributes["timestamp"] = hexutil.Uint64(max(uint64(seconds), *embedded.Genesis(c.cfg).Config.AmsterdamTime))
		attributes["slotNumber"], newPayload = hexutil.Uint64(number), "engine_newPayloadV5"
	}
	var transactions any // null: from the pool
	if !fill {
		transactions = []string{}
	}
	var built struct {
		Payload  json.RawMessage     `json:"executionPayload"`
		Bundle   *engine.BlobsBundle `json:"blobsBundle"`
		Requests []hexutil.Bytes     `json:"executionRequests"`
	}
	if err := c.call(&built, "testing_buildBlockV1", common.Hash(c.head.Hash), attributes, transactions, nil); err != nil {
		return embedded.Block{}, err
	}
	var payload engine.ExecutableData
	if err := json.Unmarshal(built.Payload, &payload); err != nil {
		return embedded.Block{}, fmt.Errorf("counterpart: %s's payload: %w", c.kind, err)
	}
	hashes := []common.Hash{}
	packed := embedded.PackBlobs(built.Bundle)
	for at := 0; at < len(packed); at += embedded.PackedBlob {
		hashes = append(hashes, common.Hash(packed[at:at+32]))
	}
	if built.Requests == nil {
		built.Requests = []hexutil.Bytes{}
	}
	var status engine.PayloadStatusV1
	if err := call(c.engine, &status, newPayload, built.Payload, hashes, common.Hash{}, built.Requests); err != nil {
		return embedded.Block{}, err
	}
	if status.Status != engine.VALID {
		return embedded.Block{}, fmt.Errorf("counterpart: %s calls its own block %s", c.kind, status.Status)
	}
	b := embedded.Block{Number: payload.Number, Hash: payload.BlockHash, TimeMs: int64(payload.Timestamp) * 1000, Transactions: len(payload.Transactions)}
	c.bodiesMu.Lock()
	defer c.bodiesMu.Unlock()
	c.bodies[b.Hash] = body{b, payload.ParentHash, payload.Transactions, packed}
	return b, nil
}

// move makes a block the head and leaves the safe and the finalized block.
func (c *consensus) move(to embedded.Block) error {
	return c.forkchoice(to, common.Hash{}, common.Hash{})
}

// choose makes a block the head, and moves the safe and the finalized block to their
// configured depths below it.
func (c *consensus) choose(to embedded.Block) error {
	if err := c.move(to); err != nil {
		return err
	}
	var marks [2]common.Hash
	for i, lag := range []uint64{c.cfg.SafeDepth, c.cfg.FinalizedDepth} {
		if to.Number < lag || c.conditions.FinalityStalls {
			continue
		}
		epoch := max(c.conditions.Epoch, 1)
		b, err := c.BlockAt((to.Number - lag) / epoch * epoch)
		if err != nil {
			return err
		}
		marks[i] = b.Hash
	}
	if marks == [2]common.Hash{} {
		return nil
	}
	return c.forkchoice(to, marks[0], marks[1])
}

func (c *consensus) forkchoice(head embedded.Block, safe, finalized common.Hash) error {
	var answer engine.ForkChoiceResponse
	state := engine.ForkchoiceStateV1{HeadBlockHash: head.Hash, SafeBlockHash: safe, FinalizedBlockHash: finalized}
	if err := call(c.engine, &answer, "engine_forkchoiceUpdatedV3", state, nil); err != nil {
		return err
	}
	if answer.PayloadStatus.Status != engine.VALID {
		return fmt.Errorf("counterpart: %s calls head %d %s", c.kind, head.Number, answer.PayloadStatus.Status)
	}
	var now hexutil.Uint64
	if err := c.call(&now, "eth_blockNumber"); err != nil {
		return err
	}
	if uint64(now) != head.Number {
		return fmt.Errorf("counterpart: %s stays at block %d and does not go to %d, which is below its finalized block: %w", c.kind, now, head.Number, ErrCannot)
	}
	c.head, c.final = head, cmp.Or(finalized, c.final)
	return nil
}

// PackedBlobs of a block that was built here.
func (c *consensus) PackedBlobs(_ uint64, hash [32]byte) []byte { return c.body(hash).packed }

func (c *consensus) body(hash [32]byte) body {
	c.bodiesMu.Lock()
	defer c.bodiesMu.Unlock()
	return c.bodies[hash]
}
