package simulation

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A client speaks the protocol itself, so that it can repeat any submission, also at a deposed leader. It never changes
// a sequence or a key, and gives a transition up only when the cluster is lost.

const (
	executed  = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
	duplicate = pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE
	reverted  = pb.ReceiptStatus_RECEIPT_STATUS_REVERTED
	fenced    = pb.ReceiptStatus_RECEIPT_STATUS_FENCED
	halted    = pb.ReceiptStatus_RECEIPT_STATUS_HALTED
)

var errHalted = errors.New("intake is halted")

// submission is a transition with a session and a sequence, with a key, or from a session of the Go client.
type submission struct {
	session, sequence uint64
	key               string
	transition        command.Transition
	claim             command.Claim
	leased            bool // its session is that of a lease
	request           *ledger.Request
}

// record is one acknowledged transition.
type record struct {
	submission
	receipt *pb.Receipt
	lineage *lineage // that answered
}

// acknowledged collects the receipts of all clients.
type acknowledged struct {
	mu      sync.Mutex
	records []record
	unknown atomic.Int64 // tries that ended without an outcome
}

// newSubmissions tells the ledger that transitions are about to be sent.
func (s *simulation) newSubmissions(ts []command.Transition) (subs []submission) {
	for _, t := range ts {
		subs = append(subs, submission{transition: t, request: s.ledger.Sent(t)})
	}
	return subs
}

// answered has a receipt checked. It keeps a record, unless the transition was never executed, or removed before the
// client had its receipt.
func (s *simulation) answered(sub submission, receipt *pb.Receipt) {
	l := s.current()
	l.Answered(sub.request, receipt)
	code := state.Code(receipt.GetCode())
	if code == state.LeaseRequired && (!s.leased || sub.leased) || code == state.ClaimDiffers && !sub.claim.Stated() {
		s.checks.fail("invariant 14: a %v is rejected with %v", sub.transition.Kind, code)
	}
	// Every session here asks to continue after rollbacks. As the manual says, only the activation overrides that.
	if code == state.RollbackUnacknowledged && !s.stopsSessions.Load() {
		s.checks.fail("a session that continues after rollbacks was stopped")
	}
	s.acked.mu.Lock()
	defer s.acked.mu.Unlock()
	if receipt.GetStatus() == executed || receipt.GetStatus() == duplicate {
		s.acked.records = append(s.acked.records, record{sub, receipt, l})
	}
}

// recent draws one of the newest records.
func (a *acknowledged) recent(d *random) record {
	a.mu.Lock()
	defer a.mu.Unlock()
	return pick(d, a.records[max(0, len(a.records)-20):]...)
}

func (s *simulation) rpcAddresses() (all []string) {
	for _, r := range s.replicas {
		all = append(all, r.rpcAddr)
	}
	return all
}

// connect returns a Go client of the cluster.
func (s *simulation) connect(dial func(context.Context, string) (net.Conn, error)) (*rpcclient.Client, error) {
	c := rpcclient.Config{
		Endpoints: s.rpcAddresses(), TryTimeout: time.Second, ContinueAfterRollback: true,
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
	}
	if s.refusesUsedIDs() {
		c.RefuseUsedIDs = runLimit
	}
	if s.tls {
		credentials, err := mtls.Open(s.path("tls-client"))
		if err != nil {
			return nil, err
		}
		c.DialOptions = append(c.DialOptions, grpc.WithTransportCredentials(credentials.ClientCredentials(mtls.IsAnyNode)))
	}
	return rpcclient.New(c)
}

// client has one session.
type client struct {
	sim     *simulation
	lineage *lineage // of the session
	session uint64
	next    uint64 // sequence
	leased  bool   // its session is that of a lease, so it may be fenced
	last    submission

	// Of the tries of the group that is being sent:
	refusal error // one was certainly not applied
	doubted bool  // one may have been
}

// atLeader makes a call at each replica that takes itself for the leader, until it succeeds.
func (c *client) atLeader(ctx context.Context, call func(context.Context, grpc.ClientConnInterface) error) error {
	s, err := c.sim, errNoLeader
	for c.lineage == s.lineage.Load() {
		for _, r := range s.replicas {
			if p := r.current(); p.isOff() || !p.node.IsLeader() || p.lineage != c.lineage {
				continue
			}
			if err = s.api.At(ctx, r.rpcAddr, call); wire.ErrorDetails(err).Reason == wire.ReasonFenced {
				return rpcclient.ErrFenced
			} else if !c.retries(err) {
				return err
			}
		}
		if !harness.Sleep(ctx, s.random.upTo(40*time.Millisecond)+time.Millisecond) {
			return fmt.Errorf("session %d, sequence %d: %w, after: %w", c.session, c.next, context.Cause(ctx), err)
		}
	}
	return rpcclient.ErrSessionLost
}

