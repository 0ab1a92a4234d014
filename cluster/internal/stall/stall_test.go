package stall

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// replica plays a script with one letter for each second. It follows during a dash, and is elected after it. Otherwise
// it leads, and an entry waits (e), is committed while the next one waits (c), its confirmations get no reply (u), it has
// not asked since its election (w), or all is well (a dot). Nobody looks during a blank.
type replica struct {
	now          byte
	term, commit uint64
}

func (r *replica) Leads() bool         { return r.now != '-' }
func (r *replica) CurrentTerm() uint64 { return r.term }
func (r *replica) CommitIndex() uint64 { return r.commit }

func (r *replica) unanswered() uint64 { return map[byte]uint64{'u': r.term, 'w': r.term - 1}[r.now] }

func (r *replica) LastIndex() uint64 {
	if r.now == 'e' || r.now == 'c' {
		return r.commit + 1
	}
	return r.commit
}

func TestWhenALeaderHasStalled(t *testing.T) {
	long := strings.Repeat("-", turns*6)
	for name, script := range map[string]string{ // a capital letter says that it has stalled in that second
		"an entry waits":                    "..eeeEE.eee",
		"each commit begins a new wait":     "eeeceeceeE",
		"it is elected again":               "ee-EE",
		"another has led for long":          "ee---eeeE",
		"nobody looks for long":             "ee     E",
		"no reply in the last term":         "uu-wwUU",
		"no reply":                          "..uuuUU.uuu",
		"no reply, and a lost lease":        "uu-UU",
		"no reply, and another has led":     "uu---uuuU",
		"elected again in vain":             "uuuU-uuuuuuU-uuuuuuuuuuuuU",
		"in vain after the others' turns":   "uuuU" + long[1:] + "uuuuuuU",
		"a reply ends the doubling":         "uuuU-uu.uuuU",
		"so does a long time as a follower": "uuuU" + long + "uuuU",
	} {
		synctest.Test(t, func(t *testing.T) {
			r, got := &replica{term: 1}, ""
			d := New(3*time.Second, r, r.unanswered)
			for _, r.now = range []byte(strings.ToLower(script)) {
				switch r.now {
				case '-':
					r.term++
				case 'c':
					r.commit++
				}
				if r.now == ' ' || d.Why() == "" {
					got += string(r.now)
				} else {
					got += strings.ToUpper(string(r.now))
				}
				if r.now != ' ' && r.LastIndex() == r.commit && d.Uncommitted() != 0 {
					t.Errorf("%s: after %s, an entry has waited for %v", name, got, d.Uncommitted())
				}
				time.Sleep(time.Second)
			}
			if got != script {
				t.Errorf("%s: %s, want %s", name, got, script)
			}
		})
	}
}
