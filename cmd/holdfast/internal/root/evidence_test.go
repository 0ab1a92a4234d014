package root

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	mismatch "github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// oneBatch is a replica's first batch, as a zkvm.Source.
type oneBatch struct {
	tree     *tree.Tree
	versions [2]tree.Version
	sealed   *fsm.SealedBatch
}

func (s *oneBatch) Sealed(uint64) (*fsm.SealedBatch, error) { return s.sealed, nil }
func (s *oneBatch) View(n uint64) (*tree.View, error)       { return s.tree.View(s.versions[n]) }

// taskOf returns the task of a small batch. corrupt, if not nil, changes the sealed header.
func taskOf(t *testing.T, corrupt func(*batch.Header)) *zkvm.Task {
	t.Helper()
	s := &oneBatch{tree: tree.New(tree.Options{})}
	h := batch.Header{Number: 1, PayloadKind: batch.PayloadTransitions, FirstSequence: 1, FirstTimeMs: 1, SealTimeMs: 2, ProgramVersion: guest.ProgramVersion}
	s.versions[0], h.PreRoot = s.tree.Seal()
	store := state.NewTreeStore(s.tree, state.NewMapIndex())
	var payload []command.Transition
	for _, x := range []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1},
		{Kind: command.ImportAccount, Account: 7, Address: command.Address{1}},
		{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 1000},
	} {
		var r state.Receipt
		payload = state.Version1.Apply(store, &x, &r, payload)
	}
	s.versions[1], h.PostRoot = s.tree.Seal()
	h.Transitions, h.LastSequence = uint32(len(payload)), uint64(len(payload))
	s.sealed = &fsm.SealedBatch{Header: h, Payload: batch.EncodePayload(nil, payload)}
	input, err := zkvm.InputOf(s, 1, guest.Deployment{})
	if err != nil {
		t.Fatal(err)
	}
	output, err := guest.Run(input, guest.Host{})
	if err != nil {
		t.Fatal(err)
	}
	j, err := guest.DecodeJournal(output[:guest.JournalSize])
	if err != nil {
		t.Fatal(err)
	}
	h.PayloadHash, h.InboxHash, h.WithdrawalsRoot = j.PayloadHash, j.InboxHash, j.WithdrawalsRoot
	if corrupt != nil {
		corrupt(&h)
	}
	s.sealed.Header, s.sealed.Hash = h, h.Hash()
	task, err := zkvm.Prepare(s, 1, guest.Deployment{})
	if err != nil {
		t.Fatal(err)
	}
	return task
}

// writeEvidence executes a task and writes an evidence file. corrupt, if not nil, changes the executor's result.
func writeEvidence(t *testing.T, dir string, task *zkvm.Task, corrupt func(*zkvm.Result)) string {
	t.Helper()
	output, err := guest.Run(task.Input, guest.Host{})
	if err != nil {
		t.Fatal(err)
	}
	journal, err := guest.DecodeJournal(output[:guest.JournalSize])
	if err != nil {
		t.Fatal(err)
	}
	result := &zkvm.Result{Journal: journal, Diff: output[guest.JournalSize:]}
	if corrupt != nil {
		corrupt(result)
	}
	name, err := mismatch.NewStore(dir, mismatch.Limits{}).Write(mismatch.Of(task, result, nil, "node2", 1000))
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// The evidence of a mismatch replays offline; the exit status says whether the replica's result stands.
func TestEvidenceCommands(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "evidence")
	honest := writeEvidence(t, dir, taskOf(t, nil), func(r *zkvm.Result) {
		changes, err := batch.DecodeDiff(r.Diff, batch.DefaultLimits())
		if err != nil {
			t.Fatal(err)
		}
		for i, c := range changes {
			if state.KeyName(c.Key) == "balance/7/1" {
				changes[i].Value = append(make([]byte, 15), 9)
			}
		}
		r.Diff = batch.EncodeDiff(nil, changes)
		r.Journal.PostRoot[0] ^= 1
	})
	wrong := writeEvidence(t, dir, taskOf(t, func(h *batch.Header) { h.PostRoot[0] ^= 1 }), nil)
	damaged := filepath.Join(dir, "2-00000000.hfe")
	if err := os.WriteFile(damaged, []byte("HFEV"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args   []string
		status int
		says   []string
	}{
		"list":            {[]string{"list", dir}, exitcode.OK, []string{`"batch": 1`, `"batch": 2`}},
		"list of nothing": {[]string{"list", filepath.Join(dir, "none")}, exitcode.OK, []string{`"files": []`}},
		"show": {
			[]string{"show", honest},
			exitcode.OK,
			[]string{`"key": "balance/7/1"`, "available 1000", "locked 9", `"post_root"`, `"replica": "node2"`},
		},
		"replica is right": {
			[]string{"replay", honest},
			exitcode.OK,
			[]string{`"right": "replica"`, `"native_agrees": true`, `"same_program": true`, "balance/7/1"},
		},
		"guest is right": {
			[]string{"replay", wrong}, exitcode.Inconsistent, []string{`"right": "guest"`, `"header_hash"`},
		},
		"damaged":      {[]string{"replay", damaged}, exitcode.Usage, []string{"malformed"}},
		"show damaged": {[]string{"show", damaged}, exitcode.Usage, []string{"malformed"}},
		"no such file": {
			[]string{"replay", filepath.Join(dir, "3-0.hfe")}, exitcode.NotFound, []string{"no such file"},
		},
		"no file named":      {[]string{"replay"}, exitcode.Usage, []string{"FILE"}},
		"two directories":    {[]string{"list", dir, dir}, exitcode.Usage, []string{"DIRECTORY"}},
		"no command of ours": {[]string{"delete"}, exitcode.Usage, []string{"list, replay, show"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out, errs bytes.Buffer
			status := run(t.Context(), append([]string{"debug", "evidence", "-o", "json"}, c.args...), &out, &errs)
			if status != c.status {
				t.Errorf("status %d, want %d: %s", status, c.status, errs.String())
			}
			if status == exitcode.OK && !json.Valid(out.Bytes()) {
				t.Errorf("no JSON: %s", out.String())
			}
			for _, text := range c.says {
				if !strings.Contains(out.String()+errs.String(), text) {
					t.Errorf("does not say %q: %s%s", text, out.String(), errs.String())
				}
			}
		})
	}
	var out, errs bytes.Buffer
	replay := []string{"debug", "evidence", "replay", honest}
	if status := run(t.Context(), replay, &out, &errs); status != exitcode.OK ||
		!strings.Contains(out.String(), "right") {
		t.Errorf("as a table: %d %s%s", status, out.String(), errs.String())
	}
}
