package devnet

// The drill core-drift. In checked mode the disputed order is undone, and the cluster continues by itself. In attested
// mode the order stands, and its batch must stay off L1 until an operator decides. The audit judges both from L1.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// faultyCore is an engine with a bug that a drill can trigger: it charges one unit for the next limit order.
type faultyCore struct {
	client.GroupCore
	bug atomic.Pointer[chan command.Transition] // gets the order that the bug strikes; nil while the core is correct
}

func (c *faultyCore) Apply(accepted []*pb.AcceptedTransition) error {
	for ; len(accepted) > 0 && c.bug.Load() != nil; accepted = accepted[1:] {
		t, err := wire.AcceptedTransition(accepted[0].GetTransition())
		if err == nil {
			err = c.GroupCore.Apply(accepted[:1])
		}
		if err == nil {
			err = c.strike(t, &command.Claim{Accepted: true})
		}
		if err != nil {
			return err
		}
	}
	return c.GroupCore.Apply(accepted)
}

func (c *faultyCore) Match(claims []command.Claim, ts []command.Transition) (_ []command.Claim, err error) {
	if c.bug.Load() == nil {
		return c.GroupCore.Match(claims, ts)
	}
	for i := 0; i < len(ts) && err == nil; i++ {
		if claims, err = c.GroupCore.Match(claims, ts[i:i+1]); err == nil {
			err = c.strike(ts[i], &claims[len(claims)-1])
		}
	}
	return claims, err
}

// strike triggers the bug after a transition that fits, and puts the wrong checksum into its claim.
func (c *faultyCore) strike(t command.Transition, claim *command.Claim) error {
	const quoteAsset = 1 // of the generator's markets
	if !claim.Accepted || t.Kind != command.Place || t.Type != command.Limit || t.TIF != command.GTC {
		return nil // a payload has the client id only of an order that may rest
	}
	struck := c.bug.Swap(nil)
	if struck == nil {
		return nil
	}
	after, err := c.GroupCore.Match(nil, []command.Transition{{
		Kind: command.Withdraw, Account: t.Account, Asset: quoteAsset, Amount: 1, Address: command.Address{1},
	}})
	if err == nil {
		claim.Funds = after[0].Funds
		*struck <- t
	}
	return err
}

// dispute is an order whose result a core got wrong.
type dispute struct {
	account, clientID uint64 // the generator uses no pair twice
	decided           uint64 // newest block of L1 when an operator accepted the order; MaxUint64 if none did
}

// forbids reports whether a transition is the disputed order, in a block that must not have it.
func (d dispute) forbids(t *command.Transition, block uint64) bool {
	return t.Kind == command.Place && t.Account == d.account && t.ClientID == d.clientID && block <= d.decided
}

// driftCore triggers the bug in the core that holds the lease.
func driftCore(ctx context.Context, d *drill, _ *member) (heal func() error, what string, err error) {
	e, struck := d.load.sequencers.newest(), make(chan command.Transition, 1)
	e.holder.core.bug.Store(&struck)
	limit, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	var t command.Transition
	select {
	case t = <-struck:
	case <-limit.Done():
		return nil, "", fmt.Errorf("%s executed no limit order within %v", e.holder.name, d.o.Settle)
	}
	d.load.disputes = append(d.load.disputes, dispute{t.Account, t.ClientID, math.MaxUint64})
	what = fmt.Sprintf("%s charged account %d one unit too much", e.holder.name, t.Account)
	if e.granted.GetLease().GetMode() == pb.CoreMode_CORE_MODE_CHECKED {
		return nil, what, nil
	}
	return sync.OnceValue(func() error { return d.decide(ctx) }), what, nil
}

// temptBlocks is for how many blocks of L1 the disputed batch waits although it is executed and published.
const temptBlocks = 5

// decide follows the runbook. It waits for the halt, and for a time in which the batch would have been anchored. It
// finds that the core was wrong and the order flow right, and ends the halt.
func (d *drill) decide(ctx context.Context) error {
	var verdict *pb.Verdict
	if err := until(ctx, d.o.Settle, func(ctx context.Context) (err error) {
		verdict, err = d.readyButDisputed(ctx)
		return err
	}); err != nil {
		return err
	}
	d.event("anchoring is halted: %s", verdict.GetDetail())
	ctx, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	endpoints := "--endpoints=" + strings.Join(d.replicas.endpoints(), ",")
	out, failed := d.command(ctx, "verify", "consistency", endpoints) // its exit status says that layers differ
	if failed == nil || !bytes.Contains(out, []byte(verdict.GetLayers())) {
		return errors.Join(fmt.Errorf("`holdfast verify consistency` does not report the divergence: %s", out), failed)
	}
	block, err := d.awaitBlocks(ctx, temptBlocks)
	if err != nil {
		return err
	}
	d.load.disputes[len(d.load.disputes)-1].decided = block
	_, err = d.consenting(ctx, "cluster", "resume", "--scope=anchoring", "--cause=core_dispute",
		"--reason=the core was wrong, and has reloaded", endpoints)
	return err
}

// awaitBlocks waits until L1 has n more blocks, and returns the number of the newest.
func (d *drill) awaitBlocks(ctx context.Context, n uint64) (newest uint64, err error) {
	var goal uint64
	contract := layer1.NewContract(d.chain.client, d.chain.contract)
	err = until(ctx, d.o.Settle, func(ctx context.Context) error {
		head, failed := contract.Inspect(ctx, 0, layer1.Latest)
		if failed != nil {
			return failed
		}
		newest = head.Block.Number
		if goal = cmp.Or(goal, newest+n); newest < goal {
			return fmt.Errorf("L1 did not reach block %d within %v", goal, d.o.Settle)
		}
		return nil
	})
	return newest, err
}

// readyButDisputed returns the verdict about a batch that only the halt keeps off L1.
func (d *drill) readyButDisputed(ctx context.Context) (*pb.Verdict, error) {
	found, err := d.consistency(ctx)
	if err != nil {
		return nil, err
	}
	status, err := client.Ask(ctx, d.client, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	ready := min(status.GetHeads().GetExecuted(), status.GetHeads().GetPublished())
	for _, v := range found.GetVerdicts() {
		if v.GetKind() == pb.VerdictKind_VERDICT_KIND_DIVERGENT && v.GetBatch() <= ready && len(status.GetHalts()) > 0 {
			return v, nil
		}
	}
	return nil, fmt.Errorf("the drift did not halt anchoring within %v", d.o.Settle)
}
