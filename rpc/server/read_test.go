package server

import (
	"context"
	"errors"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// finalMachine keeps only the state of its finalized batch.
type finalMachine struct {
	Machine
	final uint64
}

func (m *finalMachine) Status() fsm.Status {
	return fsm.Status{Heads: cursor.Heads{Finalized: m.final}, Versions: []uint64{m.final}}
}

// A read at a head succeeds although the head moves on and releases its batch. A read that names that batch fails.
func TestReadFollowsAHeadThatMoves(t *testing.T) {
	for exact, want := range map[uint64]error{0: nil, 4: fsm.ErrVersionReleased} {
		m := &finalMachine{final: 4}
		err := (&stateReader{machine: m}).atHead(pb.Head_HEAD_FINALIZED, exact, func(n uint64) error {
			if m.final = 5; n < m.final {
				return fsm.ErrVersionReleased
			}
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("batch %d: %v, want %v", exact, err, want)
		}
	}
}

// slowArchive calls a function during the first search for a withdrawal.
type slowArchive struct {
	Archive
	meanwhile func()
}

func (a slowArchive) BatchOf(context.Context, state.Ascender, uint64) (uint64, error) {
	a.meanwhile()
	return 1, nil
}

// releasingMachine no longer keeps batch 1.
type releasingMachine struct{ *fsm.Machine }

func (m releasingMachine) SealedHeader(n uint64) (*fsm.SealedBatch, error) {
	if n == 1 {
		return nil, fsm.ErrVersionReleased
	}
	return m.Machine.SealedHeader(n)
}

// A withdrawal that is rolled back during the call must not get the head of an older batch.
func TestAnAnswerIsOfOneHistory(t *testing.T) {
	l := newBareMachine(t)
	seal := func(number uint64, ts ...command.Transition) {
		open := command.SessionOpen{Nonce: [16]byte{byte(number)}, Owner: "test", TimeMs: 2}
		session, entry := l.apply(command.TypeSessionOpen, open.Append(nil)).Session, command.Entry{TimeMs: 3}
		for i, x := range ts {
			entry.Submissions = append(entry.Submissions,
				command.Submission{Session: session, Sequence: uint64(i + 1), Transition: x})
		}
		l.apply(command.TypeEntry, batch.EncodeEntry(nil, &entry))
		l.apply(command.TypeSeal, command.Seal{Number: number, TimeMs: 4, ProgramVersion: 1}.Append(nil))
	}
	withdraw := command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1, Address: command.Address{1}}
	seal(1, command.Transition{Kind: command.RegisterAsset, Asset: 1},
		command.Transition{Kind: command.ImportAccount, Account: 1, Address: command.Address{1}},
		command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 9}, withdraw)
	seal(2, withdraw)
	archive := slowArchive{meanwhile: sync.OnceFunc(func() {
		l.apply(command.TypeRollback, command.Rollback{ToBatch: 1, Reason: "test", TimeMs: 5}.Append(nil))
	})}
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: releasingMachine{l.machine}, Archive: archive})
	if err != nil {
		t.Fatal(err)
	}
	method := &grpc.UnaryServerInfo{FullMethod: pb.VerifyService_ListWithdrawals_FullMethodName}
	answer, err := s.interceptUnary(t.Context(), nil, method, func(ctx context.Context, _ any) (any, error) {
		return (&verifyService{Server: s}).ListWithdrawals(ctx, &pb.ListWithdrawalsRequest{})
	})
	if got, _ := answer.(*pb.ListWithdrawalsResponse); len(got.GetWithdrawals()) != 1 {
		t.Errorf("the list is %v (%v), want only the withdrawal of batch 1", got, err)
	}
}
