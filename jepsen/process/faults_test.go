//go:build linux

package process_test

// A pause or a partition is healed even if the test fails meanwhile, because a stopped process would never end.

import (
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
)

// faultLength is how long a pause or a partition lasts: many election timeouts.
const faultLength = 2 * time.Second

// fault makes a fault at one replica, waits until the others go on without it, and heals it.
type fault func(c *cluster, l traffic, victim *replica, length time.Duration)

func killed(c *cluster, l traffic, victim *replica, _ time.Duration) {
	c.kill(victim)
	c.awaitLeader(victim)
	l.awaitProgress()
	c.start(victim)
}

func paused(c *cluster, l traffic, victim *replica, length time.Duration) {
	c.signal(victim, syscall.SIGSTOP)
	defer c.signal(victim, syscall.SIGCONT)
	c.awaitLeader(victim)
	l.awaitProgress()
	sleep(c.t, length)
}

func partitioned(c *cluster, l traffic, victim *replica, length time.Duration) {
	c.isolateFor(l, victim, length, relay.Rule{Cut: true})
}

func silenced(c *cluster, l traffic, victim *replica, length time.Duration) {
	c.isolateFor(l, victim, length, relay.Rule{Forward: relay.Flow{Hold: true}, Back: relay.Flow{Hold: true}})
}

func (c *cluster) isolateFor(l traffic, victim *replica, length time.Duration, rule relay.Rule) {
	c.t.Helper()
	c.cut(victim, rule)
	defer c.cut(victim, relay.Rule{})
	c.awaitLeader(victim)
	l.awaitProgress()
	sleep(c.t, length)
}

// underLoad starts a cluster and a load, and waits until the load gets receipts.
func underLoad(t *testing.T, o options) (*cluster, *load) {
	t.Helper()
	c := newCluster(t, o)
	l := newLoad(c, 1)
	l.awaitProgress()
	return c, l
}

// conclude waits until all replicas have caught up, ends the load, and checks everything that was acknowledged against L1.
func (l *load) conclude() {
	c := l.c
	c.t.Helper()
	c.awaitCaughtUp()
	l.awaitProgress()
	l.finish()
	c.awaitDrained()
	c.verify(l)
}

// drill starts a load, causes the faults one after the other, each at the present leader, and runs every check.
func drill(t *testing.T, o options, faults ...fault) {
	t.Helper()
	c, l := underLoad(t, o)
	if testing.Short() {
		faults = faults[:1]
	}
	for _, f := range faults {
		c.awaitCommit() // anchors are on their way when the fault comes
		f(c, l, c.awaitLeader(), faultLength)
		c.awaitCaughtUp()
		l.awaitProgress()
	}
	l.conclude()
}

// Invariants 5, 6 and 8: after SIGKILL of the leader nothing acknowledged is lost, and nothing is executed or anchored
// twice.
func TestKillTheLeader(t *testing.T) { drill(t, options{}, killed, killed) }

// Invariant 6: a paused leader finds itself deposed, and has acknowledged only committed transitions.
func TestPauseTheLeader(t *testing.T) { drill(t, options{}, paused) }

// A leader that is cut off from its peers neither acknowledges writes nor serves linearizable reads. Afterwards it follows.
func TestPartitionTheLeader(t *testing.T) {
	drill(t, options{relays: true}, partitioned, silenced)
}

// All checks pass after a seeded sequence of these faults, at any replica.
func TestMixedFaults(t *testing.T) {
	steps := 5
	if testing.Short() {
		steps = 2
	}
	seed, _, err := seeds.Chosen(1)
	must(t, err)
	t.Logf("%s=%d", seeds.One, seed)
	random := rand.New(rand.NewPCG(seed, 0))
	names := []string{"kill", "pause", "partition", "silence"}
	kinds := []fault{killed, paused, partitioned, silenced}
	c := newCluster(t, options{relays: true})
	l := newLoad(c, seed)
	l.awaitProgress()
	order := append(random.Perm(len(kinds)), random.IntN(len(kinds))) // every seed has every kind
	for _, kind := range order[:steps] {
		victim := c.awaitLeader()
		if random.IntN(3) == 0 {
			victim = c.replicas[random.IntN(len(c.replicas))]
		}
		length := time.Duration(200+random.IntN(1800)) * time.Millisecond
		t.Logf("%s %s for %v", names[kind], victim.id, length)
		kinds[kind](c, l, victim, length)
		if random.IntN(2) == 0 {
			c.awaitCaughtUp() // else the next fault meets a cluster that is still catching up
		}
		c.awaitLeader()
	}
	l.conclude()
}
