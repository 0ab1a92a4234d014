package clustercmd

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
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

// After a quick restart, the leader still calls a member healthy for what its earlier process did.
func TestWaitJudgesTheRestartedProcess(t *testing.T) {
	type answers = []*pb.ListMembersResponse // nil for a call that fails
	seen := func(committed, held uint64, contactMs int64) *pb.ListMembersResponse {
		return &pb.ListMembersResponse{Leader: "a", Observer: "a", CommitIndex: committed, Members: []*pb.Member{
			{Id: "a", Healthy: true, LastIndex: committed},
			{Id: "b", Healthy: true, LastIndex: held, LastContactMs: contactMs},
		}}
	}
	for name, left := range map[string]answers{ // only the last answer may end the wait
		"nothing happened":        {seen(20, 20, 0)},
		"it is still down":        {seen(20, 20, 100), seen(20, 20, 350), seen(20, 20, 0)},
		"the leader is gone too":  {seen(20, 20, 100), nil, nil, seen(20, 20, 0)},
		"it has missed entries":   {seen(20, 10, 0), seen(30, 19, 0), seen(40, 20, 0)},
		"at first nobody leads":   {{}, seen(20, 10, 0), seen(30, 20, 0)},
		"the leader is new":       {seen(0, 10, 0), seen(20, 10, 0), seen(30, 20, 0)},
		"the history begins anew": {seen(20, 10, 0), seen(3, 3, 0)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				list := func(context.Context) (*pb.ListMembersResponse, error) {
					if left = left[1:]; len(left) == 0 {
						t.Fatal("the wait goes on")
					}
					if left[0] == nil {
						return nil, io.EOF
					}
					return left[0], nil
				}
				_, err := awaitHealth(t.Context(), list, time.Now().Add(-time.Millisecond), time.Minute, left[0])
				if err != nil || len(left) > 1 {
					t.Errorf("the wait ended %d answers early: %v", len(left)-1, err)
				}
			})
		})
	}
}