// retries reports whether a call may succeed at the next leader, or later.
func (c *client) retries(err error) bool {
	switch reason, code := wire.ErrorDetails(err).Reason, status.Code(err); {
	case reason == wire.ReasonUnknownOutcome, code == codes.DeadlineExceeded:
		c.sim.acked.unknown.Add(1)
		return true
	case errors.Is(err, errHalted), code == codes.ResourceExhausted,
		reason == wire.ReasonRefused && strings.Contains(err.Error(), "halted"):
		time.Sleep(250 * time.Millisecond)
		return true
	default:
		return code == codes.Unavailable || code == codes.Aborted ||
			slices.Contains([]wire.Reason{wire.ReasonNotLeader, wire.ReasonNotApplied, wire.ReasonBroken}, reason)
	}
}

func (c *client) open(ctx context.Context) error {
	request := &pb.OpenSessionRequest{
		Nonce: []byte(c.sim.random.name()), Owner: "simulation", ContinueAfterRollback: true,
	}
	c.lineage, c.next = c.sim.lineage.Load(), 1
	return c.atLeader(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		r, err := pb.NewSequencerServiceClient(conn).OpenSession(ctx, request)
		c.session = max(r.GetReference(), r.GetSession())
		return err
	})
}

// number gives transitions the session's next sequences.
func (c *client) number(ts []command.Transition) (subs []submission) {
	for _, sub := range c.sim.newSubmissions(ts) {
		sub.session, sub.sequence, sub.leased = c.session, c.next, c.leased
		subs = append(subs, sub)
		c.next++
	}
	return subs
}

// withKeys gives transitions new idempotency keys instead.
func (c *client) withKeys(ts []command.Transition) (subs []submission) {
	for _, sub := range c.sim.newSubmissions(ts) {
		sub.key = c.sim.random.name()
		subs = append(subs, sub)
	}
	return subs
}

// send has a group of submissions answered. Now and then it waits for their seal, and repeats the submission before
// them, so that the group may span two batches.
func (c *client) send(ctx context.Context, subs []submission) ([]*pb.Receipt, error) {
	head, group := pb.Head_HEAD_UNSPECIFIED, subs
	if c.sim.random.chance(15) {
		head = pb.Head_HEAD_SEALED
		if c.last.session != 0 && c.last.session == subs[0].session {
			group = append([]submission{c.last}, subs...)
		}
	}
	c.refusal, c.doubted = nil, false
	answer, err := c.submit(ctx, group, head)
	if err != nil {
		return nil, err
	}
	c.last = subs[len(subs)-1]
	receipts := answer.GetReceipts()[len(group)-len(subs):]
	if last := receipts[len(subs)-1]; c.refusal != nil && !c.doubted && last.GetStatus() == duplicate {
		return nil, fmt.Errorf("rule 3: %v was executed, and its client was told: %w", last, c.refusal)
	}
	for i, r := range receipts {
		c.sim.answered(subs[i], r)
		c.sim.ledger.GroupWaited(subs[i].request, answer.GetFinality())
	}
	return receipts, nil
}

func (c *client) submit(ctx context.Context, subs []submission, head pb.Head) (answer *pb.SubmitResponse, err error) {
	err = c.atLeader(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		if service := pb.NewSequencerServiceClient(conn); subs[0].key != "" {
			answer, err = submitKeyed(ctx, service, subs)
		} else {
			answer, err = submitGroup(ctx, service, subs, head)
		}
		if reason := wire.ErrorDetails(err).Reason; reason == wire.ReasonNotLeader || reason == wire.ReasonNotApplied {
			c.refusal = err
		} else if err != nil {
			c.doubted = true
		}
		for _, r := range answer.GetReceipts() {
			if s := r.GetStatus(); s == halted {
				return errHalted
			} else if s != executed && s != duplicate && s != reverted && (s != fenced || !c.leased) {
				return fmt.Errorf("a submission is answered with %v", r)
			}
		}
		return err
	})
	return answer, err
}

func submitGroup(
	ctx context.Context, service pb.SequencerServiceClient, subs []submission, head pb.Head,
) (*pb.SubmitResponse, error) {
	request := &pb.SubmitRequest{Session: subs[0].session, WaitFor: head}
	if head != pb.Head_HEAD_UNSPECIFIED {
		request.WaitMs = probeLimit.Milliseconds()
	}
	for _, s := range subs {
		m, err := wire.SubmissionProto(&command.Submission{Sequence: s.sequence, Transition: s.transition, Claim: s.claim})
		if err != nil {
			return nil, err
		}
		request.Submissions = append(request.Submissions, m)
	}
	stream, err := service.Submit(ctx)
	if err != nil {
		return nil, err
	}
	_ = stream.Send(request) // Recv has the reason
	return stream.Recv()
}

func submitKeyed(
	ctx context.Context, service pb.SequencerServiceClient, subs []submission,
) (*pb.SubmitResponse, error) {
	var receipts []*pb.Receipt
	for _, s := range subs {
		t, err := wire.TransitionProto(&s.transition)
		if err != nil {
			return nil, err
		}
		response, err := service.SubmitOnce(ctx, &pb.SubmitOnceRequest{Transition: t, Key: s.key})
		if err != nil {
			return nil, err
		}
		receipts = append(receipts, response.GetReceipt())
	}
	return &pb.SubmitResponse{Receipts: receipts}, nil
}
