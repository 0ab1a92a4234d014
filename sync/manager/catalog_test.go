package manager_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Across a failover, the archive gets the annex of every batch, and its L1 transactions with their fees.
func TestTheArchiveGetsWhatPayloadsLack(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, da.ProviderCalldata)
	r.submit(600)
	r.failover()
	r.submit(600)
	r.awaitFinal()
	r.failover() // a new leader does not wait for the duty's pause
	events, genesis := r.commitEvents(), r.leader().machine.Status().Genesis
	r.eventually("every batch in the catalog", func() bool {
		n, _, err := archive.Catalogued(t.Context(), r.da.Archive(), archive.Authority{ChainID: genesis.ChainID, Contract: genesis.Contract})
		return err == nil && n >= uint64(len(events))
	})
	catalog := archive.NewCatalog(r.l1Contract(), r.da)
	for _, e := range events {
		all, err := catalog.Anchorings(t.Context(), e.Number, [][32]byte{e.HeaderHash}) // only a record has costs
		r.check(err)
		if a := all[0]; a.Commit.TxHash != e.TxHash || a.Commit.Cost == nil || a.Verify.Cost == nil {
			t.Errorf("batch %d, committed by %x, has %+v and %+v", e.Number, e.TxHash, a.Commit, a.Verify)
		}
		if notes, failed := archive.ReadAnnex(t.Context(), r.da.Archive(), &r.sealedHeader(e.Number).Header); notes == nil {
			t.Errorf("batch %d has no annex: %v", e.Number, failed)
		}
	}
}
