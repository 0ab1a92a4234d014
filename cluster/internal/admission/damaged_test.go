package admission

import (
	"errors"
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Invariant 11: damage during a resync takes nothing from what the replica has promised, or is owed.
func TestASecondDamageContinuesTheResync(t *testing.T) {
	type record = storage.RefillRecord
	short, long := &storage.LogPoint{Term: 2, Index: 5}, &storage.LogPoint{Term: 2, Index: 9}
	for name, c := range map[string]struct {
		before record
		end    *storage.LogPoint
		want   record
	}{
		"it has kept its vote":    {record{Held: long}, short, record{Held: long}},
		"its log has grown since": {record{Held: short}, long, record{Held: long}},
		"it loses its vote too":   {record{Held: long}, nil, record{Lost: long}},
		"it was an older copy":    {record{Forgot: true, Lost: long}, short, record{Lost: long}},
		"it was invited":          {record{Voter: true, Since: 7}, short, record{Voter: true}},
	} {
		cfg := storage.Config{NodeID: "a", DataDir: t.TempDir(), LogStore: storage.StoreBoltDB}
		dir, err := storage.OpenDirectory(cfg)
		must(err)
		stores, err := storage.Open(cfg, dir, storage.NewDiskGuard(cfg),
			&storage.Keeper{}, &storage.TermFence{}, nil, nil)
		must(err)
		c.before.Moved = true
		must(errors.Join(stores.Close(), dir.WriteRefill(&c.before)))
		g, err := New(Config{Dir: dir})
		must(err)
		_, err = g.DiscardStores(storage.ErrDamagedLog, c.end)
		must(err)
		got, err := dir.Refill()
		must(errors.Join(err, dir.Close()))
		if got.Reason, got.Aside, got.Moved = "", "", false; !reflect.DeepEqual(*got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, *got, c.want)
		}
	}
}
