package recovery

// Without an L1, the headers in the archive give the history: a header's hash proves its payload, and by the parent hashes all
// batches before it. Nothing shows whether L1 anchors this history, so the recovered cluster begins halted.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// ErrNoRoot says that the archive holds no batch that ends at the root.
var ErrNoRoot = errors.New("recovery: the archive holds no batch that ends at this root")

// planArchived plans the replay up to a root from the archive alone.
func (p *Plan) planArchived(ctx context.Context) error {
	c, root, r := p.config, p.request.Target.Root, &p.Report
	p.config.Progress(Progress{Stage: StageAnchors})
	all, unread, err := archive.Headers(ctx, c.Set.Archive(), nil)
	if err != nil {
		return err
	}
	tips := endingAt(all, root)
	if len(tips) == 0 && unread.Count > 0 {
		return fmt.Errorf("recovery: no readable batch ends at root %x, and %w", root, unread.Err())
	}
	if unread.Count > 0 {
		r.refuse("objects of the archive", unread.Err())
	}
	if len(tips) == 0 {
		return fmt.Errorf("%w: %x", ErrNoRoot, root)
	}
	var tip batch.Header
	var failed error
	for _, tip = range tips {
		if err = p.planFromArchive(ctx, all, tip); err == nil {
			break
		}
		if ctx.Err() != nil {
			return err
		}
		r.refuse(fmt.Sprintf("batch %d, header %x", tip.Number, tip.Hash()), err)
		failed = errors.Join(failed, err)
	}
	if err != nil {
		return failed
	}
	hash := tip.Hash()
	p.keep, p.lineage = tip.Number, tip.Lineage
	r.Batch, r.HeaderHash, r.Root = tip.Number, hexOf(hash[:]), hexOf(tip.PostRoot[:])
	p.describe(ctx)
	reason, exit := unconfirmed(c)
	r.Next = append(r.Next, "the cluster begins read-only: "+reason+"; "+exit)
	return nil
}

// planFromArchive plans the replay of the history that ends at tip. If a batch of it is absent or unreadable, the
// replay needs a checkpoint of that batch or a later one.
func (p *Plan) planFromArchive(ctx context.Context, all map[[32]byte]batch.Header, tip batch.Header) error {
	var broken error
	p.chain.Wanted, p.chain.Genesis, broken = walkParents(ctx, p.config.Set.Archive(), all, tip)
	if len(p.chain.Wanted) == 0 || errors.Is(broken, da.ErrUnreachable) || ctx.Err() != nil {
		return cmp.Or(broken, context.Cause(ctx))
	}
	p.chain.Unknown, p.starts = p.chain.Wanted[0].Number-1, nil
	err := p.chooseStarts(ctx, "")
	if broken == nil {
		return err
	}
	if p.starts = slices.DeleteFunc(p.starts, func(s start) bool { return s.batch == 0 }); len(p.starts) > 0 {
		return nil
	}
	if p.hidden != nil {
		return fmt.Errorf("%s, and %w", broken.Error(), p.hidden) // not ErrAbsent: the loss is not certain
	}
	return fmt.Errorf("%w; no checkpoint comes after it: put it back from a copy of the archive, "+
		"or run `holdfast recover l1`, which asks the other providers", broken)
}

// endingAt returns the batches that end at a root, the newest first. The caller takes the first whose history can be replayed.
func endingAt(all map[[32]byte]batch.Header, root [32]byte) (found []batch.Header) {
	for _, h := range all {
		if h.PostRoot == root && h.Number != 0 {
			found = append(found, h)
		}
	}
	slices.SortFunc(found, func(a, b batch.Header) int { return cmp.Compare(b.Number, a.Number) })
	return found
}

// walkParents follows the parents of a header down to the first batch. Its memory grows with the headers that exist, not with
// the number that the header states. genesis is the root that the first batch follows. If a parent cannot be read, wanted begins
// with it.
func walkParents(
	ctx context.Context, store *da.Archive, all map[[32]byte]batch.Header, tip batch.Header,
) (wanted []replay.Wanted, genesis [32]byte, err error) {
	for h := tip; ; {
		wanted = append(wanted, replay.Wanted{Number: h.Number, HeaderHash: h.Hash()})
		if h.Number == 1 {
			slices.Reverse(wanted)
			return wanted, h.PreRoot, nil
		}
		parent, ok := all[h.ParentHash]
		if !ok { // its object may be damaged, and another copy intact
			parent, err = store.Header(ctx, h.ParentHash)
		}
		if err != nil {
			wanted = append(wanted, replay.Wanted{Number: h.Number - 1, HeaderHash: h.ParentHash})
			slices.Reverse(wanted)
			return wanted, genesis, fmt.Errorf("batch %d, which batch %d names: %w", h.Number-1, h.Number, err)
		}
		if parent.Number != h.Number-1 {
			return nil, genesis, fmt.Errorf("%w: batch %d names batch %d as its parent", archive.ErrDamaged, h.Number, parent.Number)
		}
		h = parent
	}
}
