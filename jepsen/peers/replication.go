package main

// Holdfast is measured by its own command, the peers by drive; both count in the same way.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// levels are how many clients have one request outstanding.
func levels() []int { return []int{1, 64, 1024} }

// connections is how many connections the clients of one level share, whatever the contender.
func connections(clients int) int { return min(clients, 16) }

// contender is one system under the unary load.
type contender struct {
	name string
	what string // how it ran
	run  func(ctx context.Context, clients int, s span) (rates, error)
	// open and close frame the levels of one round; nil for contenders that start anew for each level.
	open  func(ctx context.Context) error
	close func()
}

// series are the rounds of one contender at one level.
type series struct {
	clients int
	rounds  []rates
}

func (s *series) median() rates {
	at := func(of func(rates) float64) float64 { return median(s.rounds, of) }
	return rates{
		perSecond: at(func(r rates) float64 { return r.perSecond }),
		p50:       at(func(r rates) float64 { return r.p50 }), p99: at(func(r rates) float64 { return r.p99 }),
		floor: at(func(r rates) float64 { return r.floor }),
	}
}

func median[T any](of []T, value func(T) float64) float64 {
	if len(of) == 0 {
		return 0
	}
	all := make([]float64, len(of))
	for i, v := range of {
		all[i] = value(v)
	}
	slices.Sort(all)
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}

// result has the figures of one contender.
type result struct {
	name, what string
	levels     []*series
	failed     bool
}

func (r *result) at(clients int) rates {
	for _, s := range r.levels {
		if s.clients == clients {
			return s.median()
		}
	}
	return rates{}
}

// comparison has the figures of all contenders under the same conditions.
type comparison struct {
	rounds  int
	span    span
	results []*result
	missing []string
}

// round is one turn of a contender through all levels.
func (c *contender) round(ctx context.Context, s span, r *result) error {
	if c.open != nil {
		if err := c.open(ctx); err != nil {
			return err
		}
		defer c.close()
	}
	for i, clients := range levels() {
		got, err := c.run(ctx, clients, s)
		if err != nil {
			return fmt.Errorf("%d clients: %w", clients, err)
		}
		if len(r.levels) <= i {
			r.levels = append(r.levels, &series{clients: clients})
		}
		r.levels[i].rounds = append(r.levels[i].rounds, got)
	}
	return nil
}

const dragonboat = "dragonboat v3.3.8"

// contenders returns the systems that the settings select and that were built. To save time, the comparison under
// cloud conditions has only one variant of each peer.
func contenders(s settings, cloud bool) ([]*contender, error) {
	values, err := rows(4096)
	if err != nil {
		return nil, err
	}
	member := func(name, what string, dial dialer, args ...string) *contender {
		return peer(name, what, s.self, append([]string{"member"}, args...), dial, values)
	}
	all := []*contender{
		member("etcd "+version("go.etcd.io/etcd/server/v3"),
			"etcd's server with its defaults and etcd's client, which calls the leader by unary gRPC", dialEtcd, "etcd"),
		member("hashicorp/raft + boltdb, tuned", "a map behind hashicorp/raft "+version("github.com/hashicorp/raft")+
			" with raft-boltdb "+version("github.com/hashicorp/raft-boltdb/v2")+
			", MaxAppendEntries 1024 and BatchApplyCh; unary gRPC to the leader", dialStore, "raft", "-tuned"),
	}
	if _, err := os.Stat(s.dragonboat()); err == nil {
		all = append(all, peer(dragonboat, "a map behind dragonboat with its defaults; unary gRPC to the leader",
			s.dragonboat(), nil, dialStore, values))
	}
	all = append(all,
		holdfast("wal", "three `holdfast node` processes with their defaults, executor **paused**; `Session.Submit` of the "+
			"Go client, which shares a stream; matching, balances, receipts, sealed roots and the archive included",
			s.holdfast()),
		holdfast("executor running", "wal, and the zkVM executor executes the sealed batches on the same CPUs",
			s.holdfast(), "--executor", "run"),
		holdfast("separate calls", "wal, and one unary gRPC call for each order, as the peers' clients and those of "+
			"other languages make", s.holdfast(), "--separate-calls"))
	if !cloud {
		all = append(all,
			holdfast("boltdb", "as wal, with the other log store", s.holdfast(), "--log-store", "boltdb"),
			member("etcd, tuned", "etcd, committing its backend once a second or for 100,000 puts", dialEtcd, "etcd", "-tuned"),
			member("hashicorp/raft + boltdb", "that store with the libraries' defaults", dialStore, "raft"),
			member("gRPC alone", "no store: a member answers each put at once. What the clients and the RPC cost by "+
				"themselves, and so the most that any store can reach here", dialStore, "echo"))
	}
	return slices.DeleteFunc(all, func(c *contender) bool { return !s.match.MatchString(c.name) }), nil
}

// build compiles a main package of the module in dir.
func build(ctx context.Context, dir, pkg, out string) error {
	c := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", out, pkg)
	c.Dir = dir
	if text, err := c.CombinedOutput(); err != nil {
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		return fmt.Errorf("go build: %w: %s", err, lines[len(lines)-1])
	}
	return nil
}

// compare runs the contenders turn by turn, for as many rounds as fit into limit.
func compare(ctx context.Context, s settings, cloud bool, limit time.Duration, say progress) (*comparison, error) {
	all, err := contenders(s, cloud)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("-contenders %q matches none", s.match)
	}
	r := &comparison{span: s.span()}
	for _, c := range all {
		r.results = append(r.results, &result{name: c.name, what: c.what})
	}
	most := 3
	if s.short {
		most = 1
	}
	for rounds := newBudget(limit); r.rounds < most && (r.rounds == 0 || rounds.left()); r.rounds++ {
		if err := rounds.round(func() error { return r.round(ctx, all, say) }); err != nil {
			return nil, err
		}
	}
	r.results = slices.DeleteFunc(r.results, func(x *result) bool { return x.failed })
	return r, nil
}

// round gives every contender its turn.
func (r *comparison) round(ctx context.Context, all []*contender, say progress) error {
	for i := range all {
		at := (i + r.rounds) % len(all) // another one begins each round
		if r.results[at].failed {
			continue
		}
		say("round %d: %s", r.rounds+1, all[at].name)
		if err := all[at].round(ctx, r.span, r.results[at]); err != nil {
			say("%s is left out: %v", all[at].name, err)
			r.results[at].failed = true
			r.missing = append(r.missing, fmt.Sprintf("%s: %v", all[at].name, err))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}
