package server

import (
	"strings"
	"testing"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// An answer that is no error can still say that nothing was done.
func TestARefusalIsNotRecordedAsDone(t *testing.T) {
	reconciled := func(verb pb.ReconcileVerb) any {
		return &pb.ReconcileResponse{Result: &pb.ReconcileResult{Verb: verb, Reason: "why"}}
	}
	for _, c := range []struct {
		answer any
		want   string
	}{
		{&pb.ResumeResponse{Resumed: true, Payout: &pb.Payout{}}, "done"},
		{&pb.ResumeResponse{Payout: &pb.Payout{}}, "failed: it lacks the consent"},
		{reconciled(pb.ReconcileVerb_RECONCILE_VERB_NOTHING), "done"},
		{reconciled(pb.ReconcileVerb_RECONCILE_VERB_STOP), "failed: why"},
		{reconciled(pb.ReconcileVerb_RECONCILE_VERB_WAIT), "failed: why"},
	} {
		if got := outcomeOf(c.answer, nil); !strings.HasPrefix(got, c.want) {
			t.Errorf("%v: %q, want %q", c.answer, got, c.want)
		}
	}
}
