// Package sweep takes the tokens of an exported book out of the contract that it leaves.
//
//	err := sweep.Run(ctx, a, wallet, bookFile)
//
// A contract pays only against withdrawals that it has verified. So the tokens behind an exported book leave the old
// contract as withdrawals of the old cluster. A sweep keeps no state: each run reads what is left from the cluster and
// from L1.
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

type sweep struct {
	app    *app.App
	wallet *onchain.Wallet

	plan  *payplan.Sweep
	steps []command.Transition // that empty the cluster
}

// sweptDocument describes one asset after a sweep, in listed units.
type sweptDocument struct {
	Asset uint32 `json:"asset"`
	Swept uint64 `json:"swept"`
	Left  uint64 `json:"left"` // in the contract
}

// Run empties the cluster from which the book at path was exported, and claims its withdrawals.
func Run(ctx context.Context, a *app.App, x *onchain.Wallet, path string) error {
	s := &sweep{app: a, wallet: x}
	if err := s.check(ctx, path); err != nil {
		return err
	}
	if err := s.readAccounts(path); err != nil {
		return fmt.Errorf("read the book: %w", err)
	}
	if err := s.planWithdrawals(ctx); err != nil {
		return err
	}
	deadline, _ := ctx.Deadline() // of --wait
	if err := s.app.Allowing(time.Until(deadline)).WithClient(ctx, s.empty); err != nil {
		return err
	}
	claimErr := s.claimAll(ctx)
	head, err := s.wallet.Client.Block(ctx, layer1.Latest)
	if err != nil {
		return cmp.Or(claimErr, err)
	}
	listings, err := s.wallet.Contract.Listings(ctx, head)
	if err = cmp.Or(claimErr, err); err != nil {
		return err
	}
	docs := []sweptDocument{}
	for _, l := range listings {
		docs = append(docs, sweptDocument{l.Asset, s.plan.Supply[l.Asset], l.Held})
	}
	return s.app.Print(map[string]any{"assets": docs}, func(w io.Writer) {
		for _, d := range docs {
			asset := s.app.Shown(ctx).Asset(d.Asset)
			output.Row(w, fmt.Sprintf("asset %d", d.Asset),
				fmt.Sprintf("%s swept, %s left in the contract", asset.Quantity(d.Swept), asset.Format(d.Left)))
		}
	})
}

