package stall

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// replica plays a script with one letter for each second. It follows during a dash, and is elected after it. Otherwise
// it leads, and an entry waits (e), is committed while a new one waits (c), its confirmations get no reply (u), it has
// not asked since its election (w), or all is well (a dot). It appends four entries at once (b), commits one of those that
// wait (t), or has one new entry in their place (x). Nobody looks during a blank.
type replica struct {
	now                byte
	term, commit, last uint64
}

func (r *replica) play(letter byte) {
	switch r.now = letter; letter {
	case '-':
		r.term++
	case 'c':
		r.commit, r.last = r.last, r.last+1
	case 'e':
		r.last = max(r.last, r.commit+1)
	case 'b':
		r.last += 4
	case 't':
		r.commit++
	case 'x':
		r.last = r.commit + 1
	case '.':
		r.commit = r.last
	}
}

func (r *replica) Leads() bool         { return r.now != '-' }
func (r *replica) CurrentTerm() uint64 { return r.term }
func (r *replica) CommitIndex() uint64 { return r.commit }
func (r *replica) LastIndex() uint64   { return r.last }

func (r *replica) unanswered() uint64 { return map[byte]uint64{'u': r.term, 'w': r.term - 1}[r.now] }

func TestWhenALeaderHasStalled(t *testing.T) {
	long := strings.Repeat("-", turns*6)
	for name, script := range map[string]string{ // a capital letter says that it has stalled in that second
		"an entry waits":                    "..eeeEE.eee",
		"each entry has a wait of its own":  "eeeceeceeE",
		"its entries trickle":               "bteEteE",
		"it works off a backlog":            "beeEttt.",
		"the oldest entries are committed":  "eebteE",
		"its entries were replaced":         "be-xeeE",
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
			for _, letter := range []byte(strings.ToLower(script)) {
				if r.play(letter); r.now == ' ' || d.Why() == "" {
					got += string(r.now)
				} else {
					got += strings.ToUpper(string(r.now))
				}
				if strings.ContainsRune("-.ct", rune(r.now)) && d.Uncommitted() != 0 {
					t.Errorf("%s: after %s, nothing was committed for %v", name, got, d.Uncommitted())
				}
				time.Sleep(time.Second)
			}
			if got != script {
				t.Errorf("%s: %s, want %s", name, got, script)
			}
		})
	}
}
