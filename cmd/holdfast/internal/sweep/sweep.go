// Package sweep takes all tokens out of a contract, and writes the book with which the next one begins.
//
//	err := sweep.Run(ctx, a, wallet, sweep.Options{Out: "book.txt", Heir: 1})
//
// A contract pays only against withdrawals that it has verified. So the tokens leave the old contract as withdrawals of
// the old cluster. A sweep keeps no state: each run reads from the cluster's history where it began and what it has moved.
// Package payplan makes its decisions.
package sweep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// maxRounds ends a run against a client that keeps moving money. An undisturbed run needs three.
const maxRounds = 10

// Options name at least one book.
type Options struct {
	Book string // that was exported before, and must stay true
	Out  string // to write
	Heir uint64 // account that gets the fees in that one
}

type sweep struct {
	Options
	app    *app.App
	wallet *onchain.Wallet
	client *client.Client

	facts   payplan.SweepFacts
	plan    *payplan.Sweep
	mark    *pb.StreamMark  // up to which the plan has followed the history
	policy  *pb.Policy      // at that mark
	leased  bool            // the session is that of a lease
	session *client.Session // nil until there is something to submit
	release func(context.Context) error
}

// sweptDocument describes one asset after a sweep, in listed units.
type sweptDocument struct {
	Asset uint32 `json:"asset"`
	Swept uint64 `json:"swept"`
	Left  uint64 `json:"left"` // in the contract
}

// Run empties the cluster, and claims its withdrawals.
func Run(ctx context.Context, a *app.App, x *onchain.Wallet, o Options) (err error) {
	if err = x.CheckOwnAccount(); err != nil { // the signer gets all users' money
		return err
	}
	s := &sweep{Options: o, app: a, wallet: x}
	if err = s.check(ctx); err != nil {
		return err
	}
	if s.client, err = a.NewClient(); err != nil { // --wait bounds the whole, and --timeout each try
		return err
	}
	defer func() { err = errors.Join(err, s.client.Close()) }()
	balances, err := s.empty(ctx)
	if err != nil {
		return err
	}
	return s.finish(ctx, balances)
}

// check begins the plan, unless the contract or the cluster must not be swept.
func (s *sweep) check(ctx context.Context) (err error) {
	x := s.wallet
	facts := payplan.SweepFacts{
		To: x.Signer.Address(), ContractLineage: x.Now.State.Lineage[:], TakesDeposits: map[uint32]bool{},
		Contract: x.Contract.Address(),
	}
	if s.Book != "" {
		_, imported, failed := bookfile.ReadExisting(s.app.Printer, s.Book)
		if failed != nil {
			return failed
		}
		facts.BookRoot, facts.BookSupply = imported.Root, map[uint32]uint64{}
		for _, asset := range imported.Assets {
			facts.BookSupply[asset.ID] = asset.Supply
		}
	}
	status, err := remote.Ask(ctx, s.app.Cluster, pb.NewAdminServiceClient,
		pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	facts.ClusterLineage = status.GetPosition().GetLineage()
	if facts.GenesisRoot, err = x.Contract.GenesisRoot(ctx, x.Now.Block); err != nil {
		return err
	}
	listings, err := x.Contract.Listings(ctx, x.Now.Block)
	if err != nil {
		return err
	}
	for _, l := range listings {
		facts.TakesDeposits[l.Asset] = l.Open
	}
	queued, err := x.Contract.Entries(ctx, x.Now.State.InboxConsumed, x.Now.State.InboxLength, 0, x.Now.Block)
	if err != nil {
		return err
	}
	// An exit request would make an exported book false.
	facts.Queued = len(slices.DeleteFunc(queued, func(e cursor.Deposit) bool { return e.IsExit() && s.Book == "" }))
	s.facts = facts
	return s.newPlan(0)
}

func (s *sweep) newPlan(collector uint64) (err error) {
	if s.plan, err = payplan.NewSweep(s.facts); err != nil {
		return exitcode.Usagef("%v", err)
	}
	s.plan.Collector = collector
	return nil
}

// empty withdraws all listed assets, and returns the balances that remain.
func (s *sweep) empty(ctx context.Context) (balances []payplan.Balance, err error) {
	defer func() {
		if s.session != nil {
			_ = s.release(ctx) // if this fails, the session or the lease expires
		}
	}()
	if err = s.begin(ctx); err != nil {
		return nil, err
	}
	for range maxRounds {
		if balances, err = s.balances(ctx); err != nil {
			return nil, err
		}
		steps := s.plan.Plan(balances)
		if len(steps) == 0 {
			return balances, nil
		}
		if err = s.submit(ctx, steps); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("balances keep changing: stop every client that submits, and run this again")
}

// finish waits until L1 has verified the withdrawals, writes the book, and claims.
func (s *sweep) finish(ctx context.Context, balances []payplan.Balance) error {
	s.app.Progress("waiting until the withdrawals are proven")
	if err := s.await(ctx, pb.Head_HEAD_PROVEN); err != nil {
		return err
	}
	withdrawn, err := s.withdrawn(ctx)
	if err == nil { // last, so that it finds any rollback since the balances were read
		err = s.follow(ctx, &pb.FollowRequest{After: s.mark})
	}
	if err == nil && s.Out != "" {
		err = s.writeBook(ctx, balances, withdrawn)
	}
	if err != nil {
		return err
	}
	// A claim may be refused for good, so its failure must not hide that the book is wrong.
	err = s.claimAll(ctx)
	if wrong, is := errors.AsType[*payplan.SupplyError](s.plan.Check(balances, withdrawn)); is {
		remedy := "run this again with --out and --fees-to instead of --book, which writes the right book"
		if s.plan.Collector == 0 {
			remedy = correctByHand
		}
		return errors.Join(exitcode.Inconsistentf("do not use %s: money has left during the sweep, so %v; %s",
			s.Book, wrong, remedy), err)
	}
	if err != nil {
		return err
	}
	return s.report(ctx, withdrawn)
}

func (s *sweep) report(ctx context.Context, withdrawn map[payplan.Payee]uint64) error {
	head, err := s.wallet.Client.Block(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	listings, err := s.wallet.Contract.Listings(ctx, head)
	if err != nil {
		return err
	}
	docs := []sweptDocument{}
	for _, l := range listings {
		swept := withdrawn[payplan.Payee{Address: s.wallet.Signer.Address(), Asset: l.Asset}]
		docs = append(docs, sweptDocument{l.Asset, swept, l.Held})
	}
	return s.app.Print(map[string]any{"assets": docs}, func(w io.Writer) {
		for _, d := range docs {
			asset := s.app.Shown(ctx).Asset(d.Asset)
			output.Row(w, fmt.Sprintf("asset %d", d.Asset),
				fmt.Sprintf("%s swept, %s left in the contract", asset.Quantity(d.Swept), asset.Format(d.Left)))
		}
	})
}
