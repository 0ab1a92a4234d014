package manager

import (
	"cmp"
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// fakeReplica is the machine and the cluster of one replica. It applies each proposed event to a cursor.
type fakeReplica struct {
	Machine
	Cluster

	t      *testing.T
	cursor *cursor.Cursor
	events int
	audits []cluster.Audit
}

func (a *fakeReplica) Cursor() *cursor.Cursor { return a.cursor.Clone() }

func (a *fakeReplica) Status() fsm.Status { return fsm.Status{MinVersion: fsm.Version} }

func (a *fakeReplica) Propose(_ context.Context, kind command.Type, body []byte) (*fsm.Result, error) {
	a.t.Helper()
	if kind != command.TypeCursor {
		a.t.Fatalf("proposed %v", kind)
	}
	event, err := cursor.DecodeEvent(body)
	if err != nil {
		a.t.Fatal(err)
	}
	a.events++
	return &fsm.Result{Err: a.cursor.Apply(event, cursor.Context{})}, nil
}

func (a *fakeReplica) TimeMs() int64 { return time.Now().UnixMilli() }

func (a *fakeReplica) Audits(uint64) []cluster.Audit { return a.audits }

func (a *fakeReplica) Replicas() int { return 3 }

func newFakeReplica(t *testing.T) (*fakeReplica, *Manager) {
	t.Helper()
	a := &fakeReplica{t: t, cursor: cursor.New()}
	return a, managerOf(t, Config{}, Parts{Machine: a, Cluster: a})
}

// managerOf returns a Manager of the parts that a test needs. Without a logger it logs nothing.
func managerOf(t *testing.T, config Config, parts Parts) *Manager {
	t.Helper()
	parts.Logger = cmp.Or(parts.Logger, slog.New(slog.DiscardHandler))
	m, err := New(config, parts)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// sealedTo seals batches up to last in a cluster of one.
func (a *fakeReplica) sealedTo(last uint64) {
	a.t.Helper()
	if err := a.cursor.Genesis([16]byte{1}, cursor.Context{}); err != nil {
		a.t.Fatal(err)
	}
	for n := uint64(1); n <= last; n++ {
		a.cursor.Seal(cursor.Batch{Number: n, HeaderHash: [32]byte{byte(n)}, Root: [32]byte{byte(n)}, FirstSequence: n, LastSequence: n})
	}
}
