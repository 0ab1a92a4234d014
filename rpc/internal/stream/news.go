package stream

import (
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// news tracks the items that describe the newest state, not the history: Creditable and CaughtUp.
type news struct {
	due   time.Time // of the next CaughtUp; zero for at once
	lease fsm.Lease // in the last CaughtUp, without the fields that change with each submission

	inbox        inboxState           // for which deposits was made
	deposits     []command.Transition // creditable in the captured state
	sentDeposits []command.Transition
	sentAny      bool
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
	if inbox == n.inbox && time.Now().Before(n.due) {
		return
	}
	n.inbox, n.deposits = inbox, state.CreditableDeposits()
}

// sendNews sends Creditable if the list has changed, and CaughtUp if it is due or the lease has changed. The reader is
// at the captured state.
func (r *reader) sendNews() error {
	n := &r.news
	if !n.sentAny || !slices.Equal(n.deposits, n.sentDeposits) {
		n.sentAny, n.sentDeposits = true, n.deposits
		list := &pb.Creditable{}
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
	lease.Renewed, lease.Confirmed = 0, 0
	if lease == n.lease && time.Now().Before(n.due) {
		return nil
	}
	n.lease, n.due = lease, time.Now().Add(Heartbeat)
	caughtUp := &pb.CaughtUp{Checksums: wire.Checksums(r.history.Checksums), Lease: r.LeaseProto(&r.history.Lease)}
	return r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_CaughtUp{CaughtUp: caughtUp}})
}
