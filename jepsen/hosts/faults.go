//go:build linux

package main

// A fault comes from outside: it affects hosts, not the program. The table in jepsen/README.md has a row for each.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// fault begins at victims that the run's random numbers choose.
type fault struct {
	name  string
	begin func(ctx context.Context, r *run) (injury, error)
	// alone is a procedure that needs an otherwise whole cluster.
	alone bool
	// network faults touch no host. Only they are paired with a fault of every host.
	network, everyHost bool
}

// injury is a fault that goes on.
type injury struct {
	what string
	// heal ends the fault; nil if it has ended by itself.
	heal func(ctx context.Context) error
	// said returns an error until the cluster has reported the fault; nil if operators need not know.
	said func(ctx context.Context) error
}

func allFaults() []fault {
	return slices.Concat(networkFaults(), processFaults(), diskFaults(), memoryFaults(), clockFaults(), memberFaults())
}

func chosenFaults(names string) ([]fault, error) {
	all := allFaults()
	if names == "" {
		return all, nil
	}
	var chosen []fault
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(all, func(f fault) bool { return f.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no fault %q; choose among %s", name, faultNames(all))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

func faultNames(faults []fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, f.name)
	}
	return strings.Join(names, ", ")
}

// victim returns the leader, or as often another member. Each fault of a pair gets another one.
func (r *run) victim() *host {
	h := r.follower()
	if r.random.IntN(2) == 0 && r.hurt != r.leader {
		h = r.leader
	}
	r.hurt = h
	return h
}

// follower returns a member that neither leads nor is a victim.
func (r *run) follower() *host {
	others := slices.DeleteFunc(r.others(r.leader), func(h *host) bool { return h == r.hurt })
	return others[r.random.IntN(len(others))]
}

func (r *run) others(than *host) []*host {
	return slices.DeleteFunc(slices.Clone(r.cluster.members), func(h *host) bool { return h == than })
}

// logEnds returns the present lengths of the replicas' logs.
func (r *run) logEnds() map[*host]int64 {
	ends := map[*host]int64{}
	for _, h := range r.cluster.hosts {
		ends[h] = h.logEnd()
	}
	return ends
}

// saidInLogs waits until some replica has logged a warning or an error with one of the words.
func (r *run) saidInLogs(since map[*host]int64, words ...string) func(context.Context) error {
	return func(context.Context) error {
		for h, end := range since {
			if h.warned(end, words...) {
				return nil
			}
		}
		return fmt.Errorf("no replica has logged a warning with any of %q", words)
	}
}

// saidUnhealthy waits until the leader's list of members calls a replica unhealthy and says why.
func (r *run) saidUnhealthy(h *host) func(context.Context) error {
	return func(ctx context.Context) error {
		list, err := r.cluster.membership(ctx)
		if err != nil {
			return err
		}
		for _, m := range list.GetMembers() {
			if m.GetId() == h.id && (m.GetHealthy() || m.GetProblem() == "") {
				return fmt.Errorf("the members list of %s calls %s healthy", list.GetObserver(), h.id)
			}
		}
		if tolerates := (len(r.cluster.members) - 1) / 2; int(list.GetFailureTolerance()) >= tolerates {
			return fmt.Errorf("the members list of %s still tolerates %d failures", list.GetObserver(), list.GetFailureTolerance())
		}
		return nil
	}
}

func processFaults() []fault {
	return []fault{
		atVictim("kill", powerOff, switchOn),
		atVictim("pause", func(h *host) error { return h.signal(syscall.SIGSTOP) }, func(h *host) error { return h.signal(syscall.SIGCONT) }),
		atAll("kill-all", powerOff, switchOn),
		{name: "rolling", begin: rollingRestart, alone: true},
		{name: "transfer", begin: transferLeadership},
	}
}

// atVictim is a fault of one host, which the members list must report.
func atVictim(name string, begin, heal func(*host) error) fault {
	return fault{name: name, begin: func(_ context.Context, r *run) (injury, error) {
		h := r.victim()
		return injury{h.id, func(context.Context) error { return heal(h) }, r.saidUnhealthy(h)}, begin(h)
	}}
}

// atAll is a fault of all hosts at the same time.
func atAll(name string, begin, heal func(*host) error) fault {
	return fault{name: name, everyHost: true, begin: func(_ context.Context, r *run) (injury, error) {
		return injury{what: "all", heal: func(context.Context) error { return atOnce(r.cluster.members, heal) }}, atOnce(r.cluster.members, begin)
	}}
}

func atOnce(hosts []*host, do func(*host) error) error {
	errs := make([]error, len(hosts))
	var all sync.WaitGroup
	for i, h := range hosts {
		all.Go(func() { errs[i] = do(h) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func switchOn(h *host) error { return h.start() }

func powerOff(h *host) error { return h.stop(syscall.SIGKILL) }

// rollingRestart ends one replica after the other as an operator does, and goes on when the cluster is whole.
func rollingRestart(ctx context.Context, r *run) (injury, error) {
	for _, h := range r.cluster.members {
		if err := h.stop(syscall.SIGTERM); err != nil {
			return injury{}, err
		}
		if err := h.start(); err != nil {
			return injury{}, err
		}
		if err := await(ctx, recoveryLimit, r.cluster.whole); err != nil {
			return injury{}, fmt.Errorf("after the restart of %s: %w", h.id, err)
		}
	}
	return injury{what: "all, one after the other"}, nil
}

func networkFaults() []fault {
	partition := func(name string, cut func(r *run, leader *host) (what string, said func(context.Context) error)) fault {
		return fault{name: name, network: true, begin: func(_ context.Context, r *run) (injury, error) {
			what, said := cut(r, r.leader)
			return injury{what, r.reconnect, said}, nil
		}}
	}
	return []fault{
		partition("partition-one", func(r *run, _ *host) (string, func(context.Context) error) {
			h := r.follower()
			r.isolate(h, way{cut: true})
			return h.id, r.saidUnhealthy(h)
		}),
		partition("partition-leader", func(r *run, leader *host) (string, func(context.Context) error) {
			r.isolate(leader, way{cut: true})
			return leader.id, r.saidUnhealthy(leader)
		}),
		partition("partition-half", partitionHalf),
		partition("partition-ring", partitionRing),
		partition("one-way", oneWay),
		everyWay("loss", way{loss: 0.2}),
		everyWay("delay", way{delay: 40 * time.Millisecond, jitter: 40 * time.Millisecond}),
	}
}

// isolate makes rule the state of all ways between a member and the others. Clients still reach all of them.
func (r *run) isolate(h *host, rule way) {
	for _, other := range r.others(h) {
		r.cluster.net.between(h.number, other.number, rule)
	}
}

func (r *run) reconnect(context.Context) error {
	for _, h := range r.cluster.members {
		r.isolate(h, way{})
	}
	return nil
}

// partitionHalf leaves the leader with the smaller part.
func partitionHalf(r *run, leader *host) (string, func(context.Context) error) {
	others := r.others(leader)
	r.random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	with := (len(r.cluster.members)-1)/2 - 1
	minority, majority := append(slices.Clone(others[:with]), leader), others[with:]
	for _, a := range minority {
		for _, b := range majority {
			r.cluster.net.between(a.number, b.number, way{cut: true})
		}
	}
	return names(minority) + " | " + names(majority), r.saidUnhealthy(leader)
}

// partitionRing leaves each member with its two neighbours in a ring; of three members, the leader with one.
func partitionRing(r *run, leader *host) (string, func(context.Context) error) {
	ring := append([]*host{leader}, r.others(leader)...)
	if len(ring) == 3 {
		r.cluster.net.between(ring[0].number, ring[2].number, way{cut: true})
		return ring[0].id + " | " + ring[2].id, nil
	}
	for i, a := range ring {
		for j, b := range ring[:i] {
			if i-j > 1 && i-j < len(ring)-1 {
				r.cluster.net.between(a.number, b.number, way{cut: true})
			}
		}
	}
	return names(ring), nil
}

// oneWay cuts the way from the leader to one member, or the way back. No replica misses a way between two followers. So if
// another replica is elected before the fault is reported, the cut moves to that leader.
func oneWay(r *run, leader *host) (string, func(context.Context) error) {
	follower, back := r.follower(), r.random.IntN(2) == 0
	cut := func() string {
		from, to := leader, follower
		if back {
			from, to = to, from
		}
		r.cluster.net.set(from.number, to.number, way{cut: true})
		return from.id + " to " + to.id
	}
	return cut(), func(ctx context.Context) error {
		if now, err := r.cluster.leader(ctx); err == nil && now != leader {
			r.cluster.net.between(leader.number, follower.number, way{})
			if now == follower {
				follower = leader
			}
			leader = now
			r.timeline.add("one-way: %s leads now, so %s", leader.id, cut())
		}
		return r.saidUnhealthy(follower)(ctx)
	}
}

func everyWay(name string, rule way) fault {
	return fault{name: name, network: true, begin: func(_ context.Context, r *run) (injury, error) {
		for _, h := range r.cluster.members {
			r.isolate(h, rule)
		}
		return injury{what: "between all", heal: r.reconnect}, nil
	}}
}

func names(hosts []*host) string {
	var all []string
	for _, h := range hosts {
		all = append(all, h.id)
	}
	return strings.Join(all, " ")
}

// transferLeadership asks the leader to hand over to any other member, also to one that the other fault of a pair has hit. The
// leader may refuse, or be hit itself.
func transferLeadership(ctx context.Context, r *run) (injury, error) {
	others := r.others(r.leader)
	to := others[r.random.IntN(len(others))]
	transfer := func(ctx context.Context) error {
		if now, err := r.cluster.leader(ctx); err != nil || now == to {
			return err
		}
		_, err := askAt(ctx, r.cluster, r.leader, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, &pb.TransferLeadershipRequest{To: to.id})
		return err
	}
	what := r.leader.id + " to " + to.id
	if err := transfer(ctx); err != nil {
		return injury{what: fmt.Sprintf("%s fails: %v", what, err), said: transfer}, nil // by itself, it must succeed in the end
	}
	return injury{what: what}, nil
}
