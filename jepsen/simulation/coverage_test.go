package simulation

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// coverage sums up what some seeds have reached.
type coverage struct {
	mu                  sync.Mutex
	seeds               int
	reached             map[string]int
	seconds, cpuSeconds float64
}

func (c *coverage) add(o outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reached == nil {
		c.reached = map[string]int{}
	}
	for name, n := range o.Reached {
		c.reached[name] += n
	}
	for e := noFault + 1; e < eventCount; e++ {
		c.reached["event: "+eventNames[e]] += o.Counts[e]
	}
	c.reached[orphanedDeposit] += o.Orphaned
	c.reached[reorgRollback] += o.Rollbacks
	c.seeds, c.seconds, c.cpuSeconds = c.seeds+1, c.seconds+o.Seconds, c.cpuSeconds+o.CPUSeconds
}

const (
	orphanedDeposit = "event: recorded deposit orphaned"
	reorgRollback   = "event: rollback after a reorg"

	// Numbers of seeds that reach what is common, what is rare, and everything.
	fewSeeds, manySeeds, soakSeeds = 10, 76, 200
	never                          = math.MaxInt
)

// due returns the number of seeds within which each thing must be reached.
func due() map[string]int {
	within := map[string]int{orphanedDeposit: fewSeeds, reorgRollback: manySeeds}
	set := func(seeds int, kind string, names ...string) {
		for _, name := range names {
			within[kind+": "+name] = seeds
		}
	}
	set(fewSeeds, "event", eventNames[noFault+1:]...)
	for _, rare := range []event{
		anchorCancelled, anchorFailed, anchorReplaced, l1Refused, l1FalseState, failpointCrash, deposedAnchoring,
		proverGone, proverLate, proverWrongProof, proverCrash, exitCancel, rangeProved, rangeHalved, limitDeclined,
		engineLeads, longFeeSpike,
	} {
		set(manySeeds, "event", eventNames[rare])
	}
	set(fewSeeds, "duty", "anchor", "backup", "census", "checkpoint", "core", "credit", "decisions", "execute", "follow",
		"mark", "notice", "publish", "range", "reconcile", "records", "refill", "replay", "report", "seal", "trail", "verdict")
	set(manySeeds, "path", "damaged snapshot", "demotion during a transfer", "member replaced", "quarantine",
		"snapshot from a peer", "endpoints behind a recovery")
	set(manySeeds, "recovery", "newest", "l1", "quorum", "restore")
	set(soakSeeds, "recovery", "automatic", "checkpoint", "da")
	for _, kind := range cursor.HaltKinds() {
		set(soakSeeds, "halt", kind.String())
	}
	set(manySeeds, "duty", "upload")
	set(soakSeeds, "path", "archive refilled", "abandoned change of members")
	set(fewSeeds, "path", "fault on the bad day", "consent")
	set(manySeeds, "path", "recovery interrupted", "foreign commit", "payloads pruned", "submitter replaced",
		"removed transitions replayed")
	set(soakSeeds, "path", "accepted submitter", "checkpoint published", "removed batch lands", "revert undone", "revert between polls")
	set(soakSeeds, "path", "progress during a fault", "snapshot sender lost", "minority broken for good")
	protoregistry.GlobalFiles.RangeFilesByPackage("holdfast.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			methods := f.Services().Get(i).Methods()
			for k := range methods.Len() {
				set(soakSeeds, "rpc", string(methods.Get(k).Name()))
			}
		}
		return true
	})
	for _, methods := range uncalled {
		set(never, "rpc", methods...)
	}
	return within
}

// uncalled has the RPCs that no run needs to call, by the reason.
var uncalled = map[string][]string{
	"scenes call the node, to time a fault":   {"AddMember", "DemoteMember", "PromoteMember", "RemoveMember"},
	"lists and retries read the same records": {"GetAsset", "GetOrder", "GetReceipt"},
	"readers check proofs themselves":         {"VerifyProof"},
	"recoveries read the archive itself":      {"CheckpointStatus", "ListCheckpoints"},
	"it only serves monitoring":               {"GetJournal", "ListAlerts", "SetLogLevel", "SubmitLatency"},
	"the cluster must do without this help":   {"CancelAnchor", "RetryAnchor", "RevokeLeases"},
	"it discards what the checks read":        {"AcknowledgeReverted", "EndSessions"},
	"no run uses the feature":                 {"CheckAsset", "Release", "ListUsedIds"},
}

// whyUncalled returns the remark on a row of the table.
func whyUncalled(row string) string {
	for reason, methods := range uncalled {
		if slices.Contains(methods, strings.TrimPrefix(row, "rpc: ")) {
			return " (" + reason + ")"
		}
	}
	return ""
}

// report prints the table, and fails the test for each thing that these seeds should have reached.
func (c *coverage) report(t *testing.T) {
	t.Helper()
	within := due()
	for name := range c.reached {
		within[name] = cmp.Or(within[name], never)
	}
	for _, name := range slices.Sorted(maps.Keys(within)) {
		if c.reached[name] == 0 && c.seeds >= within[name] {
			t.Errorf("none of %d seeds reached the %s", c.seeds, name)
		} else if c.seeds > 1 {
			t.Logf("%8d  %s%s", c.reached[name], name, whyUncalled(name))
		}
	}
	t.Logf("%d seeds, %.0f simulated seconds, %.1f CPU seconds for a simulated minute",
		c.seeds, c.seconds, 60*c.cpuSeconds/c.seconds)
}
