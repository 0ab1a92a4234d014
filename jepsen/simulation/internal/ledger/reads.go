package ledger

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Heads checks the heads that a replica shows at a Raft index.
func (c *Cluster) Heads(index uint64, h *pb.Heads) {
	defer c.l.lock()()
	c.heads(c.at(index), h)
}

func (c *Cluster) heads(at step, h *pb.Heads) {
	if h.GetSealed() != at.batch.Number || h.GetApplied() != at.tip.sequence ||
		max(h.GetCommitted(), h.GetProven(), h.GetFinalized()) > at.batch.Number {
		c.l.failf("rule 4: entry %d leaves batch %d and transition %d, and the heads are %v",
			at.index, at.batch.Number, at.tip.sequence, h)
	}
	c.l.reached(at.batch.at(h.GetCommitted()).end, pb.Head_HEAD_COMMITTED)
	c.l.reached(at.batch.at(h.GetProven()).end, pb.Head_HEAD_PROVEN)
	c.l.reached(at.batch.at(h.GetFinalized()).end, pb.Head_HEAD_FINALIZED)
}

// Query is what a read asks about.
type Query struct {
	Options *pb.ReadOptions
	Acked   uint64 // [Cluster.Acknowledged] before the read
	Account uint64
	Market  uint32
	First   uint64 // of the withdrawals
}

// Answer is the answer to a read.
type Answer interface{ GetPosition() *pb.Position }

// Read checks that an answer is as fresh and as final as the query demands, and is the model's.
func (c *Cluster) Read(q Query, got Answer) {
	defer c.l.lock()()
	at, found := c.find(got.GetPosition())
	due := q.Options.GetMinIndex()
	if q.Options.GetConsistency() == pb.Consistency_CONSISTENCY_LINEARIZABLE {
		due = q.Acked
	}
	switch {
	case !found:
		c.l.failf("rule 4: %T has the position %v, where the cluster never was", got, got.GetPosition())
	case got.GetPosition().GetIndex() < due:
		c.l.failf("rule 4: a read (%v) lacks entry %d, which was acknowledged before", q.Options, due)
	case !c.agrees(at, q, got):
		c.l.failf("rule 4: after transition %d, the model contradicts %T for %+v: %[2]v", at.tip.sequence, got, q)
	default:
		c.l.reached(at.tip, q.Options.GetHead())
	}
}

// find returns the state at a position. One without an index is the end of a batch.
func (c *Cluster) find(p *pb.Position) (step, bool) {
	is := func(b *sealed) bool {
		return b.Number == p.GetBatch() && (b.Number == 0 || bytes.Equal(b.PostRoot[:], p.GetRoot()))
	}
	if at := c.at(p.GetIndex()); p.GetIndex() != 0 || p.GetBatch() == 0 {
		return at, is(at.batch)
	}
	for _, s := range slices.Backward(c.steps) {
		if b := s.batch.at(p.GetBatch()); is(b) {
			return step{batch: b, tip: b.end}, true
		}
	}
	return step{}, false
}

// agrees compares an answer with a history.
func (c *Cluster) agrees(at step, q Query, answer Answer) bool {
	switch got := answer.(type) {
	case *pb.LayersResponse:
		c.heads(at, got.GetHeads())
		return true
	case *pb.GetRootResponse:
		return bytes.Equal(got.GetRoot(), at.batch.at(got.GetNumber()).PostRoot[:])
	case *pb.GetBatchResponse:
		return c.hasBatch(at, got.GetBatch())
	case *pb.ListBatchesResponse:
		return !slices.ContainsFunc(got.GetBatches(), func(b *pb.Batch) bool { return !c.hasBatch(at, b) })
	case *pb.ListWithdrawalsResponse:
		for i, w := range got.GetWithdrawals() {
			if w.GetIndex() != q.First+uint64(i) || !c.hasWithdrawal(at, w) {
				return false
			}
		}
		return len(got.GetWithdrawals()) > 0 || q.First >= at.tip.withdrawals
	case *pb.VerifyAnchorResponse:
		return c.l.hasAnchor(got)
	default:
		return c.l.booksAt(at.tip).agree(q, answer)
	}
}

