package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// Clients get transfers and new accounts from the batch of the activation on, and never the kinds of the L1 queue.
func TestKindsOfVersion2AtIntake(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Version
	f := h.begin(batch.PayloadTransitions)
	open := func(address command.Address) command.Transition {
		return command.Transition{Kind: command.OpenAccount, Account: 9, Address: address}
	}
	steps := []struct {
		in   command.Transition
		want state.Code
	}{
		{open(contract), state.InvalidAddress},
		{open(command.Address{9}), state.Accepted},
		{command.NewTransfer(1, 9, 2, 50), state.Accepted},
		{command.NewReturn(0, 7, command.Address{7}, command.Address{1}, 50), state.NotSubmittable},
		{command.Transition{Kind: command.InboxExit, Account: 1, Asset: 2}, state.NotSubmittable},
	}
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: 2, TimeMs: h.now()}
	h.must(command.TypeActivate, activate.Append(nil))
	for _, s := range steps {
		if got := h.submit(f.submission(s.in)).Receipts[0].Code; got != state.Malformed {
			t.Errorf("%v in batch 1: %v", s.in.Kind, got)
		}
	}
	h.seal()
	for _, s := range steps {
		if got := h.submit(f.submission(s.in)).Receipts[0].Code; got != s.want {
			t.Errorf("%v in batch 2: %v, want %v", s.in.Kind, got, s.want)
		}
	}
	for _, m := range []*fsm.Machine{h.m, h.restart(testConfig()).m} {
		_ = m.Read(func(r *fsm.Reader) error {
			if id, ok := r.AccountOf(command.Address{9}); id != 9 || !ok {
				t.Errorf("the address has account %d, want 9", id)
			}
			return nil
		})
	}
}

// forge returns a batch after the machine's newest one, as anybody with the keys of the submitter and the prover could
// finalize it: the zkVM program vouches for the header, whose fields edit may change.
func (h *harness) forge(ts []command.Transition, edit func(*batch.Header)) (batch.Header, []byte) {
	h.t.Helper()
	parent, err := h.m.SealedHeader(h.m.Position().Batch)
	view, viewErr := h.m.View(h.m.Position().Batch)
	if err = errors.Join(err, viewErr); err != nil {
		h.t.Fatal(err)
	}
	defer view.Close()
	head, payload := parent.Header, batch.EncodePayload(nil, ts)
	head.Number, head.ParentHash, head.PreRoot = head.Number+1, parent.Hash, head.PostRoot
	head.PayloadHash, head.Transitions, head.FirstSequence = sha(payload), uint32(len(ts)), head.LastSequence+1
	head.LastSequence, head.InboxFrom = head.LastSequence+uint64(len(ts)), head.InboxTo
	edit(&head)
	fork := view.Fork(tree.Options{})
	if err = guest.RecordVersion(head.ProgramVersion, fork, state.NewHintIndex(nil), ts); err != nil {
		h.t.Fatal(err)
	}
	run := func() guest.Journal {
		in := guest.Input{
			Header: head.Append(nil), Transitions: payload, Hints: state.AppendHints(nil, nil), Witness: fork.Witness(),
		}
		out, refusal := guest.Run(in.Append(nil), guest.Host{})
		if refusal != nil {
			h.t.Fatal(refusal)
		}
		j, malformed := guest.DecodeJournal(out[:guest.JournalSize])
		if malformed != nil {
			h.t.Fatal(malformed)
		}
		return j
	}
	j := run()
	head.PostRoot, head.WithdrawalsRoot = j.PostRoot, j.WithdrawalsRoot
	head.InboxTo, head.InboxHash = j.InboxTo, j.InboxHash
	if run().HeaderHash != head.Hash() {
		h.t.Fatal("the program does not vouch for the header")
	}
	return head, payload
}

