package simulation

import (
	"context"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// Under version 2 of the program and the contract, traders also force exits through L1's queue.

// requestExits requests exits until ctx ends. A quarter come from a stranger, and must pay nothing. No balance is
// requested twice, so a request that a reorg has dropped never comes back.
func (s *simulation) requestExits(ctx context.Context) {
	for n, address := range s.traders.accounts {
		if !harness.Sleep(ctx, s.random.upTo(6*time.Second)) {
			return
		}
		sender := common.Address(address)
		if s.random.chance(25) {
			sender = stranger
		}
		data := holdfast2.PackRequestExit(uint64(n+1), uint32(1+s.random.below(len(s.traders.assets))))
		s.l1.with(func() { s.l1.chain.Impersonate(sender, &s.l1.address, data) })
	}
}
