package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// executed records that the zkVM program computed the batch's root.
func (g *group) executed(b *fsm.SealedBatch) {
	g.t.Helper()
	ev := cursor.Executed{Batch: b.Header.Number, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "a"}
	r, err := g.leader().node.Propose(g.t.Context(), command.TypeCursor, cursor.Append(nil, ev))
	if err != nil || r.Err != nil {
		g.t.Fatalf("execute batch %d: %v %v", b.Header.Number, err, r)
	}
}

type waitResult struct {
	resp *pb.FinalityResponse
	err  error
}

// wait waits for a head at one replica, in a goroutine.
func (g *group) wait(addr string, of *pb.FinalityRequest, head pb.Head) <-chan waitResult {
	c, ctx := g.client(nil, addr), within(g.t, 60*time.Second)
	out := make(chan waitResult, 1)
	go func() {
		resp, err := c.WaitFor(ctx, of, head)
		out <- waitResult{resp, err}
	}()
	return out
}

func (g *group) wantReached(of <-chan waitResult, head pb.Head, batch uint64) {
	g.t.Helper()
	w := <-of
	f := w.resp.GetFinality()
	if w.err != nil || f.GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REACHED || f.GetBatch() != batch || f.GetHead() < head {
		g.t.Errorf("%v, %v; want head %v of batch %d", f, w.err, head, batch)
	}
}

// Any replica waits until a submission, a transition or a batch has reached a head.
func TestWaitsForHeadsOnAnyReplica(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	s := openWith(t, g.client(nil), setup()...)
	r := mustAccept(t, s, bid(5, 1, 1))
	later := mustAccept(t, s, bid(5, 1, 2))
	var sealed, executed []<-chan waitResult
	for _, x := range g.replicas {
		for _, of := range []*pb.FinalityRequest{client.OfReceipt(r), client.OfAccepted(r.GetAcceptedSequence()), client.OfBatch(1)} {
			sealed = append(sealed, g.wait(x.rpc, of, pb.Head_HEAD_SEALED))
			executed = append(executed, g.wait(x.rpc, of, pb.Head_HEAD_EXECUTED))
		}
		applied, err := g.client(nil, x.rpc).WaitFor(within(t, time.Minute), client.OfReceipt(later), pb.Head_HEAD_APPLIED)
		if err != nil || applied.GetFinality().GetHead() != pb.Head_HEAD_APPLIED || applied.GetFinality().GetBatch() != 1 {
			t.Errorf("%s: applied: %v, %v", x.id, applied, err)
		}
	}
	b := g.seal()
	for _, w := range sealed {
		g.wantReached(w, pb.Head_HEAD_SEALED, 1)
	}
	for _, w := range executed {
		select {
		case early := <-w:
			t.Errorf("executed before it is: %v, %v", early.resp, early.err)
		default:
		}
	}
	// The waits go on although the next submission acknowledges their receipt.
	mustAccept(t, s, bid(5, 1, 3))
	g.executed(b)
	for _, w := range executed {
		g.wantReached(w, pb.Head_HEAD_EXECUTED, 1)
	}
}

// The cluster forgets a rejection when the session's next submission acknowledges it, or when the session ends.
func TestARejectedSubmissionReachesNoHead(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c, ctx := g.client(nil), within(t, time.Minute)
	s := openWith(t, c, setup()...)
	r, err := s.Submit(ctx,
		command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1 << 62, Address: command.Address{9}})
	if err != nil || r.GetCode() == 0 {
		t.Fatalf("an overdraft got %v, %v", r, err)
	}
	mustAccept(t, s, bid(5, 1, 2))
	g.seal()
	for _, head := range []pb.Head{pb.Head_HEAD_APPLIED, pb.Head_HEAD_SEALED, pb.Head_HEAD_FINALIZED} {
		if _, err = c.WaitFor(ctx, client.OfReceipt(r), head); !errors.Is(err, client.ErrRejected) {
			t.Errorf("the wait for %v: %v", head, err)
		}
	}
	resp, err := client.Ask(ctx, c, pb.NewFinalityServiceClient, pb.FinalityServiceClient.Finality, client.OfReceipt(r))
	if resp.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED {
		t.Errorf("the replica itself answers %v, %v", resp, err)
	}
}

