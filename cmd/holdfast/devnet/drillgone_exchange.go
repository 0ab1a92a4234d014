package devnet

// The life of the exchange in the drill operator-gone. It leaves money in every place where money can be.

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// party is the number of a development account.
type party int

const (
	treasury party = iota // also the submitter, and the owner at first
	_                     // the prover
	owner
	stranger // has no account, and pays the gas of the exits
	alice
	bob
	carol
	dave
)

func (p party) String() string {
	return [...]string{"treasury", "prover", "owner", "stranger", "alice", "bob", "carol", "dave"}[p]
}

// The assets, and their units in one coin.
const (
	ether, dollars uint32 = 1, 2
	coin, dollar   uint64 = 1e9, 1e6
	imports               = 10 * coin // Alice's balance in the book
)

// owed is everybody's money at the last verified batch. Bob bought 4 ether from Alice for 8,000 dollars. She paid 0.1%
// as the maker, and he 0.2% as the taker.
var owed = map[party]map[uint32]uint64{
	alice:    {ether: 6 * coin, dollars: (8000 - 8) * dollar},           // 2 ether of it in a resting order
	bob:      {ether: 4 * coin, dollars: (50_000 - 8000 - 16) * dollar}, // 1 ether of it in an unclaimed withdrawal
	carol:    {ether: 3 * coin},                                         // in the withdrawal of her forced exit
	dave:     {ether: 2 * coin, dollars: 500 * dollar},                  // in deposits that no verified batch consumed
	treasury: {dollars: (8 + 16) * dollar},
}

func (g *goneDrill) keyFile(p party) string { return filepath.Join(g.dir, p.String()+".key") }

func (p party) signer() layer1.Signer {
	signer, _ := signer.NewKey(embedded.DevKey(int(p))) // development keys are valid
	return signer
}

// startExchange starts the L1 and the cluster, with one market.
func (g *goneDrill) startExchange(ctx context.Context) (err error) {
	book, imported, err := fsm.ImportBook(fsm.Config{}, strings.NewReader(fmt.Sprintf(
		"holdfast book 1\nasset,%d,9,eth,%d\naccount,1,0x%x\nbalance,1,%[1]d,%[2]d\nend,3\n",
		ether, imports, embedded.DevAddress(int(alice)))))
	if err != nil {
		return err
	}
	g.run.o.Beginning = &Beginning{Root: imported.Root, Write: seed.Book{State: book}.Write}
	// the L1 outlives the step
	if g.chain, err = startL1(context.WithoutCancel(ctx), g.run.o, g.dir, g.log); err != nil {
		return err
	}
	g.atClose(g.chain.close)
	g.contract = layer1.NewContract(g.chain.client, g.chain.contract)
	if err = g.prepareL1(ctx); err != nil {
		return err
	}
	g.replicas, err = newReplicas(ctx, g.run.o, g.dir, g.chain, g.log)
	if g.atClose(g.replicas.close); err != nil {
		return err
	}
	if err = g.replicas.begin(ctx); err == nil {
		err = g.replicas.startAll()
	}
	if err != nil {
		return err
	}
	if g.client, err = client.New(client.Config{Endpoints: g.replicas.endpoints(), Logger: g.log}); err != nil {
		return err
	}
	g.atClose(g.client.Close)
	if g.session, err = g.client.OpenSession(ctx, "drill"); err != nil {
		return err
	}
	g.event("%d replicas run on contract 2, in rollup mode with blobs; alice's ether is in the first book", g.o.Replicas)
	return g.submit(ctx, pb.Head_HEAD_APPLIED,
		command.Transition{
			Kind: command.RegisterAsset, Asset: dollars, Decimals: 6, Address: g.tokens[dollars].Address,
		},
		command.Transition{
			Kind: command.CreateMarket, Market: 1, Asset: ether, Quote: dollars, Tick: dollar, Lot: coin,
			MakerFee: 1000, TakerFee: 2000,
		})
}

// prepareL1 lists the assets, and gives the contract an owner whose nonces are not the cluster's.
func (g *goneDrill) prepareL1(ctx context.Context) error {
	_, err := g.contract.StockDevelopmentAssets(ctx, treasury.signer(),
		[]layer1.DevelopmentAsset{{Asset: dollars, Decimals: 6}})
	send := func(by party, o layer1.Order) {
		if err == nil {
			_, err = g.contract.Send(ctx, by.signer(), o)
		}
	}
	send(treasury, g.contract.ListTokenOrder(ether, [20]byte{}, 9))
	send(treasury, g.contract.OfferOwnershipOrder(embedded.DevAddress(int(owner))))
	send(owner, g.contract.AcceptOwnershipOrder())
	g.tokens = map[uint32]layer1.Token{}
	for _, asset := range []uint32{ether, dollars} {
		if err == nil {
			g.tokens[asset], err = g.contract.Token(ctx, asset, layer1.Latest)
		}
	}
	if err == nil {
		send(treasury, g.contract.FundOrder(layer1.Listing{Asset: ether, Token: g.tokens[ether]}, imports))
	}
	for _, p := range []party{stranger, alice, carol} {
		err = errors.Join(err, signer.WriteRawKey(g.keyFile(p), embedded.DevKey(int(p))))
	}
	return err
}

