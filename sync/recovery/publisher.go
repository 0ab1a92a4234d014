package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

const (
	// PublishWithin is the time left from which a checkpoint is due. It leaves three days for high fees and failures
	// before [RebuildWarning].
	PublishWithin = replay.RebuildWarning + 3*24*time.Hour
	// PublishSpacing is the least time between two checkpoints of one account. It is shorter than their usual distance,
	// and bounds the cost if a checkpoint stays due, for example because no consensus client returns its blobs.
	PublishSpacing = 7 * 24 * time.Hour

	// keepPacked is for how long a checkpoint that could not be completed is tried again. A newer one would begin at its
	// first part, so an endpoint that often fails could empty the account without completing any.
	keepPacked = 24 * time.Hour
	// blindTries is after how many failures in a row unknown needs count as due. An endpoint that lacks old logs must not
	// let the blobs expire.
	blindTries = 6
)

// Publisher puts a replica's newest finalized state on L1 before a rebuild from L1 alone becomes impossible. It records
// nothing, because L1 shows what is published, and which parts of a checkpoint are missing. It is for one goroutine.
type Publisher struct {
	Contract *layer1.Contract
	Set      *da.Set
	// Machine has the state. Unlike [PackFinalized], the publisher builds no second one, which might not fit in memory.
	Machine archive.SealedStates
	// Within and Spacing are usually [PublishWithin] and [PublishSpacing].
	Within, Spacing time.Duration
	// Caps returns the highest prices at which a checkpoint is begun or continued.
	Caps func() cost.Prices

	onL1     *replay.Published // it remembers which checkpoints and commits it has read
	blind    int               // failures in a row to read the needs
	packed   *layer1.Posting   // nil unless it is incomplete on L1
	packedAt time.Time
	paid     int      // bytes of it that are on L1
	lacking  []uint64 // the unclaimed withdrawals whose batches it lacks
}

// PublishIfDue publishes a checkpoint of a batch up to finalized, if one is due, and calls sent after each part. signer
// pays. It is neither the submitter nor the prover, whose nonces belong to the cursor.
func (p *Publisher) PublishIfDue(
	ctx context.Context, signer layer1.Signer, finalized uint64, sent func(c *layer1.Posting, part int),
) error {
	if p.onL1 == nil {
		p.onL1 = replay.NewPublished(p.Contract, p.Set.Beacon())
	}
	left, err := p.left(ctx)
	if err != nil || left >= p.Within {
		return err
	}
	previousMs, err := p.previous(ctx, signer.Address())
	if err != nil {
		return err
	}
	if p.packed == nil || p.packed.FollowsMs != previousMs || time.Since(p.packedAt) > keepPacked {
		p.packed = nil
		// Packing takes long, so first see whether the smallest checkpoint could be paid for.
		blobs := p.Set.Beacon() != nil
		if err = p.checkPrice(ctx, signer.Address(), &layer1.Posting{Data: []byte{0}, Blobs: blobs}); err != nil {
			return err
		}
		if p.packed, p.lacking, err = p.packNewest(ctx, finalized, left); err != nil {
			return err
		}
		p.packed.Blobs, p.packed.FollowsMs, p.packedAt, p.paid = blobs, previousMs, time.Now(), 0
	}
	rest := &layer1.Posting{Data: p.packed.Data[p.paid:], Blobs: p.packed.Blobs}
	if err = p.checkPrice(ctx, signer.Address(), rest); err != nil {
		return err
	}
	err = p.Contract.Post(ctx, signer, p.packed, func(part int, _ layer1.Receipt) {
		p.paid = min(part*len(p.packed.Parts()[0]), len(p.packed.Data))
		sent(p.packed, part)
	})
	if err != nil {
		return err
	}
	if p.packed = nil; len(p.lacking) > 0 {
		return fmt.Errorf("it is published, but readers use it only as a last resort: "+
			"the archive lacks the batch of the unclaimed withdrawal %d", p.lacking[0])
	}
	return nil
}

// left returns for how long L1 alone is enough. That is 0 once it has been unknown for long.
func (p *Publisher) left(ctx context.Context) (time.Duration, error) {
	needs, err := p.onL1.Needs(ctx)
	if err == nil {
		p.blind = 0
		return needs.Left(), nil
	}
	if p.blind++; p.blind < blindTries {
		return 0, err
	}
	return 0, nil
}

