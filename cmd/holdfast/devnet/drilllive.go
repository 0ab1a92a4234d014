package devnet

// On a running cluster the drill must not change the book. So every write cancels an order that does not exist. The
// cluster replicates, applies and answers this like any other write.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// SafeDrill is the only drill that is safe on a running cluster.
const SafeDrill = "leader-transfer"

// Safe reports whether a drill is safe on a running cluster.
func Safe(name string) bool { return name == SafeDrill }

// NamedOptions describe a drill on a running cluster.
type NamedOptions struct {
	Endpoints []string
	Dial      []grpc.DialOption // credentials; none for plaintext
	Rounds    int
	Settle    time.Duration // how long to wait after each round until the replicas agree
	Event     func(DrillEvent)
}

// liveDrill is a drill on a running cluster.
type liveDrill struct {
	o       NamedOptions
	client  *client.Client
	session *client.Session
	began   time.Time
	report  *DrillReport
	probes  []*pb.Receipt // receipts by sequence, from 1
}

// DrillNamed transfers leadership Rounds times, and measures each transfer with writes that change nothing. To count lost
// writes it asks for every receipt again. It does not count anchors.
func DrillNamed(ctx context.Context, o NamedOptions) (_ *DrillReport, err error) {
	c, err := client.New(client.Config{Endpoints: o.Endpoints, DialOptions: o.Dial})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	d := &liveDrill{o: o, client: c, began: time.Now(), report: &DrillReport{Drill: SafeDrill, Rounds: o.Rounds, Replicas: len(o.Endpoints), Broken: []string{}}}
	asking, cancel := context.WithTimeout(ctx, o.Settle)
	defer cancel()
	if err = CheckDevelopment(asking, c); err != nil {
		return nil, fmt.Errorf("%w; `holdfast cluster leader transfer` moves its leadership", err)
	}
	if d.session, err = c.OpenSession(ctx, "drill"); err != nil {
		return nil, fmt.Errorf("open a session: %w", err)
	}
	defer func() { err = errors.Join(err, d.session.Close(context.WithoutCancel(ctx))) }()
	var firsts, consistent []time.Duration
	for round := 1; round <= o.Rounds; round++ {
		first, settled, rerr := d.once(ctx, round)
		if rerr != nil {
			return nil, fmt.Errorf("round %d: %w", round, rerr)
		}
		firsts, consistent = append(firsts, first), append(consistent, settled)
	}
	d.report.TimeToFirstWriteMs, d.report.TimeToConsistentMs = failovers(firsts), failovers(consistent)
	d.report.Audited = fmt.Sprintf("%d acknowledged submissions, each submitted again; anchors are not counted on a named cluster", len(d.probes))
	return d.report, d.auditProbes(ctx)
}

func (d *liveDrill) event(round int, format string, args ...any) {
	e := DrillEvent{AtMs: time.Since(d.began).Milliseconds(), Round: round, Event: fmt.Sprintf(format, args...)}
	d.report.Timeline = append(d.report.Timeline, e)
	if d.o.Event != nil {
		d.o.Event(e)
	}
}

func (d *liveDrill) once(ctx context.Context, round int) (first, settled time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	if err = d.probe(ctx); err != nil { // from here on the client knows the leader
		return 0, 0, err
	}
	began := time.Now()
	if err = transfer(ctx, d.client); err != nil {
		return 0, 0, fmt.Errorf("hand leadership over: %w", err)
	}
	d.event(round, "the leader was asked to hand over")
	if err = d.probe(ctx); err != nil {
		return 0, 0, err
	}
	first = time.Since(began)
	d.event(round, "first write acknowledged after %v", first.Round(time.Millisecond))
	if err = until(ctx, d.o.Settle, d.agreed); err != nil {
		return 0, 0, fmt.Errorf("not consistent within %v: %w", d.o.Settle, err)
	}
	settled = time.Since(began)
	d.event(round, "consistent after %v", settled.Round(time.Millisecond))
	return first, settled, nil
}

// probe submits one write.
func (d *liveDrill) probe(ctx context.Context) error {
	r, err := d.session.Submit(ctx, noOrder())
	if err != nil {
		return fmt.Errorf("submit: %w", err)
	}
	if client.Accepted(r) {
		return errors.New("the cancellation of an order that cannot exist was accepted")
	}
	d.probes = append(d.probes, r)
	return nil
}

func noOrder() command.Transition {
	return command.Transition{Kind: command.Cancel, Account: math.MaxInt64, Order: math.MaxInt64}
}

// agreed returns nil if every replica answers and knows the same leader, and no checker finds a difference.
func (d *liveDrill) agreed(ctx context.Context) error {
	leader := ""
	for _, addr := range d.client.Endpoints() {
		st, err := client.AskAt(ctx, d.client, addr, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if err != nil {
			return fmt.Errorf("ask %s for its status: %w", addr, err)
		}
		found, err := client.AskAt(ctx, d.client, addr, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency, &pb.ConsistencyRequest{})
		if err != nil {
			return fmt.Errorf("ask %s for the verdicts: %w", addr, err)
		}
		if !st.GetReady() || st.GetLeader() == "" || leader != "" && st.GetLeader() != leader {
			return fmt.Errorf("%s: ready %v, leader %q, others say %q", st.GetId(), st.GetReady(), st.GetLeader(), leader)
		}
		leader = st.GetLeader()
		if err = difference(found.GetVerdicts()); err != nil {
			return fmt.Errorf("%s: %w", st.GetId(), err)
		}
	}
	return nil
}

// auditProbes submits every sequence again. The cluster must know it, and must not execute it a second time.
func (d *liveDrill) auditProbes(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	for i, first := range d.probes {
		s := command.Submission{Session: first.GetSession(), Sequence: first.GetSequence(), Transition: noOrder()}
		m, err := wire.SubmissionProto(&s)
		if err != nil {
			return err
		}
		req := &pb.SubmitOneRequest{Session: s.Session, Submission: m}
		again, err := client.Ask(ctx, d.client, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOne, req)
		if err != nil {
			return fmt.Errorf("ask for receipt %d again: %w", i+1, err)
		}
		switch again.GetReceipt().GetStatus() {
		case pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE, pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED:
		default:
			d.report.AcknowledgedLost++
		}
	}
	if d.report.AcknowledgedLost > 0 {
		d.report.Broken = append(d.report.Broken, "acknowledged submissions are lost")
	}
	return nil
}
