package clustercmd

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// The leader gives up on a silent replica after 25 s. With --wait the command goes on.
func TestWaitOutlastsASilentReplica(t *testing.T) {
	source, err := os.ReadFile("../../../../../cluster/internal/membership/errors.go")
	if err != nil || !strings.Contains(string(source), silentText) {
		t.Fatalf("the leader's error no longer has %q: %v", silentText, err)
	}
	silent := status.Error(codes.FailedPrecondition, "d at d:1"+silentText+"25s")
	refused := status.Error(codes.FailedPrecondition, "d is not a member")
	for name, c := range map[string]struct {
		wait    bool
		answers []error
		want    error
	}{
		"without --wait":  {false, []error{silent}, silent},
		"a late start":    {true, []error{silent, silent, nil}, nil},
		"another refusal": {true, []error{silent, refused}, refused},
		"no start":        {true, []error{silent, context.DeadlineExceeded}, silent},
	} {
		f := memberFlags{awaitStart: c.wait}
		err = f.untilStarted(t.Context(), &output.Printer{Stderr: io.Discard}, func() (answer error) {
			answer, c.answers = c.answers[0], c.answers[1:]
			return answer
		})
		if !errors.Is(err, c.want) || len(c.answers) > 0 {
			t.Errorf("%s: %v, with %d answers left", name, err, len(c.answers))
		}
	}
}
