package wire

import (
	"bytes"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// BatchProto returns the message of a batch, from its header.
func BatchProto(h *batch.Header, hash [32]byte) *pb.Batch {
	return &pb.Batch{
		Number: h.Number, Header: h.Append(nil), HeaderHash: hash[:],
		PreRoot: bytes.Clone(h.PreRoot[:]), PostRoot: bytes.Clone(h.PostRoot[:]), PayloadHash: bytes.Clone(h.PayloadHash[:]),
		Transitions: h.Transitions, FirstSequence: h.FirstSequence, LastSequence: h.LastSequence,
		FirstTimeMs: h.FirstTimeMs, SealTimeMs: h.SealTimeMs,
	}
}

// SideProto is the message value of s.
func SideProto(s command.Side) pb.Side { return pb.Side(int32(s) + 1) }

// StatusProto is the message value of s.
func StatusProto(s command.MarketStatus) pb.MarketStatus { return pb.MarketStatus(int32(s) + 1) }

func stpProto(s command.STP) pb.SelfTradePrevention { return pb.SelfTradePrevention(int32(s) + 1) }

func bytesOf(a command.Address) []byte { return bytes.Clone(a[:]) }

// TransitionProto is the message of t; a kind that does not exist is an error.
func TransitionProto(t *command.Transition) (*pb.Transition, error) {
	m := &pb.Transition{}
	switch t.Kind {
	case command.Place:
		m.Kind = &pb.Transition_Place{Place: &pb.Place{
			Market: t.Market, Account: t.Account, Side: SideProto(t.Side), Type: pb.OrderType(int32(t.Type) + 1),
			TimeInForce: pb.TimeInForce(int32(t.TIF) + 1), SelfTradePrevention: stpProto(t.STP),
			Price: t.Price, Size: t.Size, ClientOrderId: t.ClientID,
		}}
	case command.Cancel:
		m.Kind = &pb.Transition_Cancel{Cancel: &pb.Cancel{Account: t.Account, OrderId: t.Order, ClientOrderId: t.ClientID}}
	case command.CancelAll:
		m.Kind = &pb.Transition_CancelAll{CancelAll: &pb.CancelAll{Account: t.Account, Market: t.Market}}
	case command.Amend:
		m.Kind = &pb.Transition_Amend{Amend: &pb.Amend{
			Account: t.Account, OrderId: t.Order, ClientOrderId: t.ClientID, Price: t.Price, Size: t.Size,
			SelfTradePrevention: stpProto(t.STP &^ command.KeepSize), KeepSize: t.KeepsSize(),
			AddSize: t.Status&command.AddSize != 0,
		}}
	case command.ImportOrder:
		m.Kind = &pb.Transition_ImportOrder{ImportOrder: &pb.ImportOrder{
			Market: t.Market, Account: t.Account, Side: SideProto(t.Side), Price: t.Price, Size: t.Size, ClientOrderId: t.ClientID,
		}}
	case command.ImportAccount:
		m.Kind = &pb.Transition_ImportAccount{ImportAccount: &pb.ImportAccount{Account: t.Account, Address: bytesOf(t.Address)}}
	case command.ImportBalance:
		m.Kind = &pb.Transition_ImportBalance{ImportBalance: &pb.ImportBalance{Account: t.Account, Asset: t.Asset, Amount: t.Amount}}
	case command.EndImport:
		m.Kind = &pb.Transition_EndImport{EndImport: &pb.EndImport{}}
	case command.RegisterAsset:
		m.Kind = &pb.Transition_RegisterAsset{RegisterAsset: &pb.RegisterAsset{
			Asset: t.Asset, Decimals: uint32(t.Decimals), Token: bytesOf(t.Address),
		}}
	case command.CreateMarket:
		m.Kind = &pb.Transition_CreateMarket{CreateMarket: &pb.CreateMarket{
			Market: t.Market, Base: t.Asset, Quote: t.Quote, Tick: t.Tick, Lot: t.Lot,
			MakerFee: uint32(t.MakerFee), TakerFee: uint32(t.TakerFee), Status: StatusProto(t.Status),
		}}
	case command.UpdateMarket:
		m.Kind = &pb.Transition_UpdateMarket{UpdateMarket: updateMarketProto(t)}
	default:
		return fundsProto(t)
	}
	return m, nil
}

func updateMarketProto(t *command.Transition) *pb.UpdateMarket {
	m := &pb.UpdateMarket{
		Market: t.Market, Status: StatusProto(t.Status &^ command.KeepFees), KeepFees: t.Status&command.KeepFees != 0,
	}
	if !m.GetKeepFees() || t.MakerFee != 0 || t.TakerFee != 0 {
		m.MakerFee, m.TakerFee = new(uint32(t.MakerFee)), new(uint32(t.TakerFee))
	}
	return m
}

// fundsProto is TransitionProto for the kinds that open accounts and move funds.
func fundsProto(t *command.Transition) (*pb.Transition, error) {
	m := &pb.Transition{}
	switch t.Kind {
	case command.Deposit:
		m.Kind = &pb.Transition_Deposit{Deposit: &pb.Deposit{
			Account: t.Account, Address: bytesOf(t.Address), Asset: t.Asset, Amount: t.Amount, Inbox: t.Inbox,
		}}
	case command.Withdraw:
		m.Kind = &pb.Transition_Withdraw{Withdraw: &pb.Withdraw{
			Account: t.Account, Asset: t.Asset, Amount: t.Amount, Address: bytesOf(t.Address),
			FromFees: t.Status&command.FromFees != 0,
		}}
	case command.Transfer:
		m.Kind = &pb.Transition_Transfer{Transfer: &pb.Transfer{
			FromAccount: t.Account, ToAccount: t.Recipient(), Asset: t.Asset, Amount: t.Amount,
			FromFees: t.Status&command.FromFees != 0, ToFees: t.Status&command.ToFees != 0,
		}}
	case command.OpenAccount:
		m.Kind = &pb.Transition_OpenAccount{OpenAccount: &pb.OpenAccount{Account: t.Account, Address: bytesOf(t.Address)}}
	case command.Return:
		m.Kind = &pb.Transition_ReturnDeposit{ReturnDeposit: &pb.ReturnDeposit{
			Inbox: t.Inbox, Asset: t.Asset, Token: bytesOf(t.Token()), Address: bytesOf(t.Address), Amount: t.Amount,
		}}
	case command.InboxExit:
		m.Kind = &pb.Transition_InboxExit{InboxExit: &pb.InboxExit{
			Inbox: t.Inbox, Account: t.Account, Asset: t.Asset, Address: bytesOf(t.Address), Amount: t.Amount,
		}}
	default:
		return nil, fmt.Errorf("encode transition: unknown kind %d", t.Kind)
	}
	return m, nil
}

// SubmissionProto is the message of s, without its session.
func SubmissionProto(s *command.Submission) (*pb.Submission, error) {
	t, err := TransitionProto(&s.Transition)
	if err != nil {
		return nil, err
	}
	return &pb.Submission{Sequence: s.Sequence, Transition: t, Claim: claimProto(s.Claim)}, nil
}