// previous returns the time of an account's newest checkpoint, or 0. It fails if the next one must still wait.
func (p *Publisher) previous(ctx context.Context, account [20]byte) (timeMs int64, _ error) {
	head, err := p.Contract.Client().Block(ctx, layer1.Latest)
	if err != nil {
		return 0, err
	}
	notices, err := p.Contract.Notices(ctx, head)
	for _, n := range notices {
		if n.Publisher == account {
			timeMs = max(timeMs, n.TimeMs)
		}
	}
	if last := time.UnixMilli(timeMs).UTC(); err == nil && time.UnixMilli(head.TimeMs).Sub(last) < p.Spacing {
		err = fmt.Errorf("the checkpoint of %s is not enough, and the next waits until %s: run `holdfast verify recoverable`",
			last.Format(time.RFC3339), last.Add(p.Spacing).Format(time.RFC3339))
	}
	return timeMs, err
}

// packNewest packs the newest state up to a batch, if a rebuild from it lasts longer than left.
func (p *Publisher) packNewest(ctx context.Context, finalized uint64, left time.Duration) (*layer1.Posting, []uint64, error) {
	kept := p.Machine.Status().Versions
	above, _ := slices.BinarySearch(kept, finalized+1)
	if above == 0 {
		return nil, nil, fmt.Errorf("this replica has no state of batch %d or before", finalized)
	}
	n := kept[above-1]
	seen, err := p.Contract.Inspect(ctx, n, layer1.Latest)
	if err != nil {
		return nil, nil, err
	}
	after := replay.Needs{From: n, NowMs: seen.Block.TimeMs}
	if err = p.onL1.AddPayloads(ctx, seen, &after); err != nil {
		return nil, nil, err
	}
	if after.Left() <= left {
		return nil, nil, fmt.Errorf("a checkpoint gains no time until a batch after %d is finalized", n)
	}
	return p.pack(ctx, n, seen)
}

// pack packs the state of batch n, if L1 has the same one.
func (p *Publisher) pack(ctx context.Context, n uint64, seen layer1.Inspection) (*layer1.Posting, []uint64, error) {
	view, err := p.Machine.View(n)
	if err != nil {
		return nil, nil, err
	}
	defer view.Close()
	var header batch.Header
	own, anchored := view.Root(), seen.HeaderHash
	if n == 0 {
		anchored, err = p.Contract.GenesisRoot(ctx, seen.Block)
	} else if b, released := p.Machine.SealedHeader(n); released != nil {
		err = released
	} else {
		header, own = b.Header, b.Hash
	}
	if err != nil {
		return nil, nil, err
	}
	if own != anchored {
		return nil, nil, fmt.Errorf("this replica's batch %d is not the contract's", n)
	}
	return archive.NewClaims(p.Contract, p.Set.Archive()).Pack(ctx, header, view)
}

// checkPrice refuses a checkpoint above the caps, or one that the account cannot pay for in full.
func (p *Publisher) checkPrice(ctx context.Context, account [20]byte, posting *layer1.Posting) error {
	fees, err := p.Contract.Client().Fees(ctx, 1)
	if err != nil {
		return err
	}
	balance, err := p.Contract.Client().Balance(ctx, account, layer1.Latest)
	if err != nil {
		return err
	}
	estimate, err := p.Contract.EstimatePost(ctx, account, posting)
	if err != nil {
		return err
	}
	now, caps := fees.Next(), p.Caps()
	switch price := estimate.Wei(now); {
	case now.BaseFee.Cmp(caps.BaseFee) > 0:
		return errors.New("the base fee is above l1.max_fee_gwei")
	case posting.Blobs && now.BlobFee.Cmp(caps.BlobFee) > 0:
		return errors.New("the blob fee is above l1.max_blob_fee_gwei")
	case balance.Cmp(price) < 0:
		return fmt.Errorf("it costs at least %s ether, and the publisher 0x%x has %s",
			cost.Ether(price), account, cost.Ether(balance))
	}
	return nil
}
