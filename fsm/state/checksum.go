package state

import "github.com/holdfast-rollup/holdfast/fsm/command"

// Checksums summarize a state for the comparison with a trading core (reference/formats.md). They are outside the root.
//
// Both are linear: each record adds its amount times a weight that depends only on the record's identity. So a store
// maintains them with one multiplication for each write, and a scan in any order gives the same values. Weights are
// odd, so one wrong amount always changes the sum. They find defects, not attacks: anyone can construct a collision.
type Checksums struct {
	Orders uint64 // sum of OrderWeight times the remaining size, modulo 2^64
	Funds  uint64 // sum of FundsWeight times available plus locked, modulo 2^64
}

// OrderWeight returns the weight of a resting order. It leaves out the order's id, which cores assign differently.
func OrderWeight(market uint32, side command.Side, price, account, clientID uint64) uint64 {
	return fold(fold(fold(fold(fold(1, uint64(market)), uint64(side)), price), account), clientID) | 1
}

// FundsWeight returns the weight of an account's balance of one asset.
func FundsWeight(account uint64, asset uint32) uint64 {
	return fold(fold(2, account), uint64(asset)) | 1
}

func fold(h, v uint64) uint64 {
	h = (h ^ v) * 0x9e3779b97f4a7c15
	return h ^ h>>32
}

// Checksums returns the checksums of the present state, in constant time.
func (n *Native) Checksums() Checksums { return Checksums{Orders: n.ordersSum, Funds: n.accounts.sum} }

// sumOrder adds a change of an order's remaining size to the checksum. A decrease wraps around.
func (n *Native) sumOrder(o *resting, change uint64) {
	v := n.levels.at(o.level)
	b := n.books.at(v.book)
	n.ordersSum += OrderWeight(b.market, command.Side(b.side), v.price, o.account, o.clientID) * change
}

// sumBalance adds a change of a balance to the checksum. Most writes only lock or unlock funds, and need no weight.
func (s *accounts) sumBalance(id uint64, asset uint32, before, after Balance) {
	if change := after.Available + after.Locked - before.Available - before.Locked; change != 0 {
		s.sum += FundsWeight(id, asset) * change
	}
}
