package tables

import (
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Batch is a batch with its evidence.
type Batch struct {
	Header *batch.Header
	layer1.Anchorings
	Previous layer1.Anchorings // of the batch before
	Final    bool
	HasAnnex bool
	Omitted  uint64 // rejections that its annex only counts
}

var batchesLayout = layout{"batches", `batch:serial first_sequence:serial last_sequence:serial first_time:time
	seal_time:time final:bool has_annex:bool omitted_rejections:number? commit_transaction:hex? commit_block:serial?
	verify_transaction:hex? verify_block:serial? header_hash:hex pre_root:hex post_root:hex payload_hash:hex header:hex`}

var transactionsLayout = layout{"l1_transactions", `transaction:hex kind:word first_batch:serial block:serial
	block_hash:hex time:time? sender:hex? gas:number? blob_gas:number? fee:amount?`}

// Batch writes a batch. It also writes each transaction whose first batch this is, so that no two exports have the same.
// Its last batch would not do, because a revert may take that away.
func (w *Writer) Batch(b *Batch) {
	h, hash := b.Header, b.Header.Hash()
	row := w.batches.number(h.Number).number(h.FirstSequence).number(h.LastSequence)
	if row.time(h.FirstTimeMs).time(h.SealTimeMs).bool(b.Final).bool(b.HasAnnex); b.HasAnnex {
		row.number(b.Omitted)
	} else {
		row.null()
	}
	anchoring := func(kind string, a, previous *layer1.Anchoring) {
		if a == nil {
			row.null().null()
			return
		}
		if row.hex(a.TxHash[:]).number(a.Block); previous == nil || previous.TxHash != a.TxHash {
			w.writeTransaction(kind, h.Number, a)
		}
	}
	anchoring("commit", b.Commit, b.Previous.Commit)
	anchoring("verify", b.Verify, b.Previous.Verify)
	row.hex(hash[:]).hex(h.PreRoot[:]).hex(h.PostRoot[:]).hex(h.PayloadHash[:]).hex(h.Append(nil)).end()
}

func (w *Writer) writeTransaction(kind string, first uint64, a *layer1.Anchoring) {
	row := w.transactions.hex(a.TxHash[:]).text(kind).number(first).number(a.Block).hex(a.BlockHash[:]).time(a.TimeMs)
	if c := a.Cost; c != nil {
		row.hex(c.Sender[:]).number(c.Gas).number(c.BlobGas).ether(c.Wei).end()
	} else {
		row.null().null().null().null().end()
	}
}
