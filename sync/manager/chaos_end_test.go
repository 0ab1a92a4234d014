package manager_test

import (
	"math/big"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// wasted is how many anchors one fault may cost: those in flight until the first failed one is at depth.
const wasted = 8

// end checks the state in which every mixture of faults must leave the cluster.
func (c *chaos) end() {
	c.t.Helper()
	c.chain.Stall(false)
	c.awaitFinalAndConsistent()
	c.checkConserved()
	c.checkHistory()
	c.checkConserved()
	if failed := c.failed(); len(failed) > wasted*c.costlyFaults {
		c.t.Errorf("%d anchors failed for %d faults: %v", len(failed), c.costlyFaults, failed)
	}
}

// checkHistory reads the whole history back from L1 and the archive. It must hold each queued deposit once and in order, and
// each acknowledged transition that is not reported reverted. crossed also claims each withdrawal, which must be paid once.
func (c *chaos) checkHistory() {
	c.t.Helper()
	queue := c.queue()
	var deposited, withdrawn, submitted uint64
	c.eachBatchOnL1(func(h batch.Header, ts []command.Transition) {
		var withdrawals []batch.Withdrawal
		for _, t := range ts {
			switch t.Kind { //nolint:exhaustive // the others do not cross the bridge
			case command.Deposit:
				if deposited >= uint64(len(queue)) || t.Inbox != deposited || t.Asset != queue[deposited].Asset ||
					t.Address != queue[deposited].Address || t.Amount != queue[deposited].Amount {
					c.t.Fatalf("deposit %d of %d is credited as %+v", deposited, len(queue), t)
				}
				deposited++
				continue
			case command.Withdraw:
				withdrawals = append(withdrawals, batch.Withdrawal{Index: withdrawn, Asset: t.Asset, Address: t.Address, Amount: t.Amount})
				withdrawn++
			}
			submitted++
		}
		for i, w := range withdrawals {
			p, err := batch.ProveWithdrawal(withdrawals, i)
			c.check(err)
			c.pay(h, w, p)
		}
	})
	if deposited != uint64(len(queue)) {
		c.t.Errorf("%d deposits are credited, L1 queued %d", deposited, len(queue))
	}
	if reverted := c.rig.reverted(); submitted+reverted < c.accepted || reverted == 0 && submitted != c.accepted {
		c.t.Errorf("%d transitions were acknowledged, L1 and the archive hold %d, %d are reported reverted", c.accepted, submitted, reverted)
	}
	c.t.Logf("%d deposits, %d withdrawals, %d other transitions, %d rollbacks", deposited, withdrawn, submitted-withdrawn, len(c.cursor().Rollbacks()))
}

// queue returns the deposits that L1 has queued.
func (c *chaos) queue() []cursor.Deposit {
	c.t.Helper()
	ctx, seen := c.t.Context(), c.onL1(0)
	queue, err := c.bank.Entries(ctx, 0, seen.State.InboxLength, 0, seen.Block)
	c.check(err)
	return queue
}

// failed returns the blocks in which an anchor paid for gas and had no effect.
func (c *chaos) failed() (blocks []uint64) {
	c.t.Helper()
	ctx := c.t.Context()
	chain, err := ethclient.DialContext(ctx, c.chain.URL())
	c.check(err)
	defer chain.Close()
	for n := uint64(1); n <= c.chain.Head().Number; n++ {
		b, err := chain.BlockByNumber(ctx, new(big.Int).SetUint64(n))
		c.check(err)
		if len(b.Transactions()) == 0 {
			continue
		}
		receipts, err := chain.BlockReceipts(ctx, rpc.BlockNumberOrHashWithNumber(rpc.BlockNumber(n)))
		c.check(err)
		for i, tx := range b.Transactions() {
			from, err := types.Sender(types.LatestSignerForChainID(tx.ChainId()), tx)
			c.check(err)
			ours := from == embedded.DevAddress(submitterKey) || from == embedded.DevAddress(proverKey)
			if ours && receipts[i].Status == types.ReceiptStatusFailed {
				blocks = append(blocks, n)
			}
		}
	}
	return blocks
}
