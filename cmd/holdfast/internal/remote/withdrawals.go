package remote

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// withdrawalsPage is the most withdrawals that a replica lists in one answer.
const withdrawalsPage = 1000

// EachWithdrawalPage calls fn with every page of the withdrawals that a request selects. Its limit counts for all pages
// together, and 0 means all withdrawals.
func EachWithdrawalPage(
	ctx context.Context, c *client.Client, all *pb.ListWithdrawalsRequest, fn func(*pb.ListWithdrawalsResponse) error,
) error {
	req := proto.CloneOf(all)
	for seen := uint32(0); ; {
		if req.Limit = withdrawalsPage; all.GetLimit() > 0 {
			req.Limit = min(withdrawalsPage, all.GetLimit()-seen)
		}
		page, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.ListWithdrawals, req)
		if err != nil {
			return err
		}
		found := page.GetWithdrawals()
		seen += uint32(len(found))
		if req.Account != nil && len(found) > 0 && found[0].Account == nil {
			return errors.New("this replica is of an earlier release, which cannot list withdrawals by account")
		}
		ended := len(found) < int(req.GetLimit()) && page.Next == nil
		if err = fn(page); err != nil || ended || seen > 0 && seen == all.GetLimit() {
			return err
		}
		if req.First = page.GetNext(); page.Next == nil {
			req.First = found[len(found)-1].GetIndex() + 1
		}
	}
}
