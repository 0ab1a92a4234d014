package manager

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

// sealingMachine returns a machine, and a function that seals a batch and returns the key of its input.
func sealingMachine(t *testing.T) (m *fsm.Machine, next func() inputs.Key) {
	t.Helper()
	m, index := fsm.New(fsm.Config{}), uint64(0)
	apply := func(kind command.Type, body []byte) *fsm.Result {
		index++
		r := m.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result)
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		return r
	}
	apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{1}, ChainID: 1337, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(), TimeMs: 1,
	}.Append(nil))
	session := apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}, Owner: "test", TimeMs: 2}.Append(nil)).Session
	return m, func() inputs.Key {
		n := m.Position().Batch + 1
		asset := command.Transition{Kind: command.RegisterAsset, Asset: uint32(n), Decimals: 6, Address: command.Address{byte(n)}}
		apply(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{
			TimeMs: 3, Submissions: []command.Submission{{Session: session, Sequence: n, Transition: asset}},
			Acks: []command.Ack{{Session: session, Low: n - 1}},
		}))
		apply(command.TypeSeal, command.Seal{Number: n, TimeMs: 4, ProgramVersion: 1}.Append(nil))
		b, err := m.SealedHeader(n)
		if err != nil {
			t.Fatal(err)
		}
		apply(command.TypeCursor, cursor.Append(nil, cursor.Executed{Batch: n, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "a"}))
		return inputs.Key{Batch: n, HeaderHash: b.Hash}
	}
}

// A replica releases old versions behind the executed head. It rebuilds the input of such a batch, as after a recovery, with the
// same bytes.
func TestInputsOfBatchesWithoutTheirVersions(t *testing.T) {
	machine, next := sealingMachine(t)
	defer machine.Close()
	store, err := inputs.Open(filepath.Join(t.TempDir(), "inputs"), 0)
	if err != nil {
		t.Fatal(err)
	}
	want := map[inputs.Key][]byte{}
	for range 100 {
		k := next()
		if want[k], err = zkvm.InputOf(machine, k.Batch, guest.Deployment{ChainID: 1337}); err != nil {
			t.Fatal(err)
		}
	}
	if kept := machine.Status().Versions; len(kept) > 60 {
		t.Fatalf("versions %v", kept)
	}
	p := managerOf(t, Config{Proofs: &ProofsConfig{Inputs: store}}, Parts{Machine: machine, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}).Prover
	p.keepInputsOnce(t.Context(), map[inputs.Key]time.Time{})
	for k, input := range want {
		if got, _, err := store.Load(k); err != nil || !bytes.Equal(got, input) {
			t.Errorf("batch %d: %d bytes, want %d: %v", k.Batch, len(got), len(input), err)
		}
	}
}

// If the disk refuses an input, the replica logs that once and retries at intervals until the write succeeds.
func TestAnInputThatCouldNotBeKeptIsTriedAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "inputs")
	store, err := inputs.Open(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		machine, next := sealingMachine(t)
		defer machine.Close()
		key := next()
		var said bytes.Buffer
		p := managerOf(t, Config{Proofs: &ProofsConfig{Inputs: store}}, Parts{Machine: machine, Logger: slog.New(slog.NewTextHandler(&said, nil))}).Prover
		failed := map[inputs.Key]time.Time{}
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			p.keepInputsOnce(t.Context(), failed)
			time.Sleep(inputRetry)
		}
		if n := strings.Count(said.String(), "cannot be kept"); n != 1 || store.Has(key) {
			t.Fatalf("kept: %t, told %d times: %s", store.Has(key), n, said.String())
		}
		p.keepInputsOnce(t.Context(), failed)
		if err := os.MkdirAll(dir, 0o750); err != nil {
			t.Fatal(err)
		}
		p.keepInputsOnce(t.Context(), failed)
		if store.Has(key) {
			t.Error("it is tried again without a pause")
		}
		time.Sleep(inputRetry)
		if p.keepInputsOnce(t.Context(), failed); !store.Has(key) {
			t.Errorf("it is never kept: %s", said.String())
		}
	})
}

// Only a leader reports that a commit waits for cheaper blobs, and how good its newest estimate was.
func TestOnlyALeaderReportsItsCosts(t *testing.T) {
	a := &Anchorer{replica: &replica{}}
	a.costs.waits(true)
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		work := cost.CommitWork(nil, 1, 0)
		a.costs.add(cursor.Anchor{Kind: kind}, work, cost.Amsterdam, layer1.Receipt{GasUsed: 100_000})
	}
	for _, c := range a.Costs() {
		if c.LastPerMille != 0 || c.Receipts != 1 {
			t.Errorf("a former leader reports %+v", c)
		}
	}
	if a.Costs()[0].WaitingForBlobs {
		t.Error("a follower waits")
	}
	ctx := t.Context()
	a.leading.Store(&ctx)
	if !a.Costs()[0].WaitingForBlobs {
		t.Error("the leader does not wait")
	}
	for _, c := range a.Costs() {
		if c.LastPerMille == 0 {
			t.Errorf("the leader reports %+v", c)
		}
	}
}
