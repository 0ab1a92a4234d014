package client

import (
	"context"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Every change of the membership may be repeated, because it names the configuration that its caller saw.

// PromoteMember promotes a member, and calls fn for each message until the member votes.
func (c *Client) PromoteMember(ctx context.Context, req *pb.PromoteMemberRequest, fn func(*pb.PromoteMemberResponse) error) error {
	return callStream(ctx, c, true, pb.NewMembersServiceClient, pb.MembersServiceClient.PromoteMember, req, fn)
}

// ReplaceMember replaces a member, and calls fn for each message until the new member votes.
func (c *Client) ReplaceMember(ctx context.Context, req *pb.ReplaceMemberRequest, fn func(*pb.ReplaceMemberResponse) error) error {
	return callStream(ctx, c, true, pb.NewMembersServiceClient, pb.MembersServiceClient.ReplaceMember, req, fn)
}
