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

// change repeats a call, as an operator does after a change of leader, until a member's row in the list is as wanted. The row
// of a removed member is nil.
func (r *run) change(ctx context.Context, h *host, wanted func(*pb.Member) bool, call func(context.Context) error) error {
	return await(ctx, recoveryLimit, func(ctx context.Context) error {
		list, err := r.cluster.membership(ctx)
		if err != nil {
			return err
		}
		var row *pb.Member
		for _, m := range list.GetMembers() {
			if m.GetId() == h.id {
				row = m
			}
		}
		if wanted(row) {
			return nil
		}
		if list.GetLeader() == h.id {
			_, err = askAt(ctx, r.cluster, h, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, &pb.TransferLeadershipRequest{To: r.leader.id})
		}
		return errors.Join(err, call(ctx))
	})
}

// demote takes a member's vote, and later gives it back.
func demote(ctx context.Context, r *run) (activeFault, error) {
	h := r.follower()
	promote := func(ctx context.Context) error {
		return r.change(ctx, h, (*pb.Member).GetVoter, func(ctx context.Context) error {
			return r.cluster.client.PromoteMember(ctx, &pb.PromoteMemberRequest{Id: h.id}, func(*pb.PromoteMemberResponse) error { return nil })
		})
	}
	return activeFault{what: h.id, heal: promote}, r.change(ctx, h, func(m *pb.Member) bool { return !m.GetVoter() }, func(ctx context.Context) error {
		_, err := client.Order(ctx, r.cluster.client, pb.NewMembersServiceClient, pb.MembersServiceClient.DemoteMember, &pb.DemoteMemberRequest{Id: h.id})
		return err
	})
}

// replace puts the spare host in a member's place, under a name of its own. The member's host is the spare one then.
func replace(ctx context.Context, r *run) (activeFault, error) {
	h := r.follower()
	spare := r.cluster.spare
	members := append(r.others(h), spare)
	if err := errors.Join(spare.wipe(), r.cluster.configure(members), spare.start("HOLDFAST_RAFT_JOIN=true")); err != nil {
		return activeFault{}, err
	}
	request := &pb.ReplaceMemberRequest{Id: h.id, NewId: spare.id, NewAddress: spare.raft()}
	if err := r.change(ctx, h, func(m *pb.Member) bool { return m == nil }, func(ctx context.Context) error {
		return r.cluster.client.ReplaceMember(ctx, request, func(*pb.ReplaceMemberResponse) error { return nil })
	}); err != nil {
		return activeFault{}, fmt.Errorf("replace %s by %s: %w", h.id, spare.id, err)
	}
	spare.joined()
	r.cluster.members, r.cluster.spare = members, h
	return activeFault{what: h.id + " by " + spare.id}, h.stop(syscall.SIGKILL)
}
