//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func memberFaults() []fault {
	return []fault{
		{name: "demote", alone: true, begin: demote},
		{name: "replace", alone: true, begin: replace},
	}
}

// demote takes a member's vote, and later gives it back.
func demote(ctx context.Context, r *run) (injury, error) {
	h := r.follower()
	_, err := client.Order(ctx, r.cluster.client, pb.NewMembersServiceClient, pb.MembersServiceClient.DemoteMember, &pb.DemoteMemberRequest{Id: h.id})
	return injury{what: h.id, heal: func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
		defer cancel()
		return r.cluster.client.PromoteMember(ctx, &pb.PromoteMemberRequest{Id: h.id}, func(*pb.PromoteMemberResponse) error { return nil })
	}}, err
}

// replace puts the spare host in a member's place, under a name of its own. The member's host is the spare one then.
func replace(ctx context.Context, r *run) (injury, error) {
	h := r.follower()
	spare := r.cluster.spare
	members := append(r.others(h), spare)
	if err := errors.Join(spare.wipe(), r.cluster.configure(members), spare.start("HOLDFAST_RAFT_JOIN=true")); err != nil {
		return injury{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
	defer cancel()
	request := &pb.ReplaceMemberRequest{Id: h.id, NewId: spare.id, NewAddress: spare.raft()}
	if err := r.cluster.client.ReplaceMember(ctx, request, func(*pb.ReplaceMemberResponse) error { return nil }); err != nil {
		return injury{}, fmt.Errorf("replace %s by %s: %w", h.id, spare.id, err)
	}
	r.cluster.members, r.cluster.spare = members, h
	return injury{what: h.id + " by " + spare.id}, h.stop(syscall.SIGKILL)
}
