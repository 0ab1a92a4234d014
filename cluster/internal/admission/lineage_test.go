package admission

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Two followers that start from old volumes, one after the other, are never a majority.
func TestOnlyAPresentMajorityRefusesALineage(t *testing.T) {
	for name, c := range map[string]struct {
		between    time.Duration
		led, exits bool
	}{
		"at once":           {time.Second, false, true},
		"one after another": {time.Minute, false, false},
		"with a leader":     {time.Second, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg, exited := newReplica(AwaitIfCopied).cfg, false
			cfg.Fatal = func(error) { exited = true }
			cfg.Peers.Follow(storage.LogPoint{}, c.led)
			l, foreign := NewLineage(cfg), storage.OtherLineage("a peer", [16]byte{1}, [16]byte{2})
			l.RefusedBy("b:1", foreign)
			time.Sleep(c.between)
			if l.RefusedBy("c:1", foreign); exited != c.exits {
				t.Errorf("%s: the replica exits: %t", name, exited)
			}
		})
	}
}
