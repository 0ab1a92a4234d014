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

// lies shows, from a block on, another branch of its own making: blocks above have other hashes, each of which still names
// the one before. 0: it tells the truth.
func lies(from *atomic.Int64) func(quirk.Request, []byte) []byte {
	return func(q quirk.Request, result []byte) []byte {
		last := from.Load()
		var block map[string]any
		if last == 0 || q.Param(0) == "finalized" || json.Unmarshal(result, &block) != nil || block == nil {
			return result // what is final is said truly: a lie about that is never taken back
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

// Replicas with L1 endpoints of their own contradict a leader whose L1 lies; it is named in a
// verdict that every replica has, their own metrics say so, anchoring is not halted by it, and it ends when the lie does.
func TestTheLeaderWhoseL1LiesIsNamed(t *testing.T) {
	liars := map[string]*atomic.Int64{}
	r := &rig{t: t, finalized: 30} // deeper than the lies of three leaders
	r.clientOf = func(id string) *layer1.Client {
		if liars[id] == nil {
			liars[id] = &atomic.Int64{}
		}
		e := quirk.Before(t, r.chain.URL())
		e.With(quirk.Edited("eth_getBlockByNumber", lies(liars[id])))
		e.With(quirk.Edited("eth_getBlockByHash", lies(liars[id])))
		c, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{e.URL}, ChainID: r.chain.ChainID(), Timeout: 2 * time.Second})
		r.check(err)
		t.Cleanup(c.Close)
		return c
	}
	newRigFrom(r, nil)
	r.submit(300)
	r.drain()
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
		l := r.leader() // whoever leads lies, should a slow machine have it change
		if !lied[l.id] {
			lied[l.id] = true
			r.chain.Stall(true)
			liars[l.id].Store(int64(r.chain.Head().Number))
			audited = 0
		}
		// A block comes when all have audited the one before, so that nothing of the lie becomes final before it is found.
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
		v, _ := r.leader().machine.Cursor().LastVerdict(cursor.Audit)
		return v.Finding == cursor.Consistent
	})
	if halts := r.leader().machine.Cursor().Halts(); len(halts) != 0 {
		t.Errorf("an audit halted something: %+v", halts)
	}
	r.submit(300)
	r.drain()
	r.consistent()
}
