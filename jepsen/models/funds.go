package models

// Funds is the money behind an [Exchange]: it decides what an account can pay for, and learns of every change.
type Funds interface {
	// Admit reports whether the account can pay for an incoming order, and sets the order's FeeCap. An order without a
	// price is a market order. replaced is the order that an amend removes first, and zero otherwise.
	Admit(market uint32, o *Order, replaced Order) bool
	// Budget returns the budget of an account's market bid, or nil for no limit.
	Budget(market uint32, account uint64) Budget
	// Traded books a trade at the maker's price. Resized follows for the maker.
	Traded(market uint32, maker, taker Order, size uint64)
	// Resized says that the resting size of an order went from before to o.Remaining. One of them may be 0.
	Resized(market uint32, o Order, before uint64)
}

// Budget returns the part of size that a market bid can still pay for at a price, and counts it as spent.
type Budget func(price, size uint64) uint64

// unlimited lets every account pay for everything.
type unlimited struct{}

func (unlimited) Admit(uint32, *Order, Order) bool    { return true }
func (unlimited) Budget(uint32, uint64) Budget        { return nil }
func (unlimited) Traded(uint32, Order, Order, uint64) {}
func (unlimited) Resized(uint32, Order, uint64)       {}
