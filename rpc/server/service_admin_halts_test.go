package server

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestResumeEndsOnlyTheNamedCause(t *testing.T) {
	for _, c := range []struct {
		cause   string
		version uint32
		want    string
	}{
		{"", 4, "held_back true;unknown_decisions false;"},
		{"unknown_decisions", 4, "unknown_decisions false;"},
		{"operator", 4, ""},
		{"misspelt", 4, "refused"},
		{"unknown_decisions", 3, "refused"},
		{"held_back", 3, "refused"},
		{"", 3, "held_back true;"},
	} {
		cur := cursor.New()
		for _, h := range []cursor.Halting{cursor.HeldBack(3), cursor.UnknownDecisions()} {
			cur.BeginHalted(h, cursor.Context{MinVersion: c.version})
		}
		ending, err := haltsToEnd(cur, cursor.ScopeAnchoring, c.cause, c.version)
		var got []byte
		if err != nil {
			got = []byte("refused")
		}
		for _, h := range ending {
			m := haltProto(cur, h)
			got = fmt.Appendf(got, "%s %t;", m.GetCause(), m.GetDisputed())
		}
		if string(got) != c.want {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}