// deposit queues a deposit on L1. A depositor of the token mints it first.
func (g *goneDrill) deposit(ctx context.Context, p party, asset uint32, units uint64) (err error) {
	token, signer := g.tokens[asset], p.signer()
	amount := token.Amount(units)
	if asset != ether {
		mint := contract.NewDevelopmentToken().PackMint(signer.Address(), amount)
		if _, err = layer1.Transact(ctx, g.chain.client, signer, &token.Address, nil, mint); err == nil {
			err = g.contract.Approve(ctx, signer, token.Address, amount)
		}
	}
	if err == nil {
		_, _, err = g.contract.Deposit(ctx, signer, token.Address, signer.Address(), amount)
	}
	return err
}

// awaitAccount waits until a party's first deposit is credited.
func (g *goneDrill) awaitAccount(ctx context.Context, p party) error {
	req := &pb.GetAccountRequest{Address: fmt.Sprintf("0x%x", embedded.DevAddress(int(p)))}
	return until(ctx, startLimit, func(ctx context.Context) error {
		resp, err := client.Ask(ctx, g.client, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount, req)
		g.accounts[p] = resp.GetAccount().GetId()
		return err
	})
}

// submit submits transitions that must be accepted, and waits until the last one has reached a head.
func (g *goneDrill) submit(ctx context.Context, head pb.Head, all ...command.Transition) error {
	for i, t := range all {
		wait := pb.Head_HEAD_APPLIED
		if i == len(all)-1 {
			wait = head
		}
		receipt, _, err := g.session.SubmitAndWait(ctx, t, wait)
		if err == nil && !client.Accepted(receipt) {
			err = fmt.Errorf("it was rejected: %s", receipt.GetCodeName())
		}
		if err != nil {
			return fmt.Errorf("submit %s: %w", t.Kind, err)
		}
	}
	return nil
}

func (g *goneDrill) order(p party, side command.Side, coins, price uint64) command.Transition {
	return command.Transition{
		Kind: command.Place, Market: 1, Account: g.accounts[p], Side: side, TIF: command.GTC, Size: coins * coin,
		Price: price * dollar,
	}
}

func (g *goneDrill) withdrawal(p party, asset uint32, units uint64) command.Transition {
	return command.Transition{
		Kind: command.Withdraw, Account: g.accounts[p], Asset: asset, Amount: units,
		Address: embedded.DevAddress(int(p)),
	}
}

// trade has two more traders deposit, and all three trade. Each keeps a resting order, and Bob leaves a withdrawal unclaimed.
func (g *goneDrill) trade(ctx context.Context) error {
	err := errors.Join(g.deposit(ctx, bob, dollars, 50_000*dollar), g.deposit(ctx, carol, ether, 3*coin))
	for _, p := range []party{alice, bob, carol} {
		if err == nil {
			err = g.awaitAccount(ctx, p)
		}
	}
	if err == nil {
		err = g.submit(ctx, pb.Head_HEAD_APPLIED,
			g.order(alice, command.Ask, 6, 2000), g.order(bob, command.Bid, 4, 2000),
			g.order(bob, command.Bid, 5, 1900),
			g.order(carol, command.Ask, 1, 2500), g.withdrawal(bob, ether, coin))
	}
	if err == nil {
		g.event("bob and carol deposited, and all traded; each has a resting order, and bob an unclaimed withdrawal")
	}
	return err
}

// forceExit has Carol demand her exit on L1, and waits until a verified batch has honoured it.
func (g *goneDrill) forceExit(ctx context.Context) error {
	if err := g.signed(ctx, carol, "exit", "request"); err != nil {
		return err
	}
	err := until(ctx, startLimit, func(ctx context.Context) error {
		seen, failed := g.contract.Inspect(ctx, 0, layer1.Latest)
		if failed != nil {
			return failed
		}
		terms, failed := g.contract.Terms(ctx, layer1.Latest)
		if failed == nil && terms.InboxVerified < seen.State.InboxLength {
			failed = errors.New("no verified batch has consumed carol's exit request")
		}
		return failed
	})
	if err == nil {
		g.event("carol requested her exit on L1, and a verified batch has honoured it")
	}
	return err
}

// publish has the stranger publish the finalized state, and lets all earlier blobs expire.
func (g *goneDrill) publish(ctx context.Context) error {
	err := g.client.Synchronize(ctx, &pb.SynchronizeRequest{Until: pb.Head_HEAD_FINALIZED},
		func(*pb.SynchronizeResponse) error { return nil })
	if err != nil {
		return err
	}
	old := g.chain.embedded.Head().Number
	err = g.signed(ctx, stranger, "backup", "checkpoint", "publish",
		"--archive", g.replicas.members[0].config.DA.Archive, "--beacon", g.chain.beacon)
	if err != nil {
		return err
	}
	g.event("a stranger published the finalized state on L1; the blobs of all batches so far have expired")
	return g.chain.embedded.ExpireBlobs(old)
}

// leaveUnverified takes the prover's role away, so that the last batches are committed and never verified. They have a
// deposit, a trade and a withdrawal, none of which may count.
func (g *goneDrill) leaveUnverified(ctx context.Context) error {
	submitter := embedded.DevAddress(int(treasury))
	_, err := g.contract.Send(ctx, owner.signer(),
		g.contract.RolesOrder(submitter, embedded.DevAddress(int(owner)), submitter))
	if err == nil {
		err = g.deposit(ctx, dave, ether, 2*coin)
	}
	if err == nil {
		err = g.awaitAccount(ctx, dave)
	}
	if err == nil {
		err = g.submit(ctx, pb.Head_HEAD_COMMITTED, g.order(bob, command.Bid, 2, 2000),
			g.withdrawal(alice, dollars, 1000*dollar))
	}
	if err == nil {
		g.event("verification has stopped; dave's deposit, a trade and a withdrawal are committed but unverified")
	}
	return err
}
