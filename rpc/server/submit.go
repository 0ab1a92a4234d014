package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// serviceDesc is the generated description, except that Submit, SubmitOne and SubmitShared are decoded and encoded by hand
// (package wire).
func (q *sequencerService) serviceDesc() *grpc.ServiceDesc {
	d := pb.SequencerService_ServiceDesc
	d.Methods, d.Streams = slices.Clone(d.Methods), slices.Clone(d.Streams)
	info := &grpc.UnaryServerInfo{Server: q, FullMethod: pb.SequencerService_SubmitOne_FullMethodName}
	one := func(ctx context.Context, req any) (any, error) { return q.submitOne(ctx, req.(*wire.Raw)) }
	for i := range d.Methods {
		if info.FullMethod == "/"+d.ServiceName+"/"+d.Methods[i].MethodName {
			d.Methods[i].Handler = func(_ any, ctx context.Context, decode func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
				raw := new(wire.Raw)
				if err := decode(raw); err != nil {
					return nil, err
				}
				if interceptor == nil {
					return one(ctx, raw)
				}
				return interceptor(ctx, raw, info, one)
			}
		}
	}
	for i := range d.Streams {
		switch "/" + d.ServiceName + "/" + d.Streams[i].StreamName {
		case pb.SequencerService_Submit_FullMethodName:
			d.Streams[i].Handler = func(_ any, stream grpc.ServerStream) error { return q.submitStream(stream) }
		case pb.SequencerService_SubmitShared_FullMethodName:
			d.Streams[i].Handler = func(_ any, stream grpc.ServerStream) error { return q.submitShared(stream) }
		}
	}
	return &d
}

// submitOne serves SubmitOne: it checks the request, and submits it on the leader or forwards it there.
func (q *sequencerService) submitOne(ctx context.Context, raw *wire.Raw) (*wire.Raw, error) {
	req, err := wire.DecodeSubmitOne(*raw)
	if req.OnlyTransitionsInvalid && !q.cfg.Cluster.IsLeader() {
		if leader, _ := q.cfg.Cluster.Leader(); leader != "" {
			return q.forwardOne(ctx, raw) // this replica may not have applied the session's lease yet
		}
	}
	if err = q.declineInvalid(&req, err); err != nil {
		return nil, err
	}
	g, err := newGroup(req)
	if err != nil {
		return nil, err
	}
	if !q.cfg.Cluster.IsLeader() {
		return q.forwardOne(ctx, raw)
	}
	if err := cmp.Or(q.checkOwner(ctx, req.Session), q.checkOnLeader(req)); err != nil {
		return nil, err
	}
	return q.submitGroup(ctx, g)
}

// forwardOne passes a SubmitOne on to the leader, in its encoded form.
func (q *sequencerService) forwardOne(ctx context.Context, raw *wire.Raw) (*wire.Raw, error) {
	ctx, cancel := q.forwarder.whileLeads(ctx)
	defer cancel()
	ctx, conn, err := q.forwarder.toLeader(ctx)
	if err != nil {
		return nil, err
	}
	reply := new(wire.Raw)
	err = conn.Invoke(ctx, pb.SequencerService_SubmitOne_FullMethodName, raw, reply, grpc.ForceCodecV2(q.codec))
	return reply, forwardError(err)
}

// submitGroup hands g to the cluster and returns its answer.
func (q *sequencerService) submitGroup(ctx context.Context, g *group) (*wire.Raw, error) {
	g.started = time.Now()
	if err := q.submit(ctx, g); err != nil {
		g.outcome <- cluster.Outcome{Err: err}
	}
	return q.answer(ctx, g)
}

// group is one request on its way through the cluster.
type group struct {
	session uint64               // 0 for SubmitOnce
	count   int                  // of subs
	subs    []command.Submission // released when the outcome comes, because the answer may wait for the caller to read it
	acks    []command.Ack
	ack     [1]command.Ack
	started time.Time
	outcome chan cluster.Outcome // gets exactly one outcome
	waitFor pb.Head              // the head to wait for before the answer
	waitMs  int64
	key     [16]byte // ID of SubmitOnce's idempotency key; zero without one
	bounded bool     // boundAmends has seen subs

	sessions []uint64 // of a shared request: the session of each call, 0 for a call that is not among subs
}

