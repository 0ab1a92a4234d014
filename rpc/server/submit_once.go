package server

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// SubmitOnce opens a session for one transition, which becomes the session's first. The session's nonce is made from the
// caller's key. So a repeated call finds the same session, and that session's receipt answers it (invariant 8).

// maxKey is the longest key of a transition, in bytes.
const maxKey = 64

func (q *sequencerService) SubmitOnce(ctx context.Context, req *pb.SubmitOnceRequest) (*pb.SubmitOnceResponse, error) {
	if err := checkName("key", req.GetKey(), maxKey); err != nil {
		return nil, err
	}
	t, err := wire.Transition(req.GetTransition())
	if err != nil {
		return nil, err
	}
	var one wire.Request
	if err = one.SetWait(req.GetWaitFor(), req.GetWaitMs()); err != nil {
		return nil, err
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce, req)
	}
	if err = q.cfg.authorizeKind(callerOf(ctx), t.Kind); err != nil { // before it takes a session
		return nil, err
	}
	if err = checkActive(new(q.cfg.Machine.Status()), t.Kind); err != nil {
		return nil, err
	}
	reference, err := q.openForOne(ctx, req.GetKey())
	if err != nil {
		return nil, err
	}
	one.Session, one.Submissions = reference, []command.Submission{{Session: reference, Sequence: 1, Transition: t}}
	g, err := newGroup(one)
	if err != nil {
		return nil, err
	}
	raw, err := q.submitGroup(ctx, g)
	if err != nil {
		return nil, err
	}
	if req.GetKey() == "" { // without a key, no caller can ask for this receipt again
		end := command.SessionClose{Session: reference, TimeMs: q.cfg.Cluster.TimeMs()}
		if _, err := propose(ctx, q.cfg.Cluster, command.TypeSessionClose, end.Append(nil)); err != nil {
			q.log.InfoContext(ctx, "the session of a single transition stays open until it expires", "error", err)
		}
	}
	resp := &pb.SubmitOnceResponse{}
	if err := proto.Unmarshal(*raw, resp); err != nil {
		return nil, fmt.Errorf("read the answer to a single transition: %w", err)
	}
	if resp.GetReceipt().GetStatus() == pb.ReceiptStatus_RECEIPT_STATUS_HALTED {
		if halted := q.intakeHaltError(); halted != nil {
			return nil, halted
		}
	}
	resp.Advice = q.advise(ctx, t, resp.GetReceipt())
	return resp, nil
}

// intakeHaltError returns the error for a transition that a halt of intake kept out, with the halt's reason and exit; nil if
// intake is open.
func (q *sequencerService) intakeHaltError() error {
	for _, h := range q.cfg.Machine.Cursor().Halts() {
		if h.Scope&command.ScopeIntake != 0 {
			return fail(wire.ReasonRefused, "%s", haltText(&h))
		}
	}
	return nil
}

// openForOne opens the session of one transition, or finds the session that an earlier call with the same key has
// opened.
func (q *sequencerService) openForOne(ctx context.Context, key string) (reference uint64, err error) {
	owner := "once"
	if c := callerOf(ctx); c.proven {
		owner = c.who
	}
	open := command.SessionOpen{Owner: owner, TimeMs: q.cfg.Cluster.TimeMs()}
	if key == "" {
		_, _ = rand.Read(open.Nonce[:]) // never fails
	} else {
		text := binary.BigEndian.AppendUint32([]byte("holdfast.v1.SubmitOnce"), uint32(len(owner)))
		sum := sha256.Sum256(append(append(text, owner...), key...))
		copy(open.Nonce[:], sum[:])
	}
	if err = q.roomForOne(&open); err != nil {
		return 0, err
	}
	r, err := propose(ctx, q.cfg.Cluster, command.TypeSessionOpen, open.Append(nil))
	if err != nil {
		return 0, err
	}
	return r.Session, nil
}

// expirySearchGapMs is the least time between two searches for expired sessions.
const expirySearchGapMs = 1000 // milliseconds

// roomForOne refuses another session for a single transition when half of the session table is taken: the other half is
// for clients with sessions of their own. A repeated call is still answered. An expired session keeps its place until
// the next seal, and a seal needs a transition. So one call a second may pass if any session has expired.
func (q *sequencerService) roomForOne(open *command.SessionOpen) error {
	st := q.cfg.Machine.Status()
	most := int(st.Limits.Sessions) / 2
	if st.Sessions < most {
		return nil
	}
	last := q.lastExpirySearch.Load()
	look := open.TimeMs-last >= expirySearchGapMs && q.lastExpirySearch.CompareAndSwap(last, open.TimeMs)
	room := false
	err := q.cfg.Machine.Read(func(r *fsm.Reader) error {
		room = r.HasSession(open.Nonce) || look && r.AnyExpired(open.TimeMs)
		return nil
	})
	if err != nil || room {
		return err
	}
	return fail(wire.ReasonSessionLimit, "%d sessions are open; from %d on, a transition needs a session of its own: open a session and submit there", st.Sessions, most)
}
