package layer1

// The bulletin is one contract for all rollups of a chain, which lists their published checkpoints. Its address follows
// from its code, so a reader needs only the rollup's address. Anybody may post, so nothing that is read here is trusted.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/big"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// noticesPerCall keeps a page of the list far below the gas that endpoints allow a call.
const noticesPerCall = 256

var (
	bulletinBinding = sync.OnceValue(contract.NewBulletin)
	// bulletinAddress is where the factory of EIP-7997 creates the bulletin, with a salt of zero.
	bulletinAddress = sync.OnceValue(func() [20]byte {
		code := common.FromHex(contract.BulletinMetaData.Bin)
		return crypto.CreateAddress2(params.DeterministicFactoryAddress, [32]byte{}, crypto.Keccak256(code))
	})
)

// ErrIndirectPart means that a part was posted by another contract. Such a transaction could stand for any number of
// parts, and so cost readers more than its sender has paid.
var ErrIndirectPart = errors.New("L1: the part's transaction is no call of the bulletin")

// Notice is what a publisher says of a checkpoint of which all parts are on L1.
type Notice struct {
	Batch     uint64
	Size      int // in bytes
	Blobs     bool
	Publisher [20]byte
	TimeMs    int64 // of its first part

	title contract.BulletinTitle
}

func (c *Contract) bulletin() *Contract { return NewContract(c.client, bulletinAddress()) }

// Notices returns the checkpoints that were published for this contract, in the order of their completion.
func (c *Contract) Notices(ctx context.Context, at Block) (all []Notice, _ error) {
	b := bulletinBinding()
	for {
		call := b.PackNotices(c.address, big.NewInt(int64(len(all))), big.NewInt(noticesPerCall))
		page, err := read(ctx, c.bulletin(), at.View(), call, b.UnpackNotices)
		if errors.Is(err, ErrNoContract) && len(all) == 0 { // nobody has published anything on this chain
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("list the published checkpoints: %w", err)
		}
		for _, n := range page {
			all = append(all, Notice{
				Batch: n.Title.Batch, Size: int(n.Title.Size), Blobs: n.Title.Blobs, Publisher: n.Publisher,
				TimeMs: int64(n.Time) * 1000, title: n.Title,
			})
		}
		if len(page) < noticesPerCall {
			return all, nil
		}
	}
}

// Parts yields the transactions of a checkpoint in order, until an error. Their Input is what follows the call.
func (c *Contract) Parts(ctx context.Context, n Notice, at Block) iter.Seq2[da.Carrier, error] {
	return func(yield func(da.Carrier, error) bool) {
		posted, err := c.posted(ctx, n.Publisher, n.title, at.View())
		if err != nil {
			yield(da.Carrier{}, err)
		}
		for i, block := range posted.Blocks {
			part, failed := c.bulletin().part(ctx, n, posted.Id, uint16(i), block)
			if !yield(part, failed) || failed != nil {
				return
			}
		}
	}
}

func (c *Contract) posted(
	ctx context.Context, publisher [20]byte, title contract.BulletinTitle, at Tag,
) (contract.BlocksOfOutput, error) {
	b := bulletinBinding()
	return read(ctx, c.bulletin(), at, b.PackBlocksOf(publisher, title), b.UnpackBlocksOf)
}

// part reads one part from the block in which the bulletin has recorded it.
func (c *Contract) part(ctx context.Context, n Notice, id [32]byte, index uint16, block uint64) (da.Carrier, error) {
	event := CommitEvent{Block: block}
	q := query{from: block, to: block, topics: []any{
		topicOf("Posted(bytes32,uint16)"), common.Hash(id), common.BigToHash(big.NewInt(int64(index))),
	}}
	err := c.client.Explained(func() error {
		return c.scan(ctx, q, func(logs []types.Log) (bool, error) {
			if len(logs) == 0 {
				return false, ErrNoEvent
			}
			event.TxHash = logs[0].TxHash
			return true, nil
		})
	})
	if err != nil {
		return da.Carrier{}, fmt.Errorf("part %d in block %d: %w", index, block, err)
	}
	tx, in, err := c.transactionOf(ctx, event)
	if err != nil {
		return da.Carrier{}, fmt.Errorf("part %d: %w", index, err)
	}
	tail, direct := bytes.CutPrefix(tx.input, bulletinBinding().PackPost(n.title, index))
	if !direct || tx.from != n.Publisher {
		return da.Carrier{}, fmt.Errorf("part %d: %w", index, ErrIndirectPart)
	}
	return da.Carrier{TxHash: event.TxHash, Block: in.Ref(), Hashes: tx.blobs, Input: tail}, nil
}
