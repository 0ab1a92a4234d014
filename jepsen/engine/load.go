package engine

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Load takes a page of a snapshot. It reads only the sum of each balance, and derives the locks from the orders.
//
// A snapshot does not say whether the genesis import has ended, so the engine takes imports until it has seen that end.
func (e *Engine) Load(page *pb.Records, sequence uint64) error {
	if page.GetFirst() {
		*e = *New()
	}
	for _, a := range page.GetAssets() {
		e.assets[a.GetId()] = &asset{decimals: uint8(a.GetDecimals()), supply: a.GetSupply()}
	}
	for _, m := range page.GetMarkets() {
		if !e.Match(command.Transition{
			Kind: command.CreateMarket, Market: m.GetId(), Asset: m.GetBase(), Quote: m.GetQuote(),
			Tick: m.GetTick(), Lot: m.GetLot(), MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
			Status: command.MarketStatus(m.GetStatus() - 1),
		}) {
			return fmt.Errorf("market %d has invalid terms", m.GetId())
		}
	}
	for _, a := range page.GetAccounts() {
		var address command.Address
		copy(address[:], a.GetAddress())
		e.open(a.GetId(), address)
	}
	for _, b := range page.GetBalances() {
		held := b.GetBalance()
		e.ledger.add(b.GetAccount(), held.GetAsset(), held.GetAvailable()+held.GetLocked())
	}
	for _, r := range page.GetOrders() {
		o := r.GetOrder()
		if !e.book.Restore(o.GetMarket(), models.Order{
			ID: o.GetId(), Account: o.GetAccount(), ClientID: o.GetClientOrderId(), Side: command.Side(o.GetSide() - 1),
			Price: o.GetPrice(), Remaining: o.GetRemaining(), PostOnly: o.GetPostOnly(), FeeCap: r.GetFeeCap(),
		}) {
			return fmt.Errorf("order %d rests in the unknown market %d", o.GetId(), o.GetMarket())
		}
	}
	e.book.SetSequence(sequence)
	return nil
}