// Whatever L1 can finalize, a recovery executes, and so does an adoption once no older replica is left. The cluster
// then continues on its own clock, and its snapshots and its book can be read.
func TestReplicasAcceptWhatTheProgramAccepts(t *testing.T) {
	bid := command.Transition{Kind: command.Place, Market: 1, Account: 1, Price: 1000, Size: 10, ClientID: 7}
	for name, c := range map[string]struct {
		orders int
		edit   func(*batch.Header)
		legacy error
	}{
		"a repeated client id":  {3, func(*batch.Header) {}, fsm.ErrNotDerived},
		"a time that goes back": {1, func(h *batch.Header) { h.FirstTimeMs, h.SealTimeMs = 0, 0 }, fsm.ErrNotDerived},
		"the last time":         {1, func(h *batch.Header) { h.SealTimeMs = math.MaxInt64 }, fsm.ErrSealedLater},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t, testConfig())
			h.minVersion = fsm.ProvenBatches - 1
			f := h.begin(batch.PayloadTransitions)
			h.seal()
			head, payload := h.forge([]command.Transition{bid, bid, bid}[:c.orders], c.edit)
			if r := h.adopt(header(head), payload, 1000); !errors.Is(r.Err, c.legacy) {
				t.Fatalf("next to older replicas: %v, want %v", r.Err, c.legacy)
			}
			raise := command.Activate{MinVersion: fsm.ProvenBatches, ProgramVersion: 1, AtBatch: 2, TimeMs: h.now()}
			h.must(command.TypeActivate, raise.Append(nil))
			if r := h.adopt(header(head), payload, 1000); r.Err != nil {
				t.Fatalf("adoption: %v", r.Err)
			}
			checkContinues(t, h.recoverFromBatches(), &flow{})
			checkContinues(t, h, f)
		})
	}
}

// recoverFromBatches returns a machine of a new lineage that was rebuilt from this one's headers and payloads.
func (h *harness) recoverFromBatches() *harness {
	h.t.Helper()
	p := fsm.NewReplayer(testConfig())
	var last *fsm.SealedBatch
	for _, last = range h.allSealed() {
		if _, err := p.Add(last.Header, last.Payload); err != nil {
			h.t.Fatalf("recovery: %v", err)
		}
	}
	genesis, n := h.m.Status().Genesis, last.Header.Number
	genesis.Lineage, genesis.MinVersion = [16]byte{7}, fsm.Version
	var snapshot bytes.Buffer
	err := p.WriteSnapshot(&snapshot, fsm.Handover{Genesis: genesis, Index: 1, Standing: fsm.Standing{
		Lineage: genesis.Lineage, Committed: n, HeaderHash: last.Hash, Proven: n, Finalized: n, FirstSession: 1,
		TimeMs: h.ms,
	}})
	other := newHarness(h.t, testConfig())
	if err = errors.Join(err, other.m.Restore(io.NopCloser(&snapshot))); err != nil {
		h.t.Fatalf("recovery: %v", err)
	}
	other.index, other.ms = 1, h.ms
	return other
}

func checkContinues(t *testing.T, h *harness, f *flow) {
	t.Helper()
	if f.session == 0 {
		f.session = h.openSession(2)
	}
	cancel := command.Transition{Kind: command.Cancel, Account: 1, ClientID: 7}
	if r := h.submit(f.submission(cancel)).Receipts[0]; r.Code != state.Accepted || r.Order != uint64(len(setup()))+1 {
		t.Errorf("the client id does not name the first order: %+v", r)
	}
	h.seal()
	if clock := h.restart(testConfig()).m.Status().ClockMs; clock != h.ms {
		t.Errorf("the log's clock is at %d, the leader's at %d", clock, h.ms)
	}
	var book strings.Builder
	if _, err := fsm.ExportBook(testConfig(), bytes.NewReader(h.snapshot()), 1, &book); err != nil {
		t.Fatal(err)
	}
	if _, _, err := fsm.ImportBook(testConfig(), strings.NewReader(book.String())); err != nil {
		t.Errorf("the exported book: %v", err)
	}
}

// A payload alone lists the withdrawals that returns and exits leave, so that anybody can prove a claim.
func TestWithdrawalsOfReturnsAndExits(t *testing.T) {
	h, _ := begin(t, testLimits(), batch.PayloadTransitions)
	h.seal()
	head, payload := h.forge([]command.Transition{
		{Kind: command.InboxExit, Inbox: 0, Account: 1, Asset: 1, Address: command.Address{2}},
		command.NewReturn(1, 7, command.Address{7}, command.Address{3}, 50),
		command.NewReturn(2, 7, command.Address{7}, command.Address{3}, 0),
		{Kind: command.InboxExit, Inbox: 3, Account: 1, Asset: 1, Address: command.Address{1}, Amount: 1_000_000},
	}, func(h *batch.Header) { h.ProgramVersion = 2 })
	got, err := fsm.Withdrawals(&head, payload, 0)
	want := [2]batch.Withdrawal{
		{Index: 0, Asset: 7, Address: command.Address{3}, Amount: 50},
		{Index: 1, Asset: 1, Address: command.Address{1}, Amount: 1_000_000},
	}
	if err != nil || len(got) != 2 || [2]batch.Withdrawal(got) != want {
		t.Errorf("withdrawals %+v (%v), want %+v", got, err, want)
	}
}
