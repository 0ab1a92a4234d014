//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func memberFaults() []fault {
	return []fault{
		{name: "demote", alone: true, begin: demote},
		{name: "replace", alone: true, begin: replace},
		{name: "missed-replacement", alone: true, begin: missedReplacement},
		{name: "missed-removal", alone: true, begin: missedRemoval},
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

// replaceBySpare puts the spare host in a member's place, under a name of its own. The member's host is the spare one
// then. Every host gets the new list of peers, except those that are stale.
func (r *run) replaceBySpare(ctx context.Context, h *host, stale ...*host) (what string, err error) {
	spare := r.cluster.spare
	members := append(r.others(h), spare)
	informed := slices.DeleteFunc(slices.Clone(r.cluster.hosts), func(o *host) bool { return slices.Contains(stale, o) })
	err = errors.Join(spare.wipe(), r.cluster.configure(members, informed...), spare.start("HOLDFAST_RAFT_JOIN=true"))
	if err != nil {
		return "", err
	}
	what = h.id + " by " + spare.id
	request := &pb.ReplaceMemberRequest{Id: h.id, NewId: spare.id, NewAddress: spare.raft()}
	if err = r.change(ctx, h, func(m *pb.Member) bool { return m == nil }, func(ctx context.Context) error {
		return r.cluster.client.ReplaceMember(ctx, request, func(*pb.ReplaceMemberResponse) error { return nil })
	}); err != nil {
		return "", fmt.Errorf("replace %s: %w", what, err)
	}
	spare.joined()
	r.cluster.members, r.cluster.spare = members, h
	return what, powerOff(h)
}

func replace(ctx context.Context, r *run) (activeFault, error) {
	what, err := r.replaceBySpare(ctx, r.follower())
	return activeFault{what: what}, err
}

// missedReplacement replaces a member while another one is down. Then a minority with the leader goes down, and the
// absent member returns, in half of the cases with its old list of peers. Every majority needs it and the member that
// it has never heard of.
func missedReplacement(ctx context.Context, r *run) (activeFault, error) {
	absent, added := r.follower(), r.cluster.spare
	r.lastVictim = absent
	peers, stale := "new", []*host(nil)
	if r.random.IntN(2) == 0 {
		peers, stale = "old", []*host{absent}
	}
	if err := powerOff(absent); err != nil {
		return activeFault{}, err
	}
	what, err := r.replaceBySpare(ctx, r.follower(), stale...)
	if err != nil {
		return activeFault{}, err
	}
	others := slices.DeleteFunc(r.others(r.leader), func(h *host) bool { return h == absent || h == added })
	down := append([]*host{r.leader}, others...)[:(len(r.cluster.members)-1)/2]
	what = fmt.Sprintf("%s; %s missed it, and has the %s peers; %s are down", what, absent.id, peers, names(down))
	heal := func(ctx context.Context) error {
		failed := await(ctx, recoveryLimit, r.load.progressCheck())
		if failed != nil {
			failed = fmt.Errorf("a majority of the members runs and takes no orders: %w", failed)
		}
		return errors.Join(failed, r.cluster.configure(r.cluster.members, absent), atOnce(down, switchOn))
	}
	return activeFault{what: what, heal: heal}, errors.Join(atOnce(down, powerOff), absent.start())
}

// missedRemoval replaces a member while it is down. It returns with its old list of peers, and must learn that it was
// removed.
func missedRemoval(ctx context.Context, r *run) (activeFault, error) {
	h := r.follower()
	if err := powerOff(h); err != nil {
		return activeFault{}, err
	}
	what, err := r.replaceBySpare(ctx, h, h)
	if err != nil {
		return activeFault{}, err
	}
	heal := func(context.Context) error {
		return errors.Join(powerOff(h), r.cluster.configure(r.cluster.members, h))
	}
	return activeFault{what, heal, r.reportedInLogs(r.logEnds(), "was removed from the cluster")}, h.start()
}
