package fsm

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A backlog of batches that are not final stops no replica: at the limit the machine refuses to cut another one.
func TestBatchesThatWaitForFinalityAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("seals a million batches")
	}
	m := New(Config{OnFatal: func(err error) { t.Error(err) }})
	genesis := command.Genesis{Lineage: [16]byte{1}, PayloadKind: 1, Limits: command.DefaultLimits()}.Append(nil)
	m.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: command.EncodeFrame(nil, command.TypeGenesis, genesis)})
	for n := uint64(1); !m.r.cursor.Full(0); n++ {
		m.r.cursor.Seal(cursor.Batch{Number: n})
	}
	m.r.cursor.Digest() // which encodes them
	seal := command.EncodeFrame(nil, command.TypeSeal, command.Seal{Number: 1}.Append(nil))
	got := m.Apply(&raft.Log{Index: 2, Type: raft.LogCommand, Data: seal}).(*Result)
	if !errors.Is(got.Err, ErrTooManyBatches) {
		t.Errorf("one more: %v", got.Err)
	}
}
