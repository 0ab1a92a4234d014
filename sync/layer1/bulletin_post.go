package layer1

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// calldataPart is the size of a part in call data, in bytes. Nodes refuse transactions above 128 KiB.
const calldataPart = 100_000

// Posting is a checkpoint that is to be published.
type Posting struct {
	Batch uint64
	Data  []byte
	Blobs bool // instead of call data
	// FollowsMs is the time of the signer's previous checkpoint, or 0. The bulletin takes a title only once, so this tells
	// an idle exchange's checkpoint from the expiring one with the same data.
	FollowsMs int64
}

// digest tells the checkpoint from the signer's others. No reader compares it with the data.
func (p *Posting) digest() [32]byte {
	sum := sha256.Sum256(p.Data)
	if p.FollowsMs == 0 {
		return sum
	}
	return sha256.Sum256(binary.BigEndian.AppendUint64(sum[:], uint64(p.FollowsMs)))
}

// Parts returns the data of each transaction.
func (p *Posting) Parts() [][]byte {
	if p.Blobs {
		return slices.Collect(slices.Chunk(p.Data, da.MaxBlobs*da.BlobCapacity))
	}
	return slices.Collect(slices.Chunk(p.Data, calldataPart))
}

func (p *Posting) title(rollup common.Address) contract.BulletinTitle {
	return contract.BulletinTitle{
		Rollup: rollup, Batch: p.Batch, Size: uint32(len(p.Data)), Parts: uint16(len(p.Parts())), Blobs: p.Blobs,
		Digest: p.digest(),
	}
}

// estimate sums the parts. A node cannot estimate them, because the bulletin takes each only after the one before it.
func (p *Posting) estimate(model cost.Model, rollup common.Address) (total cost.Estimate) {
	title, parts := p.title(rollup), p.Parts()
	for i, part := range parts {
		call, blobs := bulletinBinding().PackPost(title, uint16(i)), 0
		if p.Blobs {
			blobs = (len(part) + da.BlobCapacity - 1) / da.BlobCapacity
		} else {
			call = append(call, part...)
		}
		e := model.Estimate(cost.PostWork(call, blobs, i, len(parts)))
		total.Gas, total.BlobGas = total.Gas+e.Gas, total.BlobGas+e.BlobGas
	}
	return total
}

// EstimatePost returns what [Contract.Post] uses for all parts under the chain's fork, and for the creation of the
// bulletin if the chain lacks it.
func (c *Contract) EstimatePost(ctx context.Context, from [20]byte, p *Posting) (cost.Estimate, error) {
	fork, err := c.client.Fork(ctx, Latest)
	if err != nil {
		return cost.Estimate{}, err
	}
	total := p.estimate(cost.Model{}.Under(fork), c.address)
	creation, err := c.client.bulletinCreation(ctx)
	if err == nil && creation != nil {
		var gas uint64
		gas, err = c.client.estimateGas(ctx, from, new(params.DeterministicFactoryAddress), nil, creation)
		total.Gas += gas
	}
	if err != nil {
		return cost.Estimate{}, fmt.Errorf("estimate the creation of the bulletin: %w", err)
	}
	return total, nil
}

// Post publishes a checkpoint of this contract's history, and creates the bulletin first if the chain lacks it. It sends
// only the parts that the signer has not posted yet, and calls sent after each.
func (c *Contract) Post(ctx context.Context, signer Signer, p *Posting, sent func(part int, r Receipt)) error {
	creation, err := c.client.bulletinCreation(ctx)
	if err == nil && creation != nil {
		_, err = Transact(ctx, c.client, signer, new([20]byte(params.DeterministicFactoryAddress)), nil, creation)
	}
	if err != nil {
		return fmt.Errorf("create the bulletin: %w", err)
	}
	title, parts := p.title(c.address), p.Parts()
	posted, err := c.posted(ctx, signer.Address(), title, Latest)
	if err != nil {
		return err
	}
	for i := len(posted.Blocks); i < len(parts); i++ {
		var r Receipt
		if call := bulletinBinding().PackPost(title, uint16(i)); p.Blobs {
			r, err = transactBlobs(ctx, c.client, signer, bulletinAddress(), call, da.FillBlobs(parts[i]))
		} else {
			r, err = Transact(ctx, c.client, signer, new(bulletinAddress()), nil, append(call, parts[i]...))
		}
		if err != nil {
			return fmt.Errorf("post part %d of %d: %w", i+1, len(parts), err)
		}
		sent(i+1, r)
	}
	return nil
}

// bulletinCreation returns the call data with which the CREATE2 factory creates the bulletin, or nil if that exists.
func (c *Client) bulletinCreation(ctx context.Context) ([]byte, error) {
	if there, err := c.HasCode(ctx, bulletinAddress(), Latest); there || err != nil {
		return nil, err
	}
	there, err := c.HasCode(ctx, params.DeterministicFactoryAddress, Latest)
	if err != nil {
		return nil, err
	}
	if !there {
		return nil, fmt.Errorf("the chain lacks the CREATE2 factory of EIP-7997, %s", params.DeterministicFactoryAddress)
	}
	var salt [32]byte
	return append(salt[:], common.FromHex(contract.BulletinMetaData.Bin)...), nil
}

// transactBlobs is [Transact] for a call with blobs.
func transactBlobs(
	ctx context.Context, client *Client, signer Signer, to common.Address, data []byte, blobs []da.Blob,
) (Receipt, error) {
	version, err := client.SidecarVersion(ctx)
	if err != nil {
		return Receipt{}, err
	}
	sidecar, err := kzg.NewProver().Sidecar(ctx, version, blobs)
	if err != nil {
		return Receipt{}, err
	}
	call := Content{To: to, Data: data, Hashes: sidecar.BlobHashes()}
	return (&single{client: client, signer: signer, call: call, sidecar: sidecar}).run(ctx)
}
