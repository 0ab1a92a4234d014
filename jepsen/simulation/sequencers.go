package simulation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Two sequencers compete for the lease, and both misbehave in every way that the lease must survive. They act on stale
// reads, ask for a lease that is held, pause for longer than it lasts, and keep submitting after it has ended. Only a
// receipt that says FENCED stops them. In checked mode their core now and then claims a wrong checksum.

const (
	leaseDuration = time.Second
	checkedMode   = pb.CoreMode_CORE_MODE_CHECKED
	// operatorRollback is the reason of the rollbacks that no reorganization causes.
	operatorRollback = "an operator drops the open batch"
)

// sequencer is one of the two.
type sequencer struct {
	client
	name  string
	leads uint64 // calls of Lead so far
}

// compete is one sequencer's life, which lasts as long as the faults.
func (s *simulation) compete(ctx, faulty context.Context, name string) error {
	if s.engines {
		s.runEngine(faulty, name)
		return nil
	}
	q := &sequencer{sim: s, leased: true, name: name}
	for faulty.Err() == nil {
		seen := s.replicas[s.random.below(len(s.replicas))].current().machine.Status()
		time.Sleep(s.random.upTo(300 * time.Millisecond))
		if seen.Lease.State == fsm.LeaseHeld && s.random.chance(70) {
			continue
		}
		g, err := q.lead(ctx, seen.Lease.Epoch)
		if err == nil {
			err = q.hold(ctx, faulty, g)
		}
		if err != nil && !errors.Is(err, rpcclient.ErrSessionLost) {
			return fmt.Errorf("sequencer %s: %w", name, err)
		}
	}
	return nil
}

func (q *sequencer) lead(ctx context.Context, epoch uint64) (*grant, error) {
	q.leads++
	q.lineage = q.sim.lineage.Load()
	g := &grant{renewed: time.Now(), asked: &pb.LeadRequest{
		ExpectedEpoch: epoch, TakeOver: q.sim.random.chance(10), Holder: q.name,
		DurationMs: leaseDuration.Milliseconds(), Protocol: command.Protocol2,
		Nonce: fmt.Appendf(nil, "%.1s%015d", q.name, q.leads), Mode: pb.CoreMode_CORE_MODE_ATTESTED,
	}}
	if q.sim.random.chance(q.sim.checked) {
		g.asked.Mode = checkedMode
	}
	err := q.atLeader(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		r, err := pb.NewCoreServiceClient(conn).Lead(ctx, g.asked)
		g.epoch, g.session, g.granted = r.GetLease().GetEpoch(), r.GetSession(), time.Now()
		return err
	})
	if err != nil {
		return nil, err
	}
	began, _ := q.lineage.grants.began.Load(g.epoch)
	q.session, q.next, g.index = g.session, 1, began.(uint64)
	g.afterLie = time.Since(time.UnixMilli(q.sim.day.coreLiedMs.Load())) < 2*leaseDuration
	q.lineage.grants.add(g)
	return g, nil
}

// hold trades under a lease until it is fenced.
func (q *sequencer) hold(ctx, faulty context.Context, g *grant) (err error) {
	s := q.sim
	var core *checkedCore
	if g.asked.GetMode() == checkedMode {
		if core, err = s.loadCore(ctx, g.index); err != nil {
			return err
		}
	}
	for err == nil && faulty.Err() == nil {
		called := time.Now()
		switch lot := s.random.below(100); {
		case lot < 5:
			time.Sleep(leaseDuration - 100*time.Millisecond + s.random.upTo(leaseDuration))
		case lot < 8:
			g.resigned = true
			err = q.atLeader(ctx, q.resign)
		case lot < 10:
			s.dropOpenBatch(ctx)
		case lot < 25:
			if err = q.atLeader(ctx, q.renew); err == nil {
				g.renewed = called
			}
		default:
			if err = q.trade(ctx, core); err == nil {
				g.renewed = called
			}
		}
		time.Sleep(s.random.upTo(80 * time.Millisecond))
	}
	return err
}

func (q *sequencer) renew(ctx context.Context, conn grpc.ClientConnInterface) error {
	_, err := pb.NewCoreServiceClient(conn).Renew(ctx, &pb.RenewRequest{Session: q.session})
	return err
}

func (q *sequencer) resign(ctx context.Context, conn grpc.ClientConnInterface) error {
	_, err := pb.NewCoreServiceClient(conn).Resign(ctx, &pb.ResignRequest{Session: q.session})
	return err
}