// hasAnchor compares a replica's reading of L1 with L1. There "finalized" is said of the commit, and of the
// verification only if there is one.
func (l *Ledger) hasAnchor(got *pb.VerifyAnchorResponse) bool {
	if !got.GetMatches() {
		return true
	}
	end := l.batch(hash(got.GetLocalHeaderHash())).end
	if got.GetFinalized() && got.GetVerified() {
		l.reached(end, pb.Head_HEAD_FINALIZED)
	}
	return end.committed && (!got.GetFinalized() || end.finallyCommitted) && (end.verified || !got.GetVerified())
}

func (c *Cluster) hasBatch(at step, got *pb.Batch) bool {
	if got.GetNumber() > at.batch.Number { // it was sealed during the call
		at = c.now()
	}
	b := at.batch.at(got.GetNumber())
	c.l.reached(b.end, got.GetHead())
	return bytes.Equal(got.GetPostRoot(), b.PostRoot[:]) && got.GetLastSequence() == b.end.sequence
}

func (c *Cluster) hasWithdrawal(at step, got *pb.Withdrawal) bool {
	n := at.tip
	for n.parent != nil && n.parent.withdrawals > got.GetIndex() {
		n = n.parent
	}
	c.l.reached(n, got.GetHead())
	return n.withdrawals == got.GetIndex()+1 && n.Asset == got.GetAsset() && n.Amount == got.GetAmount() &&
		bytes.Equal(n.Address[:], got.GetAddress())
}

// agree compares an answer with a state.
func (b Books) agree(q Query, answer Answer) bool {
	book := b.Orders[q.Market]
	bids, asks := levels(book, command.Bid), levels(book, command.Ask)
	switch got := answer.(type) {
	case *pb.ListAssetsResponse:
		differs := func(a *pb.Asset) bool { return a.GetSupply() != b.Supply[a.GetId()] }
		return len(got.GetAssets()) == len(b.Supply) && !slices.ContainsFunc(got.GetAssets(), differs)
	case *pb.ListBalancesResponse:
		return b.hasBalances(q.Account, got.GetBalances())
	case *pb.ListOrdersResponse:
		own := slices.Concat(slices.Collect(maps.Values(b.Orders))...)
		own = slices.DeleteFunc(own, func(o models.Order) bool { return o.Account != q.Account })
		slices.SortFunc(own, func(x, y models.Order) int { return cmp.Compare(x.ID, y.ID) })
		return slices.EqualFunc(own, got.GetOrders(), isOrder)
	case *pb.GetOrderDepthResponse:
		return slices.EqualFunc(book, slices.Concat(got.GetBids(), got.GetAsks()), isOrder)
	case *pb.GetDepthResponse:
		return slices.EqualFunc(bids, got.GetBids(), level.is) && slices.EqualFunc(asks, got.GetAsks(), level.is)
	case *pb.GetBestPricesResponse:
		return append(bids, level{})[0].is(got.GetBid()) && append(asks, level{})[0].is(got.GetAsk())
	default:
		return false
	}
}

func (b Books) hasBalances(account uint64, got []*pb.Balance) bool {
	stated := map[uint32]*pb.Balance{}
	for _, x := range got {
		stated[x.GetAsset()] = x
	}
	for asset := range b.Supply {
		h := models.Holding{Account: account, Asset: asset}
		if stated[asset].GetLocked() != b.Locked[h] || stated[asset].GetAvailable() != b.Owned[h]-b.Locked[h] {
			return false
		}
	}
	return true
}

func isOrder(want models.Order, got *pb.Order) bool {
	return want == models.Order{
		ID: got.GetId(), Account: got.GetAccount(), ClientID: got.GetClientOrderId(), Side: sideOf(got.GetSide()),
		Price: got.GetPrice(), Remaining: got.GetRemaining(), PostOnly: got.GetPostOnly(), FeeCap: want.FeeCap,
	}
}

type level struct {
	price, size uint64
	orders      uint32
}

func (l level) is(got *pb.Level) bool {
	return l == level{got.GetPrice(), got.GetSize(), got.GetOrders()}
}

func levels(book []models.Order, side command.Side) (all []level) {
	for _, o := range book {
		if o.Side != side {
			continue
		}
		if len(all) == 0 || all[len(all)-1].price != o.Price {
			all = append(all, level{price: o.Price})
		}
		all[len(all)-1].size += o.Remaining
		all[len(all)-1].orders++
	}
	return all
}
