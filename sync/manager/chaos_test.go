package manager_test

// TestChaos mixes faults of every component, by seed, on real parts: some defects show only when a second or third fault comes
// on top of the first. Begin with the table in chaos_faults_test.go.
//
// # What broken builds showed
//
// Each defect was put in on purpose.
//
//	defect                                           seeds  flagged as
//	lost anchors are neither sent again nor replaced   3/8  not healed: the oldest stays pending
//	lost archive objects are not written again        1/12  a batch without a payload
//	only one of: sent again, replaced, gaps closed,     0/8  nothing: the others make up for it
//	  rolled-back content cancelled
//
// So this test finds a defect only if no other defence covers it. Each single defence has its own test in sync/layer1.

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

const (
	chaosBlocks = 60  // with faults
	calmBlocks  = 10  // after them, with orders
	healBlocks  = 150 // until everything is final then, at most
	atATime     = 3   // faults
	longest     = 12  // beats that a fault lasts
)

// chaos is a bridge on which several things go wrong at a time. Its clock is L1's block number. The test's goroutine mines
// blocks as fast as the leader keeps up with them, so that a slow machine has the same bounds.
type chaos struct {
	*bridge
	*people

	seed         uint64
	random       *rand.Rand        // of the faults
	endpoints    []*quirk.Endpoint // of all replicas' clients
	standing     bool              // no blocks come
	floor        uint64            // newest block that was final once
	ongoing      []ongoing
	costlyFaults int // faults that may have cost anchors their gas
	steps        []string
}

// ongoing is a fault that is not mended yet.
type ongoing struct {
	name  string
	until uint64 // beat
	mend  func()
}

// Invariants 1, 2, 5, 6 and 7, and every halt has an exit. Once the faults have ended, the cluster heals within a bounded number
// of L1 blocks: by itself, or by the exit that the halt names.
func TestChaos(t *testing.T) {
	t.Parallel()
	usual := uint64(2)
	if testing.Short() {
		usual = 1
	}
	first, count, err := seeds.Chosen(usual)
	if err != nil {
		t.Fatal(err)
	}
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			c := newChaos(t, seed)
			c.injectFaults()
			c.heal()
			c.end()
		})
	}
}

func newChaos(t *testing.T, seed uint64) *chaos {
	t.Helper()
	c := &chaos{seed: seed, random: rand.New(rand.NewPCG(seed, 0))}
	r := &rig{
		t: t, primary: da.ProviderArchive + da.ProviderID(seed%4), finalized: 4 + 4*c.random.Uint64N(3),
		strategy: consistency.L1Wins, death: &death{seen: map[string]bool{}},
		archiveDir: filepath.Join(t.TempDir(), "mounted", "archive"),
	}
	r.mount(t.TempDir())
	r.check(os.Mkdir(r.archiveDir, 0o750))
	switch c.random.IntN(4) {
	case 0:
		r.depth, r.finalized = 1, 12
	case 1:
		r.proofs = true
	case 2:
		r.tune = snapshots
	}
	r.clientOf = func(string) *layer1.Client {
		for len(c.endpoints) < 2 {
			c.endpoints = append(c.endpoints, quirk.Before(t, r.chain.URL()))
		}
		return r.dialL1(slow*2*time.Second, c.endpoints[0].URL, c.endpoints[1].URL)
	}
	c.bridge = newBridgeOn(startRig(r))
	c.people = c.newPeople()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s\nHOLDFAST_SIM_SEED=%d selects these faults", strings.Join(c.steps, "\n"), seed)
		}
	})
	c.note("payloads on %s, deposits at depth %d, final after %d blocks, proofs %t, snapshots %t",
		r.primary, r.depth, r.finalized, r.proofs, r.tune != nil)
	c.chain.Stall(true)
	_, err := c.chain.Mine(int(r.finalized) + 1) // no reorganization takes the bridge back
	r.check(err)
	c.floor = c.chain.Head().Number - r.finalized
	return c
}

func (c *chaos) note(format string, args ...any) {
	c.steps = append(c.steps, fmt.Sprintf("block %d: ", c.chain.Head().Number)+fmt.Sprintf(format, args...))
}

// injectFaults begins and ends faults for chaosBlocks blocks.
func (c *chaos) injectFaults() {
	c.t.Helper()
	end := c.chain.Head().Number + chaosBlocks
	for beat := uint64(1); c.chain.Head().Number < end; beat++ {
		c.mend(func(o ongoing) bool { return o.until <= beat })
		c.random = rand.New(rand.NewPCG(c.seed, beat)) // anew, because the number of a fault's draws depends on the state
		if f := &faults[c.random.IntN(len(faults))]; c.random.IntN(5) < 2 && len(c.ongoing) < atATime && !c.lasts(f.name) {
			c.begin(f, beat)
		}
		c.beat(slow * 300 * time.Millisecond)
	}
}

