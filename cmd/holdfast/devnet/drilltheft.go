package devnet

// The drill theft follows the runbook for a stolen certificate of the sequencer. A thief moves a trader's funds to an
// account of their own, and withdraws them. Much trading follows, and L1 commits all of it. The drill does that twice:
// once with a thief who also trades, and once under a checked lease. A recorded flow has enough for one theft, which
// then has both. drilltheft_books.go judges the outcome.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const (
	thiefAccount = 666_666_666
	// The flow has so many transitions before each theft, and so many are accepted after it.
	beforeTheft, afterTheft = 2_000, 20_000
	thiefTradesEvery        = 4_000
)

// theftDrill is a run of the drill.
type theftDrill struct {
	*drill
	dir      string
	market   command.Transition // that created the first market
	accounts []uint64           // all, but for the fee account
	victim   uint64
	thiefs   map[uint64]bool   // the sequences that cannot come back as they were
	stopped  map[uint64]uint64 // by sequence, the fingerprints of the orders that come back smaller
	broken   []string
}

// theft runs the drill, for one round.
func theft(ctx context.Context, d *drill, dir string) (_ *DrillReport, err error) {
	defer func() { err = errors.Join(err, d.close()) }()
	d.run.o.Proofs, d.run.o.noProver = config.ProofsDevelopment, true // so that L1 commits, and verifies nothing
	t := &theftDrill{drill: d, dir: dir, thiefs: map[uint64]bool{}, stopped: map[uint64]uint64{}}
	steps := []func(context.Context) error{t.open, t.finalize}
	if d.round, d.began, d.o.Rounds = 1, time.Now(), 1; !t.recorded() {
		steps, d.o.Rounds = append(steps, t.stealAndTrade, t.finalize), 2
	}
	for _, step := range append(steps, t.stealUnderLease, t.finalize) {
		limit, cancel := context.WithTimeout(ctx, 3*d.o.Settle)
		err = step(limit)
		if cancel(); err != nil {
			return nil, errors.Join(interrupted(ctx, err), d.replicasFailure())
		}
	}
	d.ended = time.Now()
	s, err := d.summarize(ctx, true)
	if err != nil {
		return nil, err
	}
	rep := d.report(s)
	rep.Rounds, rep.Broken = 1, append(rep.Broken, t.broken...)
	return rep, nil
}

func (t *theftDrill) recorded() bool { return t.run.o.Flow != workload.FlowMarket }

// open starts the cluster, and gives the flow's exchange an empty account for the thief.
func (t *theftDrill) open(ctx context.Context) error {
	if err := t.start(ctx, t.dir); err != nil {
		return err
	}
	setup := slices.Insert(t.setup, len(t.setup)-1,
		command.Transition{Kind: command.ImportAccount, Account: thiefAccount, Address: thiefAddress()})
	for _, x := range setup {
		if x.Kind == command.ImportAccount {
			t.accounts = append(t.accounts, x.Account)
		}
		if x.Kind == command.CreateMarket && t.market.Kind == 0 {
			t.market = x
		}
	}
	t.victim, t.load = t.accounts[0], newLoad(t.flow)
	session, err := t.client.OpenSession(ctx, "drill")
	if err != nil {
		return err
	}
	t.load.open(context.WithoutCancel(ctx), session)
	t.atClose(func() error { return t.closeStream(context.WithoutCancel(ctx)) })
	_, err = t.submitAll(ctx, setup)
	return err
}

func thiefAddress() command.Address { return command.Address{0xba, 0xd0} }

// finalize has a prover run until everything is final.
func (t *theftDrill) finalize(ctx context.Context) error {
	stop := startProver(ctx, t.client, t.log)
	began := time.Now()
	err := t.client.Synchronize(ctx, &pb.SynchronizeRequest{Until: pb.Head_HEAD_FINALIZED},
		func(*pb.SynchronizeResponse) error { return nil })
	if err == nil {
		err = t.settle(ctx)
	}
	if len(t.consistent) < len(t.firsts) {
		t.consistent = append(t.consistent, time.Since(began))
	}
	return errors.Join(err, stop())
}

func (t *theftDrill) stealAndTrade(ctx context.Context) error { return t.stealAndRepair(ctx, true) }

func (t *theftDrill) stealUnderLease(ctx context.Context) error {
	t.load.sequencers = newSequencers(t.replicas, t.log)
	defer t.load.sequencers.replace()
	if _, err := t.load.sequencers.start(ctx, pb.CoreMode_CORE_MODE_CHECKED); err != nil {
		return err
	}
	t.event("a sequencer takes the lease in checked mode")
	return t.stealAndRepair(ctx, t.recorded())
}

func (t *theftDrill) stealAndRepair(ctx context.Context, trades bool) error {
	if _, err := t.submitFlow(ctx, beforeTheft); err != nil {
		return err
	}
	told, err := t.steal(ctx, trades)
	if err != nil {
		return err
	}
	before, err := t.readBooks(ctx)
	if err != nil {
		return err
	}
	t.faulted = time.Now()
	if err = t.repair(ctx, told[0].GetBatch()); err != nil {
		return err
	}
	after, err := t.readBooks(ctx)
	if err == nil {
		err = t.judge(ctx, told, before, after)
	}
	if err == nil {
		_, err = t.submitFlow(ctx, 1)
	}
	t.firsts = append(t.firsts, time.Since(t.faulted))
	return err
}