// checkRequest checks the request as a whole, not its single submissions. The error is a *wire.FieldError.
func checkRequest(req wire.Request) error {
	if req.Session == 0 {
		return &wire.FieldError{Field: "session", Problem: "must not be 0; open one with OpenSession"}
	}
	return checkSubmissions(req)
}

// checkSubmissions is checkRequest for all but the session.
func checkSubmissions(req wire.Request) error {
	subs := req.Submissions
	if len(subs) == 0 {
		return &wire.FieldError{Field: "submissions", Problem: fmt.Sprintf("has 0; must be 1 to %d", wire.MaxGroup)}
	}
	for i := range subs {
		if subs[i].Transition.Kind == command.Deposit && !subs[i].Claim.Stated() {
			return &wire.FieldError{
				Field:   fmt.Sprintf("submissions[%d].transition.deposit", i),
				Problem: "comes from L1 alone, never from a client; accounts are funded by import",
			}
		}
		if k := subs[i].Transition.Kind; k.FromInbox() && k != command.Deposit {
			return &wire.FieldError{
				Field: fmt.Sprintf("submissions[%d].transition", i), Problem: "comes from L1 alone, never from a client",
			}
		}
		if i > 0 && subs[i].Sequence <= subs[i-1].Sequence {
			return &wire.FieldError{
				Field:   fmt.Sprintf("submissions[%d].sequence", i),
				Problem: fmt.Sprintf("is %d after %d; must rise within a request", subs[i].Sequence, subs[i-1].Sequence),
			}
		}
	}
	if req.Acknowledged >= subs[0].Sequence {
		return &wire.FieldError{Field: "acknowledged", Problem: "must be below the first sequence of the request"}
	}
	return nil
}

// checkOnLeader refuses a request with kinds or claims that the cluster cannot take yet. For the session of the newest
// lease it also names a claim that is missing or is one too many. The state machine would only reject the submission
// as malformed, and in checked mode end the lease.
func (q *sequencerService) checkOnLeader(req wire.Request) error {
	status := q.cfg.Machine.Status()
	lease := &status.Lease
	for i := range req.Submissions {
		if req.Submissions[i].Claim.Covers == command.Declined {
			if req.Session == lease.Session && lease.Protocol != command.Protocol2 {
				return &wire.FieldError{
					Field: fmt.Sprintf("submissions[%d].claim.rejection", i), Problem: "needs a lease with protocol 2",
				}
			}
			continue
		}
		if err := checkActive(&status, req.Submissions[i].Transition.Kind); err != nil {
			return err
		}
		claimed := req.Submissions[i].Claim.Stated()
		if req.Session == lease.Session && claimed != (lease.Mode == command.Checked) {
			return &wire.FieldError{
				Field:   fmt.Sprintf("submissions[%d].claim", i),
				Problem: fmt.Sprintf("is needed in checked mode, refused in others; the mode is %s", lease.Mode),
			}
		}
	}
	return nil
}

// checkActive refuses a kind that the chain or the open batch's program version does not allow.
func checkActive(s *fsm.Status, kind command.Kind) error {
	if err := checkImport(&s.Genesis, kind); err != nil {
		return err
	}
	needed := state.Rules(s.ProgramVersion)
	if needed.Allows(kind) {
		return nil
	}
	for !needed.Allows(kind) && needed < zkvm.NewestVersion {
		needed++
	}
	remedy := fmt.Sprintf("an operator activates it with `holdfast cluster upgrade activate --program %d`", needed)
	for _, a := range slices.Backward(s.Activations) {
		if state.Rules(a.ProgramVersion) >= needed {
			remedy = fmt.Sprintf("it is active from batch %d", a.AtBatch)
		}
	}
	return fail(wire.ReasonRefused, "%s needs program version %d, and the open batch %d has version %d; %s",
		kind, needed, s.Open.Number, s.ProgramVersion, remedy)
}

