package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// awaits waits until a replica says that it waits for exactly these voters.
func awaits(t *testing.T, r *replica, silent ...*replica) {
	t.Helper()
	var names []string
	for _, s := range silent {
		names = append(names, s.id)
	}
	eventually(t, r.id+" to wait for the other voters", func() bool {
		return strings.HasSuffix(r.node.memoryProblem(), "waits for "+strings.Join(names, ", "))
	})
	if r.node.mayVote() == nil {
		t.Errorf("%s votes", r.id)
	}
}

// Rule: invariant 6: a minority is away since before a copy is made, so it remembers nothing that the copy lacks. The two
// elect no leader all the same, also after another restart.
func TestACopyWaitsForItsWitnesses(t *testing.T) {
	for size, store := range map[int]string{3: StoreWAL, 5: StoreBoltDB} {
		t.Run(fmt.Sprint(size, " with ", store), func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, size, logStores[store])
			g.submitted(t, 1)
			g.holds(t, 1)
			victim := g.replicas[size/2]
			away, stay := g.replicas[:size/2], g.replicas[size/2+1:]
			for _, r := range slices.Concat(away, []*replica{victim}) {
				g.crash(r)
			}
			older := copyDirectory(t, victim.cfg.DataDir)
			g.open(victim)
			g.submitted(t, 2)
			for _, r := range stay {
				g.knownTo(t, victim, r)
				g.crash(r)
			}
			g.crash(victim)
			putBack(t, victim, older)
			for _, r := range slices.Concat(away, []*replica{victim}) {
				g.open(r)
			}
			awaits(t, victim, stay...)
			g.crash(victim)
			g.open(victim)
			awaits(t, victim, stay...)
			for _, r := range stay {
				g.open(r)
			}
			g.holds(t, 1, 2)
			g.filled(t, victim)
		})
	}
}

// With one of three gone, the operator decides: a directory that was not copied waits if told to, and a copy starts if told
// to. After that start it is no copy.
func TestTheOperatorSaysWhatIsACopy(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, nil)
	g.submitted(t, 1)
	g.holds(t, 1)
	moved, gone := g.replicas[0], g.replicas[2]
	g.crash(gone)
	g.crash(moved)
	moved.cfg.AwaitVoters = AwaitAlways
	g.open(moved)
	awaits(t, moved, gone)
	g.crash(moved)
	putBack(t, moved, copyDirectory(t, moved.cfg.DataDir))
	for i, await := range []string{AwaitNever, AwaitIfCopied} {
		moved.cfg.AwaitVoters = await
		g.open(moved)
		g.submitted(t, uint64(2+i))
		g.crash(moved)
	}
}

func TestMissingVoters(t *testing.T) {
	for want, leads := range map[string]map[string]bool{
		"":    {"b": true, "c": false, "d": false},
		"e":   {"b": false, "c": false, "d": false},
		"d e": {"b": true, "c": false, "nonvoter": false},
	} {
		if got := strings.Join(missingVoters("a", strings.Fields("a b c d e"), leads), " "); got != want {
			t.Errorf("after %v: %q, want %q", leads, got, want)
		}
	}
}