// check begins the plan, unless the contract or the cluster must not be swept.
func (s *sweep) check(ctx context.Context, path string) error {
	_, imported, err := bookfile.Read(s.app.Printer, path)
	if err != nil {
		return err
	}
	x := s.wallet
	status, err := remote.Ask(ctx, s.app.Cluster, pb.NewAdminServiceClient,
		pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	root, err := x.Contract.GenesisRoot(ctx, x.Now.Block)
	if err != nil {
		return err
	}
	listings, err := x.Contract.Listings(ctx, x.Now.Block)
	if err != nil {
		return err
	}
	facts := payplan.SweepFacts{
		BookRoot: imported.Root, GenesisRoot: root, To: x.Signer.Address(),
		ClusterLineage: status.GetPosition().GetLineage(), ContractLineage: x.Now.State.Lineage[:],
		Queued:     x.Now.State.InboxLength - x.Now.State.InboxConsumed,
		BookSupply: map[uint32]uint64{}, TakesDeposits: map[uint32]bool{},
	}
	for _, l := range listings {
		facts.TakesDeposits[l.Asset] = l.Open
	}
	for _, asset := range imported.Assets {
		facts.BookSupply[asset.ID] = asset.Supply
	}
	if s.plan, err = payplan.NewSweep(facts); err != nil {
		return exitcode.Usagef("%v", err)
	}
	return nil
}

// readAccounts gives the plan the book's records.
func (s *sweep) readAccounts(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	for r := book.NewReader(f); ; {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		s.plan.Add(record.Transition)
	}
}

// planWithdrawals completes the plan with the present balances and the withdrawals so far.
func (s *sweep) planWithdrawals(ctx context.Context) error {
	var balances []payplan.Balance
	for _, account := range s.plan.Holders {
		req := &pb.ListBalancesRequest{Account: account}
		resp, err := remote.Ask(ctx, s.app.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, req)
		if err != nil {
			return fmt.Errorf("account %d: %w", account, err)
		}
		for _, b := range resp.GetBalances() {
			balances = append(balances,
				payplan.Balance{Account: account, Asset: b.GetAsset(), Amount: b.GetAvailable() + b.GetLocked()})
		}
	}
	withdrawn := map[payplan.Payee]uint64{}
	err := s.eachWithdrawal(ctx, func(w *pb.Withdrawal) error {
		payee := payplan.Payee{Asset: w.GetAsset()}
		copy(payee.Address[:], w.GetAddress())
		withdrawn[payee] += w.GetAmount()
		return nil
	})
	if err != nil {
		return err
	}
	s.steps, err = s.plan.Plan(balances, withdrawn)
	if wrong, is := errors.AsType[*payplan.SupplyError](err); is {
		named := s.app.Shown(ctx).Asset(wrong.Asset)
		return exitcode.Inconsistentf("nothing was swept: the book has %s, but the balances and the signer's "+
			"withdrawals come to %s; export the book again, or sign with an account that never withdrew",
			named.Describe(wrong.Book), named.Format(wrong.Found))
	}
	return err
}

// empty submits the plan, and waits until L1 has verified all of it.
func (s *sweep) empty(ctx context.Context, c *client.Client) error {
	session, err := c.OpenSession(ctx, "sweep")
	if err != nil {
		return err
	}
	s.app.Progress("submitting %d transitions", len(s.steps))
	for _, t := range s.steps {
		r, failed := session.Submit(ctx, t)
		if failed != nil {
			return failed
		}
		if t.Kind == command.Withdraw && r.GetCode() != uint32(state.Accepted) {
			return fmt.Errorf("withdraw asset %d of account %d: rejected: %s", t.Asset, t.Account, r.GetCodeName())
		}
	}
	s.app.Progress("waiting until they are proven")
	err = c.Synchronize(ctx, &pb.SynchronizeRequest{Until: pb.Head_HEAD_PROVEN}, func(*pb.SynchronizeResponse) error { return nil })
	return cmp.Or(err, session.Close(ctx))
}

// claimAll has every unpaid withdrawal paid to its address. One that the contract refuses stays claimable, and
// stops no other.
func (s *sweep) claimAll(ctx context.Context) error {
	x, refused := s.wallet, 0
	err := s.eachWithdrawal(ctx, func(w *pb.Withdrawal) error {
		if _, listed := s.plan.Supply[w.GetAsset()]; !listed {
			return nil
		}
		paid, err := x.Contract.IsClaimed(ctx, w.GetIndex(), layer1.Latest)
		if err != nil || paid {
			return err
		}
		claim, err := remote.Obtain(ctx, s.app.Cluster,
			func(ctx context.Context, c *client.Client) (client.Claim, error) {
				return c.ProveWithdrawal(ctx, w.GetIndex(), w.GetBatch())
			})
		if err != nil {
			return err
		}
		s.app.Progress("withdrawal %d: %s to 0x%x",
			w.GetIndex(), s.app.Shown(ctx).Asset(w.GetAsset()).Describe(w.GetAmount()), w.GetAddress())
		_, err = x.Contract.Claim(ctx, x.Signer, claim.Header, claim.Withdrawal, claim.Proof, claim.Withdrawal.Address)
		if errors.As(err, new(*layer1.RevertError)) {
			s.app.Progress("warning: %v", err)
			refused++
			return nil
		}
		return err
	})
	if err == nil && refused > 0 {
		err = fmt.Errorf("the contract refused %d withdrawals; they stay claimable, so keep this cluster's archive", refused)
	}
	return err
}

func (s *sweep) eachWithdrawal(ctx context.Context, fn func(*pb.Withdrawal) error) error {
	for req := (&pb.ListWithdrawalsRequest{Limit: 100}); ; {
		resp, err := remote.Ask(ctx, s.app.Cluster, pb.NewVerifyServiceClient,
			pb.VerifyServiceClient.ListWithdrawals, req)
		if err != nil || len(resp.GetWithdrawals()) == 0 {
			return err
		}
		for _, w := range resp.GetWithdrawals() {
			if err = fn(w); err != nil {
				return err
			}
			req.First = w.GetIndex() + 1
		}
	}
}