func (c *chaos) begin(f *fault, beat uint64) {
	mend, detail := f.begin(c)
	if detail == "" {
		return // it cannot be done now
	}
	c.note("%s: %s", f.name, detail)
	if f.costs {
		c.costlyFaults++
	}
	if mend != nil {
		c.ongoing = append(c.ongoing, ongoing{f.name, beat + 1 + c.random.Uint64N(longest), mend})
	}
}

func (c *chaos) lasts(name string) bool {
	return slices.ContainsFunc(c.ongoing, func(o ongoing) bool { return o.name == name })
}

// mend ends the faults that are due.
func (c *chaos) mend(due func(o ongoing) bool) {
	c.ongoing = slices.DeleteFunc(c.ongoing, func(o ongoing) bool {
		if !due(o) {
			return false
		}
		o.mend()
		c.note("%s: over", o.name)
		return true
	})
}

// beat mines a block, unless the chain stands still, and lets the people act. Then it waits up to soon for the leader
// to keep up.
func (c *chaos) beat(soon time.Duration) {
	c.t.Helper()
	if !c.standing {
		_, err := c.chain.Mine(1)
		c.check(err)
	}
	head, mined := c.chain.Head().Number, time.Now()
	c.floor = max(c.floor, head-c.finalized)
	c.act()
	for deadline := time.Now().Add(soon); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if x := c.leading(); x != nil && keepsUp(x, head, mined) {
			break
		}
	}
	time.Sleep(poll)
}

// keepsUp says whether a leader has followed a block, and has ended the steps that it began before the block was mined.
// One step can be long: on a busy machine, the proofs of a commit's blobs take as long as following twenty blocks.
func keepsUp(x *replica, block uint64, mined time.Time) bool {
	behind := func(d manager.DutyStatus) bool { return !d.Step.IsZero() && d.Step.Before(mined) }
	return x.machine.Cursor().Follow().Latest.Number >= block && !slices.ContainsFunc(x.manager.Status(), behind)
}

// heal ends all faults and waits until everything is final.
func (c *chaos) heal() {
	c.t.Helper()
	c.mend(func(ongoing) bool { return true })
	const seen = slow * 10 * time.Second // nothing hinders it
	for range calmBlocks {
		c.beat(seen)
	}
	c.quiet = true
	c.note("no more orders")
	from := c.chain.Head().Number
	for !c.healed() {
		if c.chain.Head().Number > from+healBlocks {
			c.describe()
			c.t.Fatalf("not healed after %d blocks", healBlocks)
		}
		c.beat(seen)
	}
	c.t.Logf("healed after %d blocks", c.chain.Head().Number-from)
}

// healed says whether every batch is final, nothing is halted or in flight, and all deposits are credited.
func (c *chaos) healed() bool {
	leader := c.leading()
	if leader == nil || !c.idle() {
		return false
	}
	sealed := leader.machine.Cursor().Heads().Sealed
	queued := c.onL1(0).State.InboxLength
	return !slices.ContainsFunc(c.replicas, func(x *replica) bool {
		status, cur := x.machine.Status(), x.machine.Cursor()
		_, reconciling := cur.Reconciling()
		return reconciling || len(cur.Halts()) > 0 || !status.AllSealed() || status.Heads.Sealed != sealed ||
			status.Heads.Finalized != sealed || status.Deposits != queued
	})
}

// describe logs the state of every replica, and the leader's anchors and duties.
func (c *chaos) describe() {
	for _, x := range c.replicas {
		cur := x.machine.Cursor()
		follow := cur.Follow()
		c.t.Logf("%s: leads %t, %+v, L1 %d, final %d, halts %+v", x.id, x.node.IsLeader(), cur.Heads(), follow.Latest.Number, follow.Finalized.Number, cur.Halts())
	}
	x := c.leader()
	for _, a := range x.machine.Cursor().InFlight() {
		c.t.Logf("%s of %d to %d: %s at nonce %d, %d attempts, stale %t, %s", a.Kind, a.First, a.Last, a.Status, a.Nonce, len(a.Attempts), a.Stale, a.Reason)
	}
	for _, d := range x.manager.Status() {
		if d.Err != nil {
			c.t.Logf("%s: %v", d.Name, d.Err)
		}
	}
	if v, ok := x.machine.Cursor().LastVerdict(cursor.LocalL1); ok {
		c.t.Logf("%+v", v)
	}
}
