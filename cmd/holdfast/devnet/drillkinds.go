package devnet

// A fault concerns one replica or the L1. Its end removes every trace of it.

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/child"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// drillKind is one kind of fault.
type drillKind struct {
	name         string
	short        string // description for people
	movesLeader  bool   // it takes leadership away from the leader
	relays       bool   // it cuts links between replicas
	budget       bool   // the replicas need a budget for their disks
	losesCluster bool   // it stops all writes until its end, and sessions do not survive it
	drifts       bool   // it makes a trading core differ
	// modes, if not nil, sends the flow through a primary and a standby sequencer. The fault ends the holder's lease, and
	// each round causes it once in each mode.
	modes []pb.CoreMode
	hold  time.Duration
	// prepare, if not nil, runs in a steady cluster before each fault.
	prepare func(ctx context.Context, d *drill, leader *member) error
	healed  string // event in the timeline at its end
	// whole, if not nil, runs the whole drill, without the order flow and the rounds of the others.
	whole func(ctx context.Context, d *drill, dir string) (*DrillReport, error)
	// inject causes the fault and describes it. heal, if not nil, ends the fault. A second call of heal does nothing.
	inject func(ctx context.Context, d *drill, leader *member) (heal func() error, what string, err error)
}

// Durations of faults after the first write. They cover many election timeouts and a few L1 blocks.
const (
	shortHold = time.Second
	longHold  = 3 * time.Second
)

// reorgDepth is smaller than the depth of finality.
const reorgDepth = finalizedDepth - 2

func drillKinds() []drillKind {
	modes := []pb.CoreMode{pb.CoreMode_CORE_MODE_ATTESTED, pb.CoreMode_CORE_MODE_CHECKED}
	return []drillKind{
		{
			name: "leader-kill", short: "SIGKILL of the leader, and a restart", movesLeader: true, hold: shortHold,
			healed: "replica started again", inject: killLeader,
		},
		{
			name: "leader-freeze", short: "the leader stops answering, as if its machine had lost power", movesLeader: true,
			hold: shortHold, healed: "replica runs again", inject: freezeLeader,
		},
		{name: "leader-transfer", short: "leadership is handed over on request", movesLeader: true, inject: transferLeader},
		{
			name: "partition", short: "every link of the leader to its peers is cut", movesLeader: true, relays: true, hold: longHold,
			healed: "links healed", inject: partitionLeader,
		},
		{name: "l1-outage", short: "no endpoint of the L1 answers", hold: longHold, healed: "L1 answers again", inject: l1Outage},
		{name: "l1-reorg", short: "the newest L1 blocks are replaced by others", inject: l1Reorg},
		{
			name: "disk-full", short: "every disk is full, then only the leader's",
			movesLeader: true, budget: true, hold: shortHold, healed: "there is free space again", inject: diskFull,
		},
		{
			name: "disk-failing", short: "every write of the leader to a file fails", movesLeader: true, hold: shortHold,
			healed: "writes succeed again", inject: diskFailing,
		},
		{
			name: "replace-node", short: "a follower loses its disk and comes back with an empty one", hold: shortHold,
			healed: "replica started with an empty disk", inject: replaceNode,
		},
		{
			name: "cluster-loss", short: "all replicas and all disks are lost, and the cluster is recovered from L1 and DA",
			losesCluster: true, healed: "all replicas started on the recovered state", inject: loseCluster,
		},
		{
			name: "backup-restore", short: "a backup is taken, all replicas are lost later, and the cluster is restored",
			losesCluster: true, healed: "all replicas started on the restored state",
			prepare: backUp, inject: loseAllButBackup,
		},
		{
			name: "sequencer-kill", short: "the primary sequencer dies without resigning, and its standby takes over",
			modes: modes, healed: "the dead sequencer's session is fenced; it started again as a standby", inject: killSequencer,
		},
		{
			name: "core-drift", short: "a bug makes the sequencer's trading core differ", modes: modes, drifts: true,
			healed: "the operator's `holdfast cluster resume` ended the halt", inject: driftCore,
		},
		{
			name: "theft", whole: theft,
			short: "a theft reaches L1; it is rolled back, and everybody else's trades are put back (one round)",
		},
		{
			name: "operator-gone", whole: operatorGone,
			short: "the cluster and its archive are gone for good; users exit with a watcher (one round)",
		},
	}
}

// DrillText returns the name and a short description of each drill.
func DrillText() (out [][2]string) {
	for _, k := range drillKinds() {
		out = append(out, [2]string{k.name, k.short})
	}
	return out
}

func killLeader(_ context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	if err = d.replicas.kill(leader); err != nil {
		return nil, "", err
	}
	return sync.OnceValue(func() error { return d.replicas.start(leader) }), leader.config.Node.ID + " killed", nil
}

func freezeLeader(_ context.Context, _ *drill, leader *member) (heal func() error, what string, err error) {
	if err = freeze(leader.process.Process, true); err != nil {
		return nil, "", fmt.Errorf("freeze %s: %w", leader.config.Node.ID, err)
	}
	return sync.OnceValue(func() error { return freeze(leader.process.Process, false) }), leader.config.Node.ID + " frozen", nil
}

func transferLeader(ctx context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	return nil, leader.config.Node.ID + " was asked to hand leadership over", transfer(ctx, d.client)
}

func partitionLeader(_ context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	set := func(rule relay.Rule) {
		for _, m := range d.replicas.members {
			if m != leader {
				m.relay.Set(leader.config.Node.ID, rule)
				leader.relay.Set(m.config.Node.ID, rule)
			}
		}
	}
	set(relay.Rule{Cut: true})
	return sync.OnceValue(func() error { set(relay.Rule{}); return nil }), leader.config.Node.ID + " cut off from its peers", nil
}

func l1Outage(_ context.Context, d *drill, _ *member) (heal func() error, what string, err error) {
	set := func(f embedded.Fault) {
		d.chain.embedded.SetFault(f)
		d.chain.embedded.SetBeaconFault(f)
	}
	set(embedded.FaultUnavailable)
	return sync.OnceValue(func() error { set(embedded.FaultNone); return nil }), "L1 unavailable", nil
}

func l1Reorg(_ context.Context, d *drill, _ *member) (heal func() error, what string, err error) {
	head, err := d.chain.embedded.Reorg(reorgDepth, reorgDepth+1)
	return nil, fmt.Sprintf("%d L1 blocks replaced, the head is block %d", reorgDepth, head.Number), err
}

func replaceNode(_ context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	victim := d.replicas.members[d.round%len(d.replicas.members)]
	if victim == leader {
		victim = d.replicas.members[(d.round+1)%len(d.replicas.members)]
	}
	if err = d.replicas.kill(victim); err != nil {
		return nil, "", err
	}
	heal = sync.OnceValue(func() error {
		if err := child.RemoveAll(victim.config.Node.DataDir); err != nil {
			return fmt.Errorf("empty the disk of %s: %w", victim.config.Node.ID, err)
		}
		if err := os.MkdirAll(victim.config.Node.DataDir, 0o750); err != nil {
			return fmt.Errorf("make a data directory: %w", err)
		}
		return d.replicas.start(victim)
	})
	return heal, victim.config.Node.ID + " killed, its disk lost", nil
}