// Invariant 6: a rollback that removes the transition ends every wait for it with
// REVERTED, on every replica, and so does each later question, also when its numbers are in use again.
func TestWaitsEndWithRevertedWhenARollbackRemovesIt(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	s := openWith(t, g.client(nil), setup()...)
	g.seal()
	kept := mustAccept(t, s, bid(5, 1, 1))
	g.seal()
	lost := mustAccept(t, s, bid(5, 1, 2))
	var waits, stays []<-chan waitResult
	for _, x := range g.replicas {
		for _, of := range []*pb.FinalityRequest{client.OfReceipt(lost), client.OfAccepted(lost.GetAcceptedSequence())} {
			waits = append(waits, g.wait(x.rpc, of, pb.Head_HEAD_EXECUTED))
		}
		stays = append(stays, g.wait(x.rpc, client.OfReceipt(kept), pb.Head_HEAD_SEALED))
		// Lets the waits begin before the rollback: a wait by number notices only later removals.
		if _, err := g.client(nil, x.rpc).Finality(within(t, time.Minute), client.OfReceipt(lost)); err != nil {
			t.Fatal(err)
		}
	}
	sealed := g.seal()
	g.rollBack(2)
	for _, w := range waits {
		out := <-w
		if _, reverted := errors.AsType[*client.RevertedError](out.err); !reverted || out.resp.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED {
			t.Errorf("%v, %v", out.resp, out.err)
		}
	}
	for _, w := range stays {
		g.wantReached(w, pb.Head_HEAD_SEALED, 2)
	}
	continueAfter(t, s, 1)
	again := mustAccept(t, s, bid(7, 1, 3)) // takes the numbers of the lost one
	if again.GetAcceptedSequence() != lost.GetAcceptedSequence() || again.GetBatch() != sealed.Header.Number {
		t.Fatalf("%v after %v", again, lost)
	}
	for _, x := range g.replicas {
		c := g.client(nil, x.rpc)
		_, err := c.WaitFor(within(t, time.Minute), client.OfReceipt(lost), pb.Head_HEAD_APPLIED)
		if _, reverted := errors.AsType[*client.RevertedError](err); !reverted {
			t.Errorf("%s: asked later: %v", x.id, err)
		}
		of := client.OfAccepted(again.GetAcceptedSequence())
		of.MinIndex = again.GetIndex()
		f, err := c.WaitFor(within(t, time.Minute), of, pb.Head_HEAD_APPLIED)
		if err != nil || f.GetFinality().GetRemovals() != 1 {
			t.Errorf("%s: the number that is used again: %v, %v", x.id, f, err)
		}
	}
}

