package simulation

import (
	"testing"

	"github.com/hashicorp/raft"
)

// interruptedLog cuts the power before a write returns.
type interruptedLog struct {
	raft.LogStore
	off chan struct{}
}

func (l interruptedLog) StoreLogs(entries []*raft.Log) error {
	if entries[0].Index == 2 {
		close(l.off)
	}
	return l.LogStore.StoreLogs(entries)
}

func TestAnInterruptedWriteMayBeOnTheDiskOrNot(t *testing.T) {
	off := make(chan struct{})
	m := &stores{process: &process{sim: &simulation{trace: &trace{}, random: newRandom(1)}, replica: &replica{}, off: off}}
	log := m.wrapLog(interruptedLog{raft.NewInmemStore(), off})
	for index := uint64(1); index <= 3; index++ { // the third write never begins
		if err := log.StoreLog(&raft.Log{Index: index}); (err == nil) != (index == 1) {
			t.Fatalf("write %d returns %v", index, err)
		}
	}
	if certain, _ := m.end(); certain != 1 || m.mayEnd() != 2 {
		t.Errorf("the log ends between %d and %d, want 1 and 2", certain, m.mayEnd())
	}
}
