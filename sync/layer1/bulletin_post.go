package layer1

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

const (
	// calldataPart is the size of a part in call data, in bytes. Nodes refuse transactions above 128 KiB.
	calldataPart = 100_000
	// gasPerPart is about what the bulletin takes for a part, and gasPerDataByte the floor of EIP-7623.
	gasPerPart, gasPerDataByte = 80_000, 40
)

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

// Estimate returns roughly what all transactions use.
func (p *Posting) Estimate() cost.Estimate {
	if p.Blobs {
		blobs := (len(p.Data) + da.BlobCapacity - 1) / da.BlobCapacity
		return cost.Estimate{Gas: uint64(len(p.Parts()) * gasPerPart), BlobGas: uint64(blobs) * params.BlobTxBlobGasPerBlob}
	}
	return cost.Estimate{Gas: uint64(len(p.Parts())*gasPerPart + len(p.Data)*gasPerDataByte)}
}

// Post publishes a checkpoint of this contract's history, and creates the bulletin first if the chain lacks it. It sends
// only the parts that the signer has not posted yet, and calls sent after each.
func (c *Contract) Post(ctx context.Context, signer Signer, p *Posting, sent func(part int, r Receipt)) error {
	if err := c.client.createBulletin(ctx, signer); err != nil {
		return err
	}
	parts := p.Parts()
	title := contract.BulletinTitle{
		Rollup: c.address, Batch: p.Batch, Size: uint32(len(p.Data)), Parts: uint16(len(parts)), Blobs: p.Blobs,
		Digest: p.digest(),
	}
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

func (c *Client) createBulletin(ctx context.Context, signer Signer) error {
	if there, err := c.HasCode(ctx, bulletinAddress(), Latest); there || err != nil {
		return err
	}
	factory := [20]byte(params.DeterministicFactoryAddress)
	there, err := c.HasCode(ctx, factory, Latest)
	if err == nil && !there {
		err = errors.New("the chain lacks the CREATE2 factory of EIP-7997, " + params.DeterministicFactoryAddress.String())
	}
	if err == nil {
		var salt [32]byte
		_, err = Transact(ctx, c, signer, &factory, nil, append(salt[:], common.FromHex(contract.BulletinMetaData.Bin)...))
	}
	if err != nil {
		return fmt.Errorf("create the bulletin: %w", err)
	}
	return nil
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
	call := content{to: to, data: data, hashes: sidecar.BlobHashes()}
	return (&single{client: client, signer: signer, call: call, sidecar: sidecar}).run(ctx)
}