// newGroup returns the group of one session's request, or the error of checkRequest.
func newGroup(req wire.Request) (*group, error) {
	if err := checkRequest(req); err != nil {
		return nil, err
	}
	subs := req.Submissions
	g := &group{session: req.Session, count: len(subs), subs: subs, outcome: make(chan cluster.Outcome, 1), waitFor: req.WaitFor, waitMs: req.WaitMs}
	if req.Acknowledged > 0 {
		g.ack[0] = command.Ack{Session: req.Session, Low: req.Acknowledged}
		g.acks = g.ack[:]
	}
	return g, nil
}

// submit hands g to the cluster (cluster/submit.go). Every way of submitting an order passes here. If submit returns no error,
// an outcome follows on g.outcome.
func (q *sequencerService) submit(ctx context.Context, g *group) error {
	from := callerOf(ctx)
	for i := 0; q.cfg.OperatorAdministers && i < len(g.subs); i++ {
		if err := q.cfg.authorizeKind(from, g.subs[i].Transition.Kind); err != nil {
			return err
		}
	}
	if err := q.inFlight.admit(from, g.count); err != nil {
		return err
	}
	if !g.bounded { // a second pass would miss the flags that the first has removed
		g.bounded = true
		q.boundAmends(g.subs)
	}
	err := q.cfg.Cluster.SubmitAsync(ctx, g.subs, g.acks, func(o cluster.Outcome) {
		q.inFlight.release(from, g.count)
		g.subs = nil
		g.outcome <- o
	})
	if err != nil {
		q.inFlight.release(from, g.count)
	}
	return err
}

// await returns g's outcome, which is unknown if ctx ends first.
func (g *group) await(ctx context.Context) cluster.Outcome {
	select {
	case o := <-g.outcome:
		return o
	case <-ctx.Done():
		return cluster.Outcome{Err: &cluster.UnknownOutcomeError{Cause: context.Cause(ctx)}}
	}
}

// observe measures g's outcome. It returns an error unless the outcome has a receipt for each submission.
func (q *sequencerService) observe(ctx context.Context, g *group, o cluster.Outcome) error {
	if q.cfg.Observe != nil {
		q.cfg.Observe.Submitted(ctx, g.count, o, time.Since(g.started))
	}
	if o.Err == nil && len(o.Receipts) != g.count {
		return &cluster.UnknownOutcomeError{Cause: fmt.Errorf("%d receipts for %d submissions", len(o.Receipts), g.count)}
	}
	return o.Err
}

// answer waits for g's outcome and encodes it as a SubmitResponse. With one receipt this is also a SubmitOneResponse.
func (q *sequencerService) answer(ctx context.Context, g *group) (*wire.Raw, error) {
	o := g.await(ctx)
	if err := q.observe(ctx, g, o); err != nil {
		return nil, err
	}
	if _, owner := session.Split(g.session); owner == 0 && g.session != 0 {
		conflictsExpired(o.Receipts)
	}
	raw := wire.Raw(appendResponse(make([]byte, 0, responseSize(o.Receipts)), o.Receipts, o.Position, q.cfg.NodeID))
	if g.waitFor != pb.Head_HEAD_UNSPECIFIED {
		reached, err := q.waitForGroup(ctx, g, o.Receipts)
		if err != nil {
			return nil, err
		}
		raw = wire.AppendBytes(raw, responseFinality, reached)
	}
	return &raw, nil
}

// conflictsExpired changes CONFLICT to EXPIRED for callers that name a session by its plain id. Their client may not know
// the status CONFLICT, and would take it for a receipt with a result.
func conflictsExpired(receipts []session.Receipt) {
	for i := range receipts {
		if receipts[i].Status == session.Conflict {
			receipts[i].Status = session.Expired
		}
	}
}
