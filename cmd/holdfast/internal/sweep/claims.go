package sweep

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// claimAll has the signer's unpaid withdrawals paid, and with an exported book everybody's. One that the contract refuses
// stays claimable, and stops no other.
func (s *sweep) claimAll(ctx context.Context) error {
	x, own, refused := s.wallet, s.wallet.Signer.Address(), 0
	err := s.eachWithdrawal(ctx, func(w *pb.Withdrawal) error {
		if !s.plan.Listed[w.GetAsset()] || s.Book == "" && !bytes.Equal(w.GetAddress(), own[:]) {
			return nil
		}
		paid, err := x.Contract.IsClaimed(ctx, w.GetIndex(), layer1.Latest)
		if err != nil || paid {
			return err
		}
		claim, err := s.client.ProveWithdrawal(ctx, w.GetIndex(), w.GetBatch())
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
	return remote.EachWithdrawalPage(ctx, s.client, &pb.ListWithdrawalsRequest{}, func(page *pb.ListWithdrawalsResponse) error {
		for _, w := range page.GetWithdrawals() {
			if err := fn(w); err != nil {
				return err
			}
		}
		return nil
	})
}

// withdrawn sums all withdrawals of the history.
func (s *sweep) withdrawn(ctx context.Context) (map[payplan.Payee]uint64, error) {
	sums := map[payplan.Payee]uint64{}
	return sums, s.eachWithdrawal(ctx, func(w *pb.Withdrawal) error {
		payee := payplan.Payee{Asset: w.GetAsset()}
		copy(payee.Address[:], w.GetAddress())
		sums[payee] += w.GetAmount()
		return nil
	})
}
