package output

import (
	"bytes"
	"strings"
	"testing"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A long operation prints few lines: one when a stage begins, and one when it ends.
func TestToldOnceAStage(t *testing.T) {
	var out bytes.Buffer
	stages := StagePrinter{Out: &Printer{Stderr: &out}}
	for i := range uint64(200) {
		stages.Print(&pb.Progress{Stage: "committed", Done: i, Total: 200, Text: "waits"})
	}
	stages.Print(&pb.Progress{Stage: "committed", Done: 200, Total: 200, Text: "is there"})
	stages.Print(&pb.Progress{Stage: "finalized", Text: "waits"})
	if got := strings.Count(out.String(), "\n"); got != 3 || !strings.Contains(out.String(), "committed, 200 of 200: is there") {
		t.Errorf("%d lines:\n%s", got, &out)
	}
}
