package stream

import (
	"math"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// news tracks the items that describe the newest state, not the history: Creditable, Policy and CaughtUp.
type news struct {
	due   time.Time // of the next CaughtUp; zero for at once
	lease fsm.Lease // in the last CaughtUp, without the fields that change with each submission

	inbox              inboxState           // for which deposits was made
	readAt             time.Time            // when it was made
	deposits           []command.Transition // creditable in the captured state
	sentDeposits       []command.Transition
	forced, sentForced bool   // an exit request or a return is due after the deposits
	sentFrom           uint64 // index of the first entry in the last Creditable
	sentAny            bool

	policy, sentPolicy fsm.Policy
}

// inboxState changes when the creditable deposits do, with rare exceptions that the heartbeat covers: an asset that is
// registered, or an account that is imported.
type inboxState struct {
	credited, deep uint64
	hash           [32]byte
	rollbacks      int
}

// readDeposits updates the list of creditable deposits. It runs under the machine's lock, and checking a deposit takes
// a hash, so it does nothing while the inbox is unchanged.
func (n *news) readDeposits(state *fsm.Reader, h *fsm.History) {
	c := state.Cursor()
	inbox := inboxState{h.Deposits, c.Creditable(h.Genesis.DepositDepth), c.Inbox().ToHash, len(h.Rollbacks)}
	if inbox == n.inbox && time.Since(n.readAt) < Heartbeat {
		return
	}
	n.inbox, n.deposits, n.readAt = inbox, state.CreditableDeposits(), time.Now()
	due := state.Creditable()
	n.forced = due.From+uint64(len(n.deposits)) < due.To
}

// sendNews sends Creditable if the list has changed, and Policy and CaughtUp if they are due, or the lease or a limit has
// changed. The reader is at the captured state.
func (r *reader) sendNews() error {
	n := &r.news
	from := r.history.Deposits
	otherForced := n.forced != n.sentForced || n.forced && from != n.sentFrom
	if !n.sentAny || otherForced || !slices.Equal(n.deposits, n.sentDeposits) {
		n.sentAny, n.sentDeposits, n.sentForced, n.sentFrom = true, n.deposits, n.forced, from
		list := &pb.Creditable{}
		if n.forced {
			list.ForcedInbox = new(from + uint64(len(n.deposits)))
		}
		for _, d := range n.deposits {
			list.Deposits = append(list.Deposits, &pb.Deposit{
				Account: d.Account, Address: d.Address[:], Asset: d.Asset, Amount: d.Amount, Inbox: d.Inbox,
			})
		}
		if err := r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_Creditable{Creditable: list}}); err != nil {
			return err
		}
	}
	lease := r.history.Lease
	lease.Renewed, lease.Confirmed, lease.ConsumedAfter = 0, 0, 0
	if lease == n.lease && sameLimits(&n.policy, &n.sentPolicy) && time.Now().Before(n.due) {
		return nil
	}
	n.lease, n.sentPolicy, n.due = lease, n.policy, time.Now().Add(Heartbeat)
	if err := r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_Policy{Policy: r.policyProto()}}); err != nil {
		return err
	}
	caughtUp := &pb.CaughtUp{Checksums: wire.Checksums(r.history.Checksums), Lease: r.LeaseProto(&r.history.Lease)}
	return r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_CaughtUp{CaughtUp: caughtUp}})
}

// sameLimits ignores what a reader derives from the transitions, or can wait a heartbeat for.
func sameLimits(a, b *fsm.Policy) bool {
	same := func(x, y cursor.Outflow) bool { return x.Asset == y.Asset && x.Daily == y.Daily }
	return a.StateFull == b.StateFull && a.ForgetsIDs == b.ForgetsIDs && slices.EqualFunc(a.Outflows, b.Outflows, same)
}

func (r *reader) policyProto() *pb.Policy {
	p, h := &r.news.policy, &r.history
	m := &pb.Policy{
		TimeMs: p.ClockMs, ProgramVersion: h.ProgramVersion, Contract: h.Genesis.Contract[:], StateFull: p.StateFull,
	}
	for _, o := range p.Outflows {
		m.Withdrawals = append(m.Withdrawals, &pb.WithdrawalAllowance{
			Asset: o.Asset, Daily: o.Daily, Available: o.Daily - min(o.Withdrawn, o.Daily),
		})
	}
	if p.ForgetsIDs {
		m.UsedIdQuotas = []*pb.UsedIdQuota{{Total: math.MaxUint32, OfAccount: math.MaxUint32}}
		return m
	}
	for _, q := range session.IDQuotas() {
		m.UsedIdQuotas = append(m.UsedIdQuotas, &pb.UsedIdQuota{Total: uint32(q.Total), OfAccount: uint32(q.OfAccount)})
	}
	return m
}
