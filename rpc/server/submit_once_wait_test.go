package server

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// keyedWorld is a sequencer that keeps four keys for a day, and only its newest finalized batches.
type keyedWorld struct {
	*sequencerService
	t       *testing.T
	cluster *soloCluster
	block   cursor.BlockRef
}

func newKeyedWorld(t *testing.T) *keyedWorld {
	t.Helper()
	c := &soloCluster{machine: fsm.New(fsm.Config{NodeID: "n1"}), ms: 1}
	t.Cleanup(c.machine.Close)
	s := &Server{cfg: Config{Cluster: c, Machine: c.machine}, heads: newHeadLog(4), contact: newLeaderContact()}
	s.reader = newStateReader(&s.cfg)
	w := &keyedWorld{sequencerService: &sequencerService{Server: s}, t: t, cluster: c}
	limits := command.DefaultLimits()
	limits.Sessions, limits.RecentVersions = 8, 1
	w.apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{1}, ChainID: 1337, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions),
		Limits: limits, TimeMs: 1, MinVersion: fsm.Version,
	}.Append(nil))
	w.apply(command.TypeEpoch, command.Epoch{TimeMs: 1}.Append(nil))
	return w
}

func (w *keyedWorld) apply(kind command.Type, body []byte) {
	w.t.Helper()
	if _, err := propose(w.t.Context(), w.cluster, kind, body); err != nil {
		w.t.Fatal(err)
	}
}

// once submits the transition with the key n. It waits for L1 if wait is not 0.
func (w *keyedWorld) once(n byte, wait time.Duration) *pb.SubmitOnceResponse {
	w.t.Helper()
	asset := &pb.RegisterAsset{Asset: uint32(n), Token: append(make([]byte, 19), n)}
	req := &pb.SubmitOnceRequest{
		Key: strconv.Itoa(int(n)), Transition: &pb.Transition{Kind: &pb.Transition_RegisterAsset{RegisterAsset: asset}},
	}
	if wait != 0 {
		req.WaitFor, req.WaitMs = pb.Head_HEAD_FINALIZED, wait.Milliseconds()
	}
	resp, err := w.SubmitOnce(w.t.Context(), req)
	if err != nil {
		w.t.Error(err)
	}
	return resp
}

// finalize seals batch n and takes it through all layers.
func (w *keyedWorld) finalize(n uint64) {
	w.t.Helper()
	w.apply(command.TypeSeal, command.Seal{Number: n, TimeMs: w.cluster.ms, ProgramVersion: 1}.Append(nil))
	b, err := w.cluster.machine.Sealed(n)
	if err != nil {
		w.t.Fatal(err)
	}
	block := cursor.BlockRef{Number: n, Hash: cursor.Hash{byte(n)}}
	events := []cursor.Event{
		cursor.L1Observed{Latest: block, Safe: w.block, Finalized: w.block, Ring: []cursor.BlockRef{block}},
		cursor.Executed{Batch: n, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "n1"},
		cursor.Published{Batch: n, Sealed: b.Hash, Ref: da.ArchiveRef(b.Header)},
	}
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		events = append(events,
			cursor.Intent{
				Epoch: 1, Kind: kind, First: n, Last: n, HeaderHashes: []cursor.Hash{b.Hash},
				Nonce: n, TxHash: b.Hash, RawTx: []byte{1},
			},
			cursor.Included{Kind: kind, Nonce: n, TxHash: b.Hash, Block: block},
			cursor.AtDepth{Kind: kind, Nonce: n})
	}
	for _, ev := range append(events, cursor.L1Observed{Latest: block, Safe: block, Finalized: block}) {
		w.apply(command.TypeCursor, cursor.Append(nil, ev))
	}
	w.block = block
}

// A wait ends early only if newer keys threaten its own. Older keys are forgotten first, so they do not count.
func TestAWaitEndsBeforeItsKeyIsForgotten(t *testing.T) {
	for newer, want := range map[byte]time.Duration{1: 10 * time.Minute, 4: 4 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			w, began := newKeyedWorld(t), time.Now()
			for n := range byte(5) {
				w.once(n+1, 0)
			}
			answer := make(chan *pb.SubmitOnceResponse)
			go func() { answer <- w.once(10, 10*time.Minute) }()
			synctest.Wait()
			for n := range newer {
				w.once(n+11, 0)
			}
			resp := <-answer
			pending := resp.GetFinality().GetOutcome() == pb.FinalityOutcome_FINALITY_OUTCOME_PENDING
			if !pending || resp.GetReceipt().GetAcceptedSequence() != 6 || time.Since(began) != want {
				t.Errorf("with %d newer keys, after %v, want %v: %v", newer, time.Since(began), want, resp)
			}
		})
	}
}

// The key is forgotten before or during the wait, and the batch is dropped before the waiter reads again.
func TestFinalityOutlastsTheKeyAndTheBatch(t *testing.T) {
	for _, forgottenFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newKeyedWorld(t)
			r := w.once(1, 0).GetReceipt()
			forget := func() {
				w.cluster.ms += session.MinKeyMs + 1
				for n := range byte(6) {
					w.once(n+2, 0)
				}
			}
			if forgottenFirst {
				forget()
			}
			answer := make(chan pb.FinalityOutcome)
			ask := func() {
				resp, err := (&finalityService{Server: w.Server}).Finality(t.Context(), &pb.FinalityRequest{
					Subject: &pb.FinalityRequest_Submission{
						Submission: &pb.SubmissionKey{Session: r.GetSession(), Sequence: r.GetSequence()},
					},
					WaitFor: pb.Head_HEAD_FINALIZED, WaitMs: 1000, MinIndex: r.GetIndex(),
				})
				if err != nil {
					t.Error(err)
				}
				answer <- resp.GetFinality().GetOutcome()
			}
			go ask()
			synctest.Wait()
			forget()
			for n := range byte(4) {
				w.once(n+20, 0)
				w.finalize(uint64(n + 1))
			}
			if got := <-answer; got != pb.FinalityOutcome_FINALITY_OUTCOME_REACHED {
				t.Errorf("forgotten before the wait: %t; the wait ends as %v", forgottenFirst, got)
			}
			go ask()
			if got := <-answer; got != pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN {
				t.Errorf("the replica still knows the submission, so the wait shows nothing: %v", got)
			}
		})
	}
}