// A submission can wait for a head. Its receipt comes even if the wait ends first. The server refuses an invalid wait.
func TestSubmissionsWaitForAHead(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	c := g.client(nil)
	s := openWith(t, c, setup()...)
	id, next := s.State().ID, s.State().Next
	submit := func(x command.Transition, sequence uint64, head pb.Head, waitMs int64) (*pb.SubmitOneResponse, error) {
		sub, err := wire.SubmissionProto(&command.Submission{Session: id, Sequence: sequence, Transition: x})
		if err != nil {
			t.Fatal(err)
		}
		return callAt(t, c, g.follower().rpc, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.SubmitOneResponse, error) {
			return pb.NewSequencerServiceClient(conn).SubmitOne(ctx, &pb.SubmitOneRequest{Session: id, Submission: sub, WaitFor: head, WaitMs: waitMs})
		})
	}
	resp, err := submit(bid(5, 1, 1), next, pb.Head_HEAD_SEALED, 50)
	if f := resp.GetFinality(); err != nil || f.GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING ||
		f.GetHead() != pb.Head_HEAD_APPLIED || resp.GetReceipt().GetAcceptedSequence() == 0 {
		t.Fatalf("nothing was sealed: %v, %v", resp, err)
	}
	g.seal()
	if resp, err = submit(bid(5, 1, 1), next, pb.Head_HEAD_SEALED, 0); err != nil || // the same again, until the deadline
		resp.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REACHED || resp.GetFinality().GetBatch() != 1 ||
		len(resp.GetFinality().GetHeaderHash()) != 32 {
		t.Errorf("sealed: %v, %v", resp, err)
	}
	if resp, err = submit(bid(1<<40, 1<<20, 9), next+1, pb.Head_HEAD_FINALIZED, 0); err != nil || resp.GetReceipt().GetCode() == 0 ||
		resp.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED {
		t.Errorf("rejected: %v, %v", resp, err)
	}
	if resp, err = submit(bid(5, 1, 2), next+2, pb.Head_HEAD_UNSPECIFIED, 0); err != nil || resp.GetFinality() != nil {
		t.Errorf("without a wait: %v, %v", resp, err)
	}
	for name, bad := range map[string]struct {
		head pb.Head
		ms   int64
	}{"an unknown head": {99, 1}, "less than nothing": {pb.Head_HEAD_SEALED, -1}, "no head": {pb.Head_HEAD_UNSPECIFIED, 1}} {
		if _, err := submit(bid(5, 1, 3), next+3, bad.head, bad.ms); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// WatchHeads resumes after its mark on any replica, and neither misses nor repeats a change. Each change says why the heads
// moved; a rollback is one of the reasons.
func TestWatchHeadsResumesAnywhere(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	s := openWith(t, g.client(nil), setup()...)
	watch := func(addr string, after *pb.HeadsMark, n int) (out []*pb.WatchHeadsResponse) {
		t.Helper()
		err := g.client(nil, addr).WatchHeads(within(t, time.Minute), after, nil, func(m *pb.WatchHeadsResponse) error {
			if out = append(out, m); len(out) == n {
				return errEnough
			}
			return nil
		})
		if !errors.Is(err, errEnough) {
			t.Fatalf("after %d of %d changes: %v", len(out), n, err)
		}
		return out
	}
	start := watch(g.replicas[0].rpc, nil, 1)[0]
	if start.GetMove() != pb.HeadsMove_HEADS_MOVE_CURRENT || start.GetGap() {
		t.Fatalf("first: %v", start)
	}
	g.executed(g.seal())
	mustAccept(t, s, bid(5, 1, 1))
	g.seal()
	g.rollBack(1)
	continueAfter(t, s, 1)
	mustAccept(t, s, bid(5, 1, 2))
	g.seal()
	type change struct {
		sealed, executed, rollbacks uint64
		move                        pb.HeadsMove
	}
	want := []change{
		{1, 0, 0, pb.HeadsMove_HEADS_MOVE_ADVANCED},
		{1, 1, 0, pb.HeadsMove_HEADS_MOVE_ADVANCED},
		{2, 1, 0, pb.HeadsMove_HEADS_MOVE_ADVANCED},
		{1, 1, 1, pb.HeadsMove_HEADS_MOVE_ROLLED_BACK},
		{2, 1, 1, pb.HeadsMove_HEADS_MOVE_ADVANCED},
	}
	mark := start.GetMark()
	for i, w := range want { // each at another replica
		m := watch(g.replicas[i%3].rpc, mark, 1)[0]
		got := change{m.GetHeads().GetSealed(), m.GetHeads().GetExecuted(), m.GetRollbacks(), m.GetMove()}
		if got != w || m.GetGap() {
			t.Fatalf("change %d: %v, want %+v", i, m, w)
		}
		mark = m.GetMark()
	}
	if all := watch(g.replicas[1].rpc, start.GetMark(), len(want)); all[len(want)-1].GetMark().GetIndex() != mark.GetIndex() {
		t.Errorf("all at once: %v", all)
	}
	foreign := &pb.HeadsMark{Lineage: make([]byte, 16), Index: 5}
	err := g.client(nil).WatchHeads(within(t, time.Minute), foreign, nil, func(*pb.WatchHeadsResponse) error { return errEnough })
	if wire.ErrorDetails(err).Reason != wire.ReasonLineageChanged {
		t.Errorf("a mark of another history: %v", err)
	}
}

// On every replica, a read at a head gets the state of the newest kept batch at that head, with a proof. That holds also after
// the tree has folded the batch's version.
func TestReadsAtAHead(t *testing.T) {
	t.Parallel()
	few := limits(64, 8, 1_000_000)
	few.RecentVersions = 2
	g := startGroup(t, options{replicas: 3, limits: few})
	c := g.client(nil)
	s := openWith(t, c, setup()...)
	for n := uint64(1); n <= 7; n++ {
		b := g.seal() // batch 1 has the setup, batch n the orders 1 to n-1
		g.executed(b)
		if n <= 5 {
			ev := cursor.Published{Batch: n, Sealed: b.Hash, Ref: cursor.Ref{Provider: 1, Commitment: b.Hash}}
			if r, err := g.leader().node.Propose(t.Context(), command.TypeCursor, cursor.Append(nil, ev)); err != nil || r.Err != nil {
				t.Fatalf("publish %d: %v %v", n, err, r)
			}
		}
		mustAccept(t, s, bid(1, 100, 0))
	}
	last := mustAccept(t, s, bid(1, 100, 0))
	for _, x := range g.replicas {
		for head, batch := range map[pb.Head]uint64{pb.Head_HEAD_SEALED: 7, pb.Head_HEAD_EXECUTED: 7, pb.Head_HEAD_PUBLISHED: 5} {
			options := client.AtHead(head, true)
			options.MinIndex = last.GetIndex()
			resp, err := callAt(t, c, x.rpc, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.ListBalancesResponse, error) {
				return pb.NewStateServiceClient(conn).ListBalances(ctx, &pb.ListBalancesRequest{Account: 1, Read: options})
			})
			if err != nil {
				t.Fatalf("%s at %v: %v", x.id, head, err)
			}
			want := 100 * (batch - 1) // locked by one order for each batch
			if p := resp.GetPosition(); p.GetBatch() != batch || resp.GetBalances()[0].GetLocked() != want {
				t.Errorf("%s at %v: batch %d, %v; want batch %d with %d locked", x.id, head, p.GetBatch(), resp.GetBalances(), batch, want)
			}
			if records, err := wire.CheckProof([32]byte(resp.GetPosition().GetRoot()), resp.GetProof()); err != nil || len(records) != len(resp.GetBalances()) {
				t.Errorf("%s at %v: %v, %v", x.id, head, records, err)
			}
		}
	}
}

// A replica without a leader may lack an acknowledged submission, so it never says that there is none.
func TestFinalityWithoutALeaderCannotTell(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	left := g.follower()
	c, of := g.client(nil, left.rpc), client.OfSubmission(7, 1)
	if _, err := c.WaitFor(within(t, time.Minute), of, pb.Head_HEAD_APPLIED); !errors.Is(err, client.ErrUnknownTransition) {
		t.Fatalf("with a leader: %v", err)
	}
	for _, r := range g.replicas {
		if r != left {
			g.kill(r)
		}
	}
	if resp, err := c.WaitFor(within(t, 300*time.Millisecond), of, pb.Head_HEAD_APPLIED); resp != nil ||
		!errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "cannot tell now") {
		t.Errorf("WaitFor without a leader: %v, %v", resp, err)
	}
	if resp, err := c.Finality(within(t, 300*time.Millisecond), of); err == nil {
		t.Errorf("Finality without a leader: %v", resp)
	}
}
