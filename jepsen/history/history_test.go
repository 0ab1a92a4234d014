package history_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// session returns a session with a market and two orders that trade, accepted as numbers 1 to 3.
func session() *history.Session {
	s := &history.Session{ID: 7}
	s.Submit(
		command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1, Lot: 1},
		command.Transition{Kind: command.Place, Market: 1, Account: 5, Side: command.Bid, Price: 10, Size: 4},
		command.Transition{Kind: command.Place, Market: 1, Account: 6, Side: command.Ask, Price: 9, Size: 3})
	for i := range s.Sent {
		s.Answer(&pb.Receipt{Session: 7, Sequence: uint64(i) + 1, Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, AcceptedSequence: uint64(i) + 1})
	}
	s.Receipts[2].Filled = 3
	s.Receipts[2].Fills = []*pb.Fill{{MakerOrderId: 2, TakerOrderId: 3, Market: 1, Price: 10, Size: 3}}
	return s
}

func replay(s *history.Session) error {
	all, err := history.Accepted([]*history.Session{s})
	if err == nil {
		_, _, err = history.Replay(all)
	}
	return err
}

// Invariants 6 and 8: Replay finds a missing, a doubled and a wrong receipt.
func TestReplay(t *testing.T) {
	if err := replay(session()); err != nil {
		t.Fatal(err)
	}
	for want, defect := range map[string]func(s *history.Session){
		"has 2 receipts":          func(s *history.Session) { s.Receipts = s.Receipts[:2] },
		"for sequence 2":          func(s *history.Session) { s.Receipts[1].Sequence = 1 },
		"another one is missing":  func(s *history.Session) { s.Receipts[2].AcceptedSequence = 4 },
		"two receipts account":    func(s *history.Session) { s.Receipts[2].AcceptedSequence = 2 },
		"the model rejects it":    func(s *history.Session) { s.Sent[2].Market = 9 },
		"differs from the model":  func(s *history.Session) { s.Receipts[2].Fills[0].Size = 2 },
		"differs from the model'": func(s *history.Session) { s.Receipts[2].Filled = 2 },
	} {
		s := session()
		defect(s)
		if err := replay(s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
