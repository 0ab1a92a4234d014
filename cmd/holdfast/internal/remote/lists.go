package remote

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// FindAccount reads the account that a command line names by its id or by its L1 address.
func FindAccount(ctx context.Context, rem *Cluster, name string) (*pb.GetAccountResponse, error) {
	account, err := arg.ParseAccount(name)
	if err != nil {
		return nil, err
	}
	req := &pb.GetAccountRequest{Account: account.ID, Address: account.Address}
	return Ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount, req)
}

// ListMembers asks for the cluster's members. If a replica knows no leader, the other endpoints are asked too: it may be
// the empty one that waits to be replaced.
func ListMembers(ctx context.Context, c *client.Client) (*pb.ListMembersResponse, error) {
	service, method, req := pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers, &pb.ListMembersRequest{}
	first, err := client.Ask(ctx, c, service, method, req)
	if err != nil || first.GetLeader() != "" {
		return first, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	endpoints := c.Endpoints()
	answers := make(chan *pb.ListMembersResponse, len(endpoints))
	for _, address := range endpoints {
		go func() {
			other, _ := client.AskAt(ctx, c, address, service, method, req) // without an answer, the first one stands
			answers <- other
		}()
	}
	for range endpoints {
		if other := <-answers; other.GetLeader() != "" {
			return other, nil
		}
	}
	return first, nil
}

// ListAssets returns all pages of the assets as one answer.
func ListAssets(ctx context.Context, c *client.Client) (*pb.ListAssetsResponse, error) {
	all, req := &pb.ListAssetsResponse{More: true}, &pb.ListAssetsRequest{Limit: arg.FullPage}
	for all.GetMore() {
		page, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListAssets, req)
		if err != nil {
			return nil, err
		}
		for _, x := range page.GetAssets() {
			all.Assets, req.After = append(all.Assets, x), x.GetId()
		}
		all.Position, all.More = page.GetPosition(), page.GetMore()
	}
	return all, nil
}

// ListMarkets returns all pages of the markets as one answer.
func ListMarkets(ctx context.Context, c *client.Client) (*pb.ListMarketsResponse, error) {
	all, req := &pb.ListMarketsResponse{More: true}, &pb.ListMarketsRequest{Limit: arg.FullPage}
	for all.GetMore() {
		page, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListMarkets, req)
		if err != nil {
			return nil, err
		}
		for _, x := range page.GetMarkets() {
			all.Markets, req.After = append(all.Markets, x), x.GetId()
		}
		all.Position, all.More = page.GetPosition(), page.GetMore()
	}
	return all, nil
}

// ReadCatalog reads the markets first, so that it has the assets of each.
func ReadCatalog(ctx context.Context, c *client.Client) (units.Catalog, error) {
	markets, err := ListMarkets(ctx, c)
	if err != nil {
		return units.Catalog{}, err
	}
	assets, err := ListAssets(ctx, c)
	return units.NewCatalog(assets.GetAssets(), markets.GetMarkets()), err
}
