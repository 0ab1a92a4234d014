package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Session has the transitions of one client session, by sequence from 1, and their receipts. Sent and Receipts may be
// read once the session is no longer used.
type Session struct {
	ID uint64

	mu       sync.Mutex // guards the fields below while the session is used
	Sent     []command.Transition
	Receipts []*pb.Receipt
	accepted int
}

// Submit adds transitions that are submitted next.
func (s *Session) Submit(ts ...command.Transition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Sent = append(s.Sent, ts...)
}

// Answer adds the next receipts.
func (s *Session) Answer(rs ...*pb.Receipt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Receipts = append(s.Receipts, rs...)
	for _, r := range rs {
		if client.Accepted(r) {
			s.accepted++
		}
	}
}

// SetUp submits transitions through the client's session, and records them. It returns an error unless all are accepted.
func (s *Session) SetUp(ctx context.Context, through *client.Session, all []command.Transition) error {
	stream := through.Stream(ctx, client.StreamConfig{}, func(r client.Result) { s.Answer(r.Receipts...) })
	for group := range slices.Chunk(all, 100) {
		s.Submit(group...)
		if err := stream.Send(ctx, group); err != nil {
			return err
		}
	}
	if err := stream.Close(ctx); err != nil {
		return err
	}
	for i, r := range s.Receipts {
		if !client.Accepted(r) {
			return fmt.Errorf("%+v was answered %v", s.Sent[i], r)
		}
	}
	return nil
}

// Accepted counts the accepted receipts.
func (s *Session) Accepted() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accepted
}

// Submission is an accepted transition with its receipt.
type Submission struct {
	Transition command.Transition
	Receipt    *pb.Receipt
}

// Accepted returns the accepted submissions of all sessions in the order of the cluster's history.
func Accepted(sessions []*Session) ([]Submission, error) {
	var all []Submission
	for _, s := range sessions {
		if len(s.Sent) != len(s.Receipts) {
			return nil, fmt.Errorf("session %d submitted %d transitions and has %d receipts", s.ID, len(s.Sent), len(s.Receipts))
		}
		for i, r := range s.Receipts {
			if r.GetSession() != s.ID || r.GetSequence() != uint64(i)+1 {
				return nil, fmt.Errorf("session %d got the receipt %v for sequence %d", s.ID, r, i+1)
			}
			if client.Accepted(r) {
				all = append(all, Submission{s.Sent[i], r})
			}
		}
	}
	slices.SortFunc(all, func(a, b Submission) int {
		return cmp.Compare(a.Receipt.GetAcceptedSequence(), b.Receipt.GetAcceptedSequence())
	})
	return all, nil
}

// Replay executes accepted submissions, in their order, in a model of the books and one of the balances. The error says
// which receipt differs from the model, or which number of the history is missing or given twice.
func Replay(all []Submission) (*models.Exchange, *models.Ledger, error) {
	exchange, ledger := models.NewExchange(), models.NewLedger()
	for _, s := range all {
		t, r := s.Transition, s.Receipt
		before := exchange.Sequence()
		ledger.Accept(&t)
		o := exchange.Apply(&t)
		switch {
		case r.GetAcceptedSequence() <= before:
			return nil, nil, fmt.Errorf("two receipts account for number %d of the history, one of them is %v", r.GetAcceptedSequence(), r)
		case !o.Accepted():
			return nil, nil, fmt.Errorf("%+v was accepted as number %d; the model rejects it: %s", t, r.GetAcceptedSequence(), o.Reason)
		case exchange.Sequence() != r.GetAcceptedSequence():
			return nil, nil, fmt.Errorf("%+v is number %d of the history and number %d of what clients know: another one is missing",
				t, r.GetAcceptedSequence(), exchange.Sequence())
		}
		if err := SameFills(o, r); err != nil {
			return nil, nil, err
		}
		for _, f := range r.GetFills() {
			ledger.Trade(models.Trade{
				Market: f.GetMarket(), Maker: f.GetMakerAccount(), Taker: f.GetTakerAccount(), TakerSide: side(f.GetTakerSide()),
				Size: f.GetSize(), Quote: f.GetQuote(), MakerFee: f.GetMakerFee(), TakerFee: f.GetTakerFee(),
			})
		}
	}
	return exchange, ledger, nil
}

func side(s pb.Side) command.Side {
	if s == pb.Side_SIDE_ASK {
		return command.Ask
	}
	return command.Bid
}

// SameFills returns an error if the trades of a receipt differ from the model's.
func SameFills(o models.Outcome, r *pb.Receipt) error {
	same := slices.EqualFunc(o.Fills, r.GetFills(), func(f models.Fill, g *pb.Fill) bool {
		return f.Maker == g.GetMakerOrderId() && f.Taker == g.GetTakerOrderId() && f.Price == g.GetPrice() && f.Size == g.GetSize()
	})
	if !same || o.Filled != r.GetFilled() {
		return fmt.Errorf("the receipt %v differs from the model's outcome %+v", r, o)
	}
	return nil
}

// Level sums up the orders that rest at one price.
type Level struct {
	Price, Size uint64
	Orders      uint32
}

// Levels sums up a model's book, best prices first.
func Levels(orders []models.Order) (bids, asks []Level) {
	for _, o := range orders {
		side := &bids
		if o.Side == command.Ask {
			side = &asks
		}
		if n := len(*side); n == 0 || (*side)[n-1].Price != o.Price {
			*side = append(*side, Level{Price: o.Price})
		}
		last := &(*side)[len(*side)-1]
		last.Size += o.Remaining
		last.Orders++
	}
	return bids, asks
}

// SameLevels compares one side of a model's book with a replica's.
func SameLevels(want []Level, got []*pb.Level) bool {
	return slices.EqualFunc(want, got, func(w Level, g *pb.Level) bool {
		return w.Price == g.GetPrice() && w.Size == g.GetSize() && w.Orders == g.GetOrders()
	})
}