// trade submits a group of transitions. With a core it executes them there first, and claims the results. A right claim
// that the cluster disputes shows that the state has changed behind the holder's back.
func (q *sequencer) trade(ctx context.Context, core *checkedCore) error {
	s := q.sim
	subs := q.number(s.nextTransitions())
	wrong := make([]bool, len(subs))
	for i := range subs {
		if core == nil {
			break
		}
		t := &subs[i].transition
		left, limited := core.allowances[t.Asset]
		if limited = limited && t.Kind == command.Withdraw; limited && t.Amount > left {
			subs[i].claim = command.Claim{Covers: command.Declined, Code: uint16(state.WithdrawalLimit)}
			s.count(limitDeclined)
			continue
		}
		var r state.Receipt
		if s.program.Apply(core.Native, t, &r, nil); limited && r.Code == state.Accepted {
			core.allowances[t.Asset] -= t.Amount
		}
		sums := core.Checksums()
		if wrong[i] = s.random.chance(3); wrong[i] {
			sums.Orders++
		} else {
			raise(&s.vouched, core.Counters().Sequence)
		}
		subs[i].claim = command.Claim{
			Orders: sums.Orders, Funds: sums.Funds, Covers: command.OrdersAndFunds, Accepted: r.Code == state.Accepted,
		}
	}
	receipts, err := q.send(ctx, subs)
	for i, r := range receipts {
		switch {
		case r.GetStatus() == fenced:
			return rpcclient.ErrFenced
		case subs[i].claim.Accepted && state.Code(r.GetCode()) == state.WithdrawalLimit:
			return rpcclient.ErrFenced // an operator has lowered the limit since the core read it
		case r.GetStatus() != reverted && wrong[i] != (state.Code(r.GetCode()) == state.ClaimDiffers):
			return fmt.Errorf("invariant 15: a claim is wrong: %t, and its receipt says %s", wrong[i], r.GetCodeName())
		}
	}
	return err
}

// checkedCore is a core's state, and what is left of each asset's daily withdrawal limit.
type checkedCore struct {
	*state.Native
	allowances map[uint32]uint64
}

// loadCore copies the state of a replica that has applied an index. If that state is later than the beginning of a checked
// lease, the lease has ended.
func (s *simulation) loadCore(ctx context.Context, index uint64) (*checkedCore, error) {
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		p := pick(s.random, s.replicas...).current()
		m := p.machine
		if m.AppliedIndex() < index || p.lineage != s.lineage.Load() {
			continue
		}
		loader, core := state.NewNativeLoader(s.seed, nil), &checkedCore{allowances: map[uint32]uint64{}}
		err := m.Read(func(r *fsm.Reader) (err error) {
			for _, o := range r.Policy().Outflows {
				core.allowances[o.Asset] = o.Daily - min(o.Withdrawn, o.Daily)
			}
			add := func(key, value []byte) bool { return loader.Add(key, value) == nil }
			for _, prefix := range []byte{1, 2, 3, 4, 5, 7, 8} { // all records but withdrawals
				err = errors.Join(err, r.Records().Ascend([]byte{prefix}, nil, add))
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		core.Native, err = loader.Finish()
		return core, err
	}
	return nil, context.Cause(ctx)
}

// dropOpenBatch rolls back to the newest seal, as an operator might. It tries once: later the batch could be on L1.
func (s *simulation) dropOpenBatch(ctx context.Context) {
	if p := s.leader(); p != nil {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		c := command.Rollback{ToBatch: p.machine.Position().Batch, Reason: operatorRollback, TimeMs: p.node.TimeMs()}
		p.lineage.PermitRollback(c.ToBatch)
		_, _ = p.node.Propose(attempt, command.TypeRollback, c.Append(nil))
	}
}

// creditLate proposes to credit deposits under a checked lease until ctx ends, as a leader does that has looked at the
// lease just before it was granted. The state machine must refuse, because the holder submits the deposits.
func (s *simulation) creditLate(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(300*time.Millisecond)) {
		p := s.leader()
		if p == nil {
			continue
		}
		if lease, next := p.machine.Status().Lease, p.machine.Creditable(); lease.Checked() && next.From != next.To {
			attempt, cancel := context.WithTimeout(ctx, time.Second)
			credit := command.Credit{From: next.From, To: next.To, TimeMs: p.node.TimeMs()}
			_, _ = p.node.Propose(attempt, command.TypeCredit, credit.Append(nil))
			cancel()
		}
	}
}

// attest states the model's checksums of the newest batch, in the name of whichever core counts, until ctx ends. It is
// slow enough that anchors wait for it.
func (s *simulation) attest(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(3*time.Second)) {
		p := s.leader()
		if p == nil {
			continue
		}
		b, err := p.machine.SealedHeader(p.machine.Position().Batch)
		if err != nil || b.Checksums == nil {
			continue // there is none yet, or a rollback has just removed it
		}
		s.current() // the ledger has the batch
		sums := s.ledger.Books(b.Hash).Checksums
		if s.day.wrongCore.Load() {
			sums.Orders++
			s.day.coreLiedMs.Store(time.Now().UnixMilli())
		} else {
			raise(&s.vouched, b.Header.LastSequence)
		}
		statement := &pb.AttestRequest{
			Core: p.machine.Cursor().CountingCore(), HeaderHash: b.Hash[:], Checksums: sums,
		}
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		// If it fails, the next one covers it.
		_, _ = rpcclient.AskAt(attempt, s.api, p.replica.rpcAddr, pb.NewCoreServiceClient,
			pb.CoreServiceClient.Attest, statement)
		cancel()
	}
}
