package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// barrierOnly is a replica whose read barrier is a function.
type barrierOnly struct {
	followerOnly
	barrier func(context.Context) error
}

func (r barrierOnly) ReadBarrier(ctx context.Context) (uint64, error) { return 0, r.barrier(ctx) }

// followCall is a call of Follow whose reader runs a function for each item.
type followCall struct {
	grpc.ServerStreamingServer[pb.FollowResponse]
	ctx  context.Context
	read func() error
}

func (c followCall) Context() context.Context { return c.ctx }
func (c followCall) SendMsg(any) error        { return c.read() }

// streamOf returns the service of a replica whose sealed state has so many accounts.
func streamOf(t *testing.T, accounts int) *streamService {
	t.Helper()
	machine := fsm.New(fsm.Config{})
	apply := func(kind command.Type, body []byte) *fsm.Result {
		frame := command.EncodeFrame(nil, kind, body)
		r := machine.Apply(&raft.Log{Index: machine.AppliedIndex() + 1, Data: frame}).(*fsm.Result)
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		return r
	}
	apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{1}, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions),
		Limits: command.DefaultLimits(),
	}.Append(nil))
	session := apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}}.Append(nil)).Session
	var entry command.Entry
	for id := uint64(1); id <= uint64(accounts); id++ {
		account := command.Transition{Kind: command.ImportAccount, Account: id, Address: command.Address{1}}
		s := command.Submission{Session: session, Sequence: id, Transition: account}
		entry.Submissions = append(entry.Submissions, s)
	}
	apply(command.TypeEntry, batch.EncodeEntry(nil, &entry))
	apply(command.TypeSeal, command.Seal{Number: 1, ProgramVersion: 1}.Append(nil))
	s, err := New(Config{NodeID: "n1", Cluster: barrierOnly{barrier: context.Context.Err}, Machine: machine})
	if err != nil {
		t.Fatal(err)
	}
	return s.stream
}

// A reader may come from a replica that is ahead. This one then catches up first, or sends the reader elsewhere.
func TestFollowWaitsForALaggingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := streamOf(t, 1)
		lagging, lineage := service.cfg.Machine.(*fsm.Machine), service.cfg.Machine.Position().Lineage
		ahead := &pb.FollowRequest{After: &pb.StreamMark{Lineage: lineage[:], Rollbacks: 1, Sequence: 1, Batch: 1}}
		served := errors.New("served")
		call := followCall{ctx: t.Context(), read: func() error { return served }}

		service.cfg.Cluster = barrierOnly{barrier: func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}}
		if err := service.Follow(ahead, call); reason(err) != "STALE" {
			t.Errorf("a replica that stays behind: %v", err)
		}

		service.cfg.Cluster = barrierOnly{barrier: func(context.Context) error {
			time.Sleep(time.Second)
			rollback := command.EncodeFrame(nil, command.TypeRollback, command.Rollback{ToBatch: 1}.Append(nil))
			return lagging.Apply(&raft.Log{Index: lagging.AppliedIndex() + 1, Data: rollback}).(*fsm.Result).Err
		}}
		if err := service.Follow(ahead, call); !errors.Is(err, served) {
			t.Errorf("a replica that catches up: %v", err)
		}
	})
}

func TestFollowEndsWhenTheReplicaIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := streamOf(t, 1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := service.Follow(&pb.FollowRequest{}, followCall{ctx: ctx, read: func() error {
			service.contact.observe(false)
			return nil
		}})
		if reason(err) != "STALE" {
			t.Errorf("got %v, want STALE", err)
		}
	})
}

func TestOneCallerGetsHalfOfThePlaces(t *testing.T) {
	var q quota
	for i, c := range []struct{ who, want string }{{"a", ""}, {"a", ""}, {"a", "OVERLOADED"}, {"b", ""}} {
		if got := reason(q.take(c.who, 4, "readers")); got != c.want {
			t.Errorf("call %d, of %s: %q, want %q", i+1, c.who, got, c.want)
		}
	}
}

// A core follows again after each rollback and each lease, and cannot lead before that.
func TestReadersCannotKeepASequencerOut(t *testing.T) {
	service := streamOf(t, 1)
	for service.readers.take("indexer", 2*maxReaders, "") == nil {
	}
	served := errors.New("served")
	for role, want := range map[Role]bool{RoleReader: false, RoleSequencer: true} {
		ctx := context.WithValue(t.Context(), callerKey{}, caller{who: "new", roles: []Role{role}, proven: true})
		call := followCall{ctx: ctx, read: func() error { return served }}
		if err := service.Follow(&pb.FollowRequest{}, call); errors.Is(err, served) != want {
			t.Errorf("a %s gets: %v", role, err)
		}
	}
}