// steal hides a theft before more of the flow, and waits until L1 has committed it. It returns all receipts since.
func (t *theftDrill) steal(ctx context.Context, trades bool) (told []*pb.Receipt, err error) {
	loot, err := t.available(ctx, t.victim, t.market.Quote)
	if err != nil {
		return nil, err
	}
	told, err = t.submitAll(ctx, []command.Transition{
		command.NewTransfer(t.victim, thiefAccount, t.market.Quote, loot/2),
		{Kind: command.Withdraw, Account: thiefAccount, Asset: t.market.Quote, Amount: loot / 4, Address: thiefAddress()},
		{Kind: command.Withdraw, Account: t.accounts[1], Asset: t.market.Quote, Amount: 1, Address: command.Address{1}},
	})
	if err == nil && len(told) < 3 {
		err = errors.New("the theft was rejected")
	}
	var streaming time.Duration
	for err == nil && len(told) < afterTheft {
		began := time.Now()
		var more, own []*pb.Receipt
		more, err = t.submitFlow(ctx, thiefTradesEvery)
		if streaming += time.Since(began); trades && err == nil {
			own, err = t.tradeAsThief(ctx)
		}
		told = slices.Concat(told, more, own)
		t.noteThiefs(own)
	}
	if err != nil {
		return nil, err
	}
	t.noteThiefs(told[:2])
	t.noteThiefs(slices.DeleteFunc(slices.Clone(told), func(r *pb.Receipt) bool {
		return !slices.ContainsFunc(r.GetFills(), withThief)
	}))
	t.event("the theft is sequence %d of batch %d; %d transitions followed it, streamed at %.0f a second",
		told[0].GetAcceptedSequence(), told[0].GetBatch(), len(told)-1, float64(len(told))/streaming.Seconds())
	return told, t.client.Synchronize(ctx, &pb.SynchronizeRequest{Until: pb.Head_HEAD_COMMITTED},
		func(*pb.SynchronizeResponse) error { return nil })
}

// tradeAsThief buys, and offers that again at the same price, so that the thief is a maker too.
func (t *theftDrill) tradeAsThief(ctx context.Context) ([]*pb.Receipt, error) {
	order := command.Transition{
		Kind: command.Place, Market: t.market.Market, Account: thiefAccount, Type: command.Market, Size: 100 * t.market.Lot,
	}
	bought, err := t.submitAll(ctx, []command.Transition{order})
	if err != nil || len(bought) == 0 {
		return nil, err
	}
	order.Side, order.Type = command.Ask, command.Limit
	order.Price, order.Size = bought[0].GetFills()[0].GetPrice(), bought[0].GetFilled()
	offered, err := t.submitAll(ctx, []command.Transition{order})
	return append(bought, offered...), err
}

// submitFlow submits the next n transitions of the flow.
func (t *theftDrill) submitFlow(ctx context.Context, n int) ([]*pb.Receipt, error) {
	ts := make([]command.Transition, n)
	for i := range ts {
		if !t.flow.Next(&ts[i]) {
			return nil, fmt.Errorf("the flow has ended: the drill needs %d accepted transitions", beforeTheft+afterTheft)
		}
	}
	return t.submitAll(ctx, ts)
}

// submitAll streams transitions, and returns the receipts of the accepted ones.
func (t *theftDrill) submitAll(ctx context.Context, ts []command.Transition) (accepted []*pb.Receipt, _ error) {
	groups := (len(ts) + groupSize - 1) / groupSize
	results := make(chan client.Result, groups)
	defer t.load.watch(nil)
	t.load.watch(func(r client.Result) { results <- r })
	err := t.load.setup(ctx, ts)
	for ; groups > 0 && err == nil; groups-- {
		select {
		case r := <-results:
			for i, receipt := range r.Receipts {
				if client.Accepted(receipt) {
					accepted = append(accepted, receipt)
					t.noteStopped(ts[i], receipt)
				}
			}
			ts = ts[len(r.Receipts):]
		case <-ctx.Done():
			err = fmt.Errorf("wait for receipts: %w", context.Cause(ctx))
		}
	}
	return accepted, err
}

// repair runs the runbook's commands: two of the guardian, and three of the operator. The theft is in batch first.
func (t *theftDrill) repair(ctx context.Context, first uint64) error {
	endpoints := "--endpoints=" + strings.Join(t.replicas.endpoints(), ",")
	_, err := t.command(ctx, "cluster", "halt", "--reason=theft", endpoints)
	if err == nil {
		_, err = t.command(ctx, "contract", "revert", fmt.Sprint("--from=", first), "--key-file", t.chain.submitter,
			"--config", t.replicas.members[0].path)
	}
	if err == nil {
		_, err = t.command(ctx, "recover", "reconcile", fmt.Sprint("--batch=", first-1), "--reason=theft", endpoints)
	}
	if err != nil {
		return err
	}
	t.load.reverts = append(t.load.reverts, first)
	t.event("the guardian reverted from batch %d on, and the operator rolled back", first)
	took, err := t.consenting(ctx, "recover", "reverted", "replay", fmt.Sprint("--except-account=", thiefAccount),
		"--reason=theft", "--wait="+t.o.Settle.String(), endpoints)
	fates, unknown := t.client.Fates(ctx, 0)
	if err = cmp.Or(err, unknown); err != nil {
		return err
	}
	removed := fates.GetRollback().GetFromSequence() - fates.GetRollback().GetToSequence()
	t.event("%d removed transitions were replayed in %v, at %.0f a second",
		removed, took.Round(time.Millisecond), float64(removed)/took.Seconds())
	t.follow(fates)
	_, err = t.consenting(ctx, "cluster", "resume", "--scope=all", "--reason=repaired", endpoints)
	return err
}
