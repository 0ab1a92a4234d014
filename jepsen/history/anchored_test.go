package history_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestMatchPayloads(t *testing.T) {
	amend := func(size uint64) command.Transition { return command.Transition{Kind: command.Amend, Size: size} }
	chain := []history.Batch{
		{
			Header:  batch.Header{Number: 1, FirstSequence: 1, LastSequence: 2},
			Payload: []command.Transition{amend(1), amend(2)},
		},
		{Header: batch.Header{Number: 2, FirstSequence: 3, LastSequence: 3}, Payload: []command.Transition{amend(3)}},
	}
	told := func(size, number, in uint64) history.Submission {
		return history.Submission{Transition: amend(size), Receipt: &pb.Receipt{AcceptedSequence: number, Batch: in}}
	}
	first, second, third := told(1, 1, 1), told(2, 2, 1), told(3, 3, 2)
	if err := history.MatchPayloads([]history.Submission{first, second, third}, chain); err != nil {
		t.Error(err)
	}
	for finding, accepted := range map[string][]history.Submission{
		"lost":                       {first, second, third, told(4, 4, 3)},
		"receipts account for 2":     {first, second},
		"sequence before it is 1":    {first, third},
		"sequence before it is 2":    {first, second, second, third},
		"its sequence is in batch 2": {first, second, told(3, 3, 1)},
		"recorded":                   {first, told(9, 2, 1), third},
	} {
		if err := history.MatchPayloads(accepted, chain); err == nil || !strings.Contains(err.Error(), finding) {
			t.Errorf("got %v, want %q", err, finding)
		}
	}
}
