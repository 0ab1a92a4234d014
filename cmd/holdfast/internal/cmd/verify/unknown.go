package verifycmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// unknownError returns an error unless every comparison was made. A cluster without an L1 has no verdict about L1 and
// no solvency, so it passes.
func unknownError(verdicts []*pb.Verdict, s *pb.Solvency) error {
	var unknown []string
	if len(verdicts) == 0 {
		unknown = append(unknown, "the leader has recorded no verdict yet")
	}
	for _, v := range verdicts {
		if v.GetKind() == pb.VerdictKind_VERDICT_KIND_UNKNOWN {
			unknown = append(unknown, v.GetLayers()+": "+v.GetDetail())
		}
	}
	if s.GetKind() == pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN {
		unknown = append(unknown, app.SolvencyName+": "+s.GetDetail())
	}
	if len(unknown) == 0 {
		return nil
	}
	return fmt.Errorf("it is unknown whether the layers agree (%s); see deploy/manual/runbooks/HoldfastLayerUnreadable.md",
		strings.Join(unknown, "; "))
}

// overtaken reports whether L1 moved on during a comparison, as it does on a healthy cluster. The next one may succeed.
func overtaken(verdicts []*pb.Verdict) bool {
	return slices.ContainsFunc(verdicts, func(v *pb.Verdict) bool {
		return v.GetKind() == pb.VerdictKind_VERDICT_KIND_UNKNOWN && v.GetCause() == cursor.CauseMoving.String()
	})
}
