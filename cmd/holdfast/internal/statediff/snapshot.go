package statediff

import (
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// AddPage adds a page of the stream's snapshot to Holdfast's state. The API numbers sides and statuses from 1, and a book
// from 0.
func (c *Comparison) AddPage(page *pb.Records) {
	add := func(supply uint64, address []byte, t command.Transition) {
		copy(t.Address[:], address)
		c.Add(Holdfast, book.Record{Transition: t, Supply: supply})
	}
	for _, a := range page.GetAssets() {
		t := command.Transition{Kind: command.RegisterAsset, Asset: a.GetId(), Decimals: uint8(a.GetDecimals())}
		add(a.GetSupply(), a.GetToken(), t)
	}
	for _, m := range page.GetMarkets() {
		add(0, nil, command.Transition{
			Kind: command.CreateMarket, Market: m.GetId(), Asset: m.GetBase(), Quote: m.GetQuote(),
			Tick: m.GetTick(), Lot: m.GetLot(), MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
			Status: command.MarketStatus(m.GetStatus() - 1),
		})
	}
	for _, a := range page.GetAccounts() {
		add(0, a.GetAddress(), command.Transition{Kind: command.ImportAccount, Account: a.GetId()})
	}
	for _, held := range page.GetBalances() {
		b := held.GetBalance()
		add(0, nil, command.Transition{
			Kind: command.ImportBalance, Account: held.GetAccount(), Asset: b.GetAsset(),
			Amount: b.GetAvailable() + b.GetLocked(),
		})
	}
	for _, resting := range page.GetOrders() {
		o := resting.GetOrder()
		add(0, nil, command.Transition{
			Kind: command.ImportOrder, Market: o.GetMarket(), Side: command.Side(o.GetSide() - 1), Price: o.GetPrice(),
			Account: o.GetAccount(), Size: o.GetRemaining(), ClientID: o.GetClientOrderId(),
		})
	}
}
