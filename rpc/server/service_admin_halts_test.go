package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

func TestResumeEndsOnlyTheNamedCause(t *testing.T) {
	const both = cursor.ScopeIntake | cursor.ScopeAnchoring
	operator := cursor.OperatorHalt(both, "tea; also recovered without L1", 0)
	withoutL1 := cursor.Halting{Scope: both, Kind: cursor.HaltRecoveredWithoutL1, Reason: "recovered without L1"}
	recovered := []cursor.Halting{cursor.HeldBack(3), cursor.Closed()}
	recovered[1].Reason = "a recovery could not learn the decisions" // as it was stored below cursor.TypedHalts
	for _, c := range []struct {
		halts   []cursor.Halting
		cause   string
		version uint32
		want    string
	}{
		{recovered, "held_back,recovered", 4, "held_back true;recovered false;"},
		{recovered, "recovered", 4, "recovered false;"},
		{recovered, "operator", 4, ""},
		{recovered, "operator", 3, ""},
		{recovered, "misspelt", 4, "refused"},
		{recovered, "held_back,", 4, "refused"},
		{recovered, "recovered", 3, "refused"},
		{recovered, "held_back", 3, "refused"},
		{recovered, "held_back,recovered", 3, "held_back true;"},
		{[]cursor.Halting{operator}, "operator", 3, "operator false;"},
		{[]cursor.Halting{operator, cursor.HeldBack(3)}, "operator", 3, "refused"},
		{[]cursor.Halting{operator, withoutL1}, "operator", 4, "operator false;"},
		{[]cursor.Halting{withoutL1}, "recovered_without_l1", 4, "refused"},
		{[]cursor.Halting{withoutL1, cursor.HeldBack(3)}, "held_back,recovered_without_l1", 3, "refused"},
	} {
		cur := cursor.New()
		if at := (cursor.Context{MinVersion: c.version}); c.version < cursor.TypedHalts {
			cur.Halt(cursor.ScopeIntake|cursor.ScopeAnchoring, sharedReason(c.halts), "", at)
		} else {
			for _, h := range c.halts {
				cur.BeginHalted(h, at)
			}
		}
		var ending []cursor.HaltRecord
		causes, err := parseCauses(c.cause)
		if err == nil {
			ending, err = remedy.HaltsToEnd(cur, cursor.ScopeAnchoring, causes)
		}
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

// sharedReason returns the reason of the one record in which a recovery below cursor.TypedHalts stored some halts.
func sharedReason(halts []cursor.Halting) string {
	var reasons []string
	for _, h := range halts {
		if h.Kind == cursor.HaltHeldBack {
			reasons = slices.Insert(reasons, 0, h.Reason)
		} else {
			reasons = append(reasons, h.Reason)
		}
	}
	return strings.Join(reasons, "; also ")
}
