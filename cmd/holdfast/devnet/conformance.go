package devnet

// A devnet for the conformance kit has three replicas, which execute no batch in the zkVM. So nothing is anchored,
// and any batch can be rolled back.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/conformance"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// kitExitDeadline makes a deposit that does not fit wait only two seconds for its return. Exit requests pass the
// deadline, but nobody freezes the contract.
const kitExitDeadline = 40 * time.Second

// Conformance starts a devnet, calls ready with the first replica's addresses, and plays the file of rules against the
// core that connects there. It sets the Client, the Queue and the Failover of play. basePort is as in Options.
func Conformance(
	ctx context.Context, basePort int, play conformance.Options, ready func(Endpoint),
) (_ *conformance.Verdict, err error) {
	dir, remove, err := directory("")
	if err != nil {
		return nil, err
	}
	var parts closers
	defer func() { _, err = removeOrKeep(dir, remove, false, errors.Join(err, parts.close())) }()
	o := Options{
		Replicas: 3, LogStore: "wal", BasePort: basePort, BlockTime: time.Second, Executor: config.ExecutorPaused,
		ExitDeadline: kitExitDeadline, quick: true, calm: true, core: config.Core{Required: true, Name: play.Core},
	}
	log := slog.New(slog.DiscardHandler)
	chain, err := startL1(context.WithoutCancel(ctx), o, dir, log) // the L1 lives until the replica has stopped
	if err != nil {
		return nil, interrupted(ctx, err)
	}
	parts.atClose(chain.close)
	file, err := chain.stockRules(ctx)
	if err != nil {
		return nil, interrupted(ctx, err)
	}
	r, err := newReplicas(ctx, o, dir, chain, log)
	if parts.atClose(r.close); err == nil {
		err = r.startAll()
	}
	if err == nil {
		play.Client, err = client.New(client.Config{Endpoints: r.endpoints(), Logger: log})
	}
	if err != nil {
		return nil, err
	}
	parts.atClose(play.Client.Close)
	if _, err = askUntilAnswered(ctx, play.Client.GetLease); err != nil {
		return nil, errors.Join(interrupted(ctx, err), r.failure())
	}
	c := r.members[0].config
	ready(Endpoint{ID: c.Node.ID, RPC: c.RPC.Bind, HTTP: c.HTTP.Bind})
	play.Queue = chain.queue
	play.Failover = func(ctx context.Context) error { return r.loseLeader(ctx, play.Client) }
	verdict, err := conformance.Play(ctx, file, play)
	if err != nil {
		return nil, errors.Join(interrupted(ctx, err), r.failure())
	}
	return verdict, nil
}

// loseLeader has the last replica lead, stops it, and waits for its successor. The first one stays, because a core may
// know no other.
func (r *replicas) loseLeader(ctx context.Context, c *client.Client) error {
	last := r.members[len(r.members)-1]
	if err := until(ctx, startLimit, func(ctx context.Context) error {
		id, _, err := c.FindLeader(ctx)
		if err != nil || id == last.config.Node.ID {
			return err
		}
		req := &pb.TransferLeadershipRequest{To: last.config.Node.ID}
		_, err = client.Order(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, req)
		return cmp.Or(err, fmt.Errorf("%s still leads", id))
	}); err != nil {
		return fmt.Errorf("prepare the failover: %w", err)
	}
	last.killed.Store(true)
	last.cancel()
	<-last.done
	_, err := askUntilAnswered(ctx, c.GetLease)
	return err
}

// stockRules lists a token for each asset that the rules deposit, and returns the rules with these tokens. Whoever
// requests an exit in them gets a development key.
func (x *l1) stockRules(ctx context.Context) (*conformance.File, error) {
	file, err := conformance.Read(nil)
	if err != nil {
		return nil, err
	}
	aliases := map[command.Address]command.Address{conformance.Contract: x.contract}
	madeUp, keys := map[uint32]command.Address{}, traderKey
	var listed []command.Transition
	registered := map[uint32]command.Transition{}
	for t := range file.Accepted() {
		_, stocked := madeUp[t.Asset]
		switch _, signs := aliases[t.Address]; {
		case t.Kind == command.RegisterAsset:
			registered[t.Asset] = t
		case t.Kind == command.Deposit && !stocked:
			madeUp[t.Asset], listed = registered[t.Asset].Address, append(listed, registered[t.Asset])
		case t.Kind == command.Return && !stocked:
			madeUp[t.Asset], listed = t.Token(), append(listed, registered[t.Asset])
		case t.Kind == command.InboxExit && !signs:
			aliases[t.Address] = embedded.DevAddress(keys)
			keys++
		}
	}
	if err = x.fund(ctx, listed, x.funded()[:1]); err != nil {
		return nil, err
	}
	for _, t := range listed {
		aliases[madeUp[t.Asset]] = t.Address
	}
	return conformance.Read(aliases)
}

// queue puts the entry that a transition consumes into the L1 queue, and makes its block final.
func (x *l1) queue(ctx context.Context, t command.Transition) (err error) {
	sender, contract := party(traderKey), layer1.NewContract(x.client, x.contract)
	for t.Kind == command.InboxExit && embedded.DevAddress(int(sender)) != t.Address {
		if sender++; sender == embedded.DevKeys {
			return fmt.Errorf("0x%x has no development key", t.Address)
		}
	}
	signer := sender.signer()
	defer x.mineEagerly(ctx, signer.Address())()
	if t.Kind == command.InboxExit {
		_, err = contract.Send(ctx, signer, contract.RequestExitOrder(t.Account, t.Asset))
	} else {
		var token layer1.Token
		if token, err = contract.Token(ctx, t.Asset, layer1.Latest); err == nil {
			err = contract.Approve(ctx, signer, token.Address, token.Amount(t.Amount))
		}
		if err == nil {
			_, _, err = contract.Deposit(ctx, signer, token.Address, t.Address, token.Amount(t.Amount))
		}
	}
	if err == nil {
		_, err = x.embedded.Mine(quickFinalizedDepth)
	}
	return err
}
