package manager_test

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// forgedBranch forges a branch: blocks above from get other hashes, and each still names its parent. While from is 0, it changes
// nothing.
func forgedBranch(from *atomic.Int64) func(quirk.Request, []byte) []byte {
	return func(q quirk.Request, result []byte) []byte {
		last := from.Load()
		var block map[string]any
		if last == 0 || q.Param(0) == "finalized" || json.Unmarshal(result, &block) != nil || block == nil {
			return result // finality is reported truly, because the cursor never takes it back
		}
		number, err := strconv.ParseInt(strings.TrimPrefix(block["number"].(string), "0x"), 16, 64)
		if err != nil || number <= last {
			return result
		}
		block["hash"] = other(block["hash"].(string))
		if number > last+1 {
			block["parentHash"] = other(block["parentHash"].(string))
		}
		out, err := json.Marshal(block)
		if err != nil {
			return result
		}
		return out
	}
}

// other is a hash with its first digit changed.
func other(hash string) string {
	digit := "1"
	if hash[2] == '1' {
		digit = "2"
	}
	return "0x" + digit + hash[3:]
}

// Replicas with L1 endpoints of their own contradict a leader whose endpoint lies. A verdict on every replica names the leader,
// and the followers' metrics show it. Nothing halts, and the verdict ends with the lie.
func TestTheLeaderWhoseL1LiesIsNamed(t *testing.T) {
	liars := map[string]*atomic.Int64{}
	r := &rig{t: t, finalized: 30} // deeper than the lies of three leaders
	r.clientOf = func(id string) *layer1.Client {
		if liars[id] == nil {
			liars[id] = &atomic.Int64{}
		}
		e := quirk.Before(t, r.chain.URL())
		e.With(quirk.Edited("eth_getBlockByNumber", forgedBranch(liars[id])))
		e.With(quirk.Edited("eth_getBlockByHash", forgedBranch(liars[id])))
		return r.dialL1(2*time.Second, e.URL)
	}
	startRig(r)
	r.submit(300)
	r.awaitFinal()
	lied := map[string]bool{}
	named := func(x *replica) bool {
		v, ok := x.machine.Cursor().LastVerdict(cursor.Audit)
		if !ok || v.Finding != cursor.Divergent || v.Cause != cursor.CauseContradiction {
			return false
		}
		for id := range lied {
			if strings.HasPrefix(v.Detail, "the L1 of leader "+id+" is wrong") {
				return true
			}
		}
		return false
	}
	var audited uint64
	r.eventually("the leader is named, on every replica", func() bool {
		l := r.leader() // every leader lies, in case a slow machine causes an election
		if !lied[l.id] {
			lied[l.id] = true
			r.chain.Stall(true)
			liars[l.id].Store(int64(r.chain.Head().Number))
			audited = 0
		}
		// Mine a block only when all followers have audited the one before, so that they find the lie before it is final.
		least := uint64(math.MaxUint64)
		for _, x := range r.replicas {
			if a := x.manager.Checker.Audits(); x != l {
				least = min(least, a.Agreed+a.Disagreed+a.Unread)
			}
		}
		if least > audited && l.machine.Cursor().Follow().Latest.Number >= r.chain.Head().Number {
			audited = least
			_, err := r.chain.Mine(1)
			r.check(err)
		}
		return named(r.replicas[0]) && named(r.replicas[1]) && named(r.replicas[2])
	})
	disagree := 0
	for _, x := range r.replicas {
		if a := x.manager.Checker.Audits(); a.Standing != nil && a.Disagreed > 0 {
			disagree++
		}
	}
	if disagree == 0 {
		t.Error("no replica says so itself")
	}
	for _, l := range liars {
		l.Store(0)
	}
	r.chain.Stall(false)
	r.eventually("the audits agree again", func() bool {
		v, _ := r.cursor().LastVerdict(cursor.Audit)
		return v.Finding == cursor.Consistent
	})
	if halts := r.cursor().Halts(); len(halts) != 0 {
		t.Errorf("an audit halted something: %+v", halts)
	}
	r.submit(300)
	r.awaitFinalAndConsistent()
}
