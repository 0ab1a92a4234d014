package ledger

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// model is the independent engine with the state of one history. It cannot go back, so a few are kept.
type model struct {
	*engine.Engine
	at *node
}

const keptModels = 8

// modelAt returns a model with the state of a history. It is valid until the next call.
func (l *Ledger) modelAt(n *node) *model {
	var m *model
	for _, kept := range l.models {
		if (m == nil || kept.at.sequence > m.at.sequence) && n.contains(kept.at) {
			m = kept
		}
	}
	if m == nil {
		m = &model{engine.New(), n.at(0)}
	}
	l.discard(m)
	l.models = append(l.models[max(0, len(l.models)+1-keptModels):], m)
	for _, next := range n.after(m.at.sequence) {
		l.replay(m, next)
	}
	return m
}

func (l *Ledger) discard(m *model) {
	l.models = slices.DeleteFunc(l.models, func(kept *model) bool { return kept == m })
}

// replay takes a model to the next node, and returns that transition's trades.
func (l *Ledger) replay(m *model, next *node) []trade {
	o, money := m.Replay(next.Transition)
	if m.at = next; !o.Accepted() {
		l.failf("rule 4: the model rejects transition %d (%v): %s", next.sequence, next.Kind, o.Reason)
	}
	return tradesOf(o, money)
}

// trade is a fill with its money.
type trade struct {
	fill  models.Fill
	money models.Trade
}

func tradesOf(o models.Outcome, money []models.Trade) (all []trade) {
	for i, f := range o.Fills {
		all = append(all, trade{f, money[i]})
	}
	return all
}

func (t trade) is(f *pb.Fill) bool {
	return t == trade{
		models.Fill{Maker: f.GetMakerOrderId(), Taker: f.GetTakerOrderId(), Price: f.GetPrice(), Size: f.GetSize()},
		models.Trade{
			Market: f.GetMarket(), Maker: f.GetMakerAccount(), Taker: f.GetTakerAccount(), Size: f.GetSize(),
			TakerSide: sideOf(f.GetTakerSide()), Quote: f.GetQuote(),
			MakerFee: f.GetMakerFee(), TakerFee: f.GetTakerFee(),
		},
	}
}

func sideOf(s pb.Side) command.Side {
	if s == pb.Side_SIDE_ASK {
		return command.Ask
	}
	return command.Bid
}

// execute has the model run a request after a history. end is the resulting history; nil if no cluster has had it.
func (l *Ledger) execute(after *node, t command.Transition) (end *node, _ models.Outcome, _ []trade) {
	m := l.modelAt(after)
	o, money := m.Execute(t)
	for _, normal := range o.Payload {
		if normal.Kind == command.Withdraw || normal.Kind == command.Transfer {
			normal.Status = 0 // a payload lacks the flags that confirm the use of the fee account
		}
		if m.at = m.at.child(normal); m.at == nil {
			l.discard(m)
			break
		}
	}
	return m.at, o, tradesOf(o, money)
}

// Books is a whole state. It has no entry for a balance of zero.
type Books struct {
	Owned, Locked map[models.Holding]uint64
	Supply        map[uint32]uint64         // by asset: deposited and imported, less withdrawn
	Orders        map[uint32][]models.Order // by market, bids first, each side best first
	Checksums     *pb.Checksums
}

// Books returns the model's state at the end of a batch.
func (l *Ledger) Books(h [32]byte) Books {
	defer l.lock()()
	return l.booksAt(l.batch(h).end)
}

func (l *Ledger) booksAt(end *node) Books {
	m := l.modelAt(end)
	b := Books{Supply: map[uint32]uint64{}, Orders: map[uint32][]models.Order{}, Checksums: m.Checksums()}
	b.Owned, b.Locked = m.Balances()
	for n := end; n.parent != nil; n = n.parent {
		switch n.Kind { //nolint:exhaustive // the others change no supply
		case command.CreateMarket:
			b.Orders[n.Market] = m.Book(n.Market)
		case command.RegisterAsset, command.ImportBalance, command.Deposit:
			b.Supply[n.Asset] += n.Amount
		case command.Withdraw, command.InboxExit:
			b.Supply[n.Asset] -= n.Amount
		}
	}
	return b
}
