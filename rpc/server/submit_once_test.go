package server

import (
	"context"
	"encoding/hex"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// soloCluster is a cluster of one machine, whose log's time the test sets.
type soloCluster struct {
	followerOnly
	machine *fsm.Machine
	index   uint64
	ms      int64
}

func (s *soloCluster) IsLeader() bool { return true }
func (s *soloCluster) TimeMs() int64  { return s.ms }

func (s *soloCluster) Propose(_ context.Context, kind command.Type, body []byte) (*fsm.Result, error) {
	s.index++
	return s.machine.Apply(&raft.Log{Index: s.index, Type: raft.LogCommand, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result), nil
}

func (s *soloCluster) SubmitAsync(
	ctx context.Context, subs []command.Submission, acks []command.Ack, done func(cluster.Outcome),
) error {
	kind, body := command.TypeEntry, []byte(nil)
	if len(subs) > 0 && subs[0].Key.Stated() {
		kind, body = command.TypeKeyedEntry, command.AppendClaims(command.AppendKeys(nil, subs), subs)
	}
	r, err := s.Propose(ctx, kind, batch.EncodeEntry(body, &command.Entry{TimeMs: s.ms, Submissions: subs, Acks: acks}))
	done(cluster.Outcome{Receipts: r.Receipts, Position: r.Position, Err: err})
	return nil
}

// A wait that SubmitOne refuses is refused here too, before anything reaches the log.
func TestSingleTransitionsCheckTheirWait(t *testing.T) {
	c := &soloCluster{machine: fsm.New(fsm.Config{NodeID: "n1"}), ms: 1}
	t.Cleanup(c.machine.Close)
	s, err := New(Config{NodeID: "n1", Cluster: c, Machine: c.machine})
	if err != nil {
		t.Fatal(err)
	}
	for name, req := range map[string]*pb.SubmitOnceRequest{
		"an unknown head":       {WaitFor: 99},
		"a negative time":       {WaitFor: pb.Head_HEAD_SEALED, WaitMs: -1},
		"a time without a head": {WaitMs: 1},
	} {
		req.Transition = &pb.Transition{Kind: &pb.Transition_EndImport{EndImport: &pb.EndImport{}}}
		_, err := (&sequencerService{Server: s}).SubmitOnce(t.Context(), req)
		if wire.ErrorDetails(statusError(err)).Reason != wire.ReasonInvalid || c.index != 0 {
			t.Errorf("%s: %v, after %d entries", name, err, c.index)
		}
	}
}

// A single transition is one log entry and opens no session. Its wait finds it, although the table keeps no
// receipt for it without a key.
func TestSingleTransitionIsOneEntry(t *testing.T) {
	d := newSoloSequencer(t)
	c := d.cfg.Cluster.(*soloCluster)
	for i, key := range []string{"a", ""} {
		before := c.index
		resp, err := d.SubmitOnce(t.Context(), &pb.SubmitOnceRequest{
			Key: key, WaitFor: pb.Head_HEAD_SEALED, WaitMs: 1, Transition: &pb.Transition{Kind: &pb.Transition_RegisterAsset{
				RegisterAsset: &pb.RegisterAsset{Asset: uint32(i + 1), Token: append(make([]byte, 19), byte(i+1))},
			}},
		})
		if err != nil || c.index != before+1 || c.machine.Status().Sessions != 0 {
			t.Fatalf("key %q: %v, %d entries, %d sessions", key, err, c.index-before, c.machine.Status().Sessions)
		}
		f := resp.GetFinality()
		if f.GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING || f.GetAcceptedSequence() != uint64(i+1) {
			t.Errorf("key %q: finality %v", key, f)
		}
	}
}

func TestAnotherLineageRefusesASingleTransition(t *testing.T) {
	d := newSoloSequencer(t)
	before := d.cfg.Machine.Position()
	req := &pb.SubmitOnceRequest{
		Key: "k", Lineage: make([]byte, 16),
		Transition: &pb.Transition{Kind: &pb.Transition_EndImport{EndImport: &pb.EndImport{}}},
	}
	_, err := d.SubmitOnce(t.Context(), req)
	refusal := wire.ErrorDetails(statusError(err))
	if refusal.Reason != wire.ReasonLineageChanged || d.cfg.Machine.Position() != before {
		t.Fatalf("for another lineage: %v", err)
	}
	req.Lineage, _ = hex.DecodeString(refusal.Metadata[wire.MetaLineage])
	if _, err = d.SubmitOnce(t.Context(), req); err != nil || len(req.GetLineage()) != 16 {
		t.Errorf("for lineage %x: %v", req.GetLineage(), err)
	}
}
