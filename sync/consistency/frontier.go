package consistency

import "github.com/holdfast-rollup/holdfast/fsm/cursor"

// After a week without L1 or provers, tens of thousands of batches are not final. A check must not go through them all.

// window is how many batches a comparison looks at where it has no frontier.
const window = 1024

// frontier is the batch up to which a comparison has nothing left to do. Its header covers the batches before it, and
// the block of its commit covers their commits. So the comparison begins anew after a rollback or a reorg.
type frontier struct {
	batch         uint64
	header, block cursor.Hash // block is zero if the comparison does not depend on L1
}

// next returns the first batch that the comparison must look at.
func (f *frontier) next(cur *cursor.Cursor) uint64 {
	record, ok := cur.Batch(f.batch)
	reorged := f.block != cursor.Hash{} && (record.Commit == nil || record.Commit.Block.Hash != f.block)
	if finalized := cur.Heads().Finalized; !ok || record.HeaderHash != f.header || reorged || f.batch < finalized {
		*f = frontier{batch: finalized}
	}
	return f.batch + 1
}

// pass moves the frontier over a batch, unless an earlier one is left.
func (f *frontier) pass(record *cursor.Batch, block cursor.Hash) {
	if record.Number == f.batch+1 {
		*f = frontier{batch: record.Number, header: record.HeaderHash, block: block}
	}
}
