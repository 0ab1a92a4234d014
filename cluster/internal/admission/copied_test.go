package admission

import (
	"strings"
	"testing"
)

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

// Files of different ages can have a log of a later term than the stable store's.
func TestTheTermIsRaisedToTheLog(t *testing.T) {
	if got, _ := newReplica(AwaitIfCopied).store.GetUint64([]byte("CurrentTerm")); got != term {
		t.Errorf("Raft starts in term %d, on a log of term %d", got, term)
	}
}
