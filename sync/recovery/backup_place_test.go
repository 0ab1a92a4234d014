package recovery_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// A backup replaces that of an earlier lineage of its history, and never that of another history.
func TestABackupReplacesOnlyItsOwnHistory(t *testing.T) {
	t.Parallel()
	history := func(lineage, contract byte, chain uint64) *world {
		w := newContract(t, da.ProviderArchive, [32]byte{})
		g := w.genesis()
		g.Lineage, g.Contract, g.ChainID = [16]byte{lineage}, [20]byte{contract}, chain
		g.PayloadKind, g.TimeMs = uint8(batch.PayloadTransitions), w.now()
		w.must(command.TypeGenesis, g.Append(nil))
		w.openSession()
		w.submit(setup()...)
		w.batch(1)
		return w
	}
	anchored, unanchored := history(1, 1, 1), history(2, 0, 1)
	successor, l1 := history(3, 1, 1), anchored.contract
	_, err := l1.Send(t.Context(), anchored.signer(guardian), l1.TakeOverOrder([16]byte{3}, 0, [32]byte{}))
	anchored.check(err)
	for name, c := range map[string]struct {
		first, second *world
		l1            *layer1.Contract
		want          error
	}{
		"its successor":            {anchored, successor, l1, nil},
		"its successor without L1": {anchored, successor, nil, archive.ErrOtherHistory},
		"the same one without L1":  {successor, successor, nil, nil},
		"the replaced one":         {successor, anchored, l1, archive.ErrOtherHistory},
		"the test of a restore":    {successor, history(8, 1, 1), l1, archive.ErrOtherHistory},
		"another contract":         {anchored, history(4, 2, 1), l1, archive.ErrOtherHistory},
		"another chain":            {anchored, history(5, 1, 2), l1, archive.ErrOtherHistory},
		"another one without L1":   {unanchored, history(6, 0, 1), nil, archive.ErrOtherHistory},
	} {
		dir, w := t.TempDir(), c.second
		before, _ := c.first.backUp(dir, false)
		made := w.checkpoint()
		_, _, err = archive.MakeBackup(t.Context(), w.set.Archive(), w.store(dir), made, fsm.Config{}, c.l1, false)
		after, failed := archive.OpenBackup(t.Context(), w.store(dir))
		w.check(failed)
		if c.want != nil {
			made = before.Manifest
		}
		if !errors.Is(err, c.want) || after.Manifest.Name() != made.Name() {
			t.Errorf("%s: the backup is of %s, want %s; %v", name, after.Manifest.Name(), made.Name(), err)
		}
	}
	dir := t.TempDir()
	anchored.backUp(dir, false)
	anchored.check(os.RemoveAll(filepath.Join(dir, "chunks")))
	if b, _ := history(7, 1, 1).backUp(dir, false); b.Verify(t.Context(), fsm.Config{}) != nil {
		t.Error("a damaged backup of an earlier lineage was not replaced")
	}
}
