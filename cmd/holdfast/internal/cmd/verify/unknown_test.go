package verifycmd

import (
	"testing"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestUnknownVerdictsAreErrors(t *testing.T) {
	agrees := &pb.Verdict{Layers: "local_zkvm", Kind: pb.VerdictKind_VERDICT_KIND_CONSISTENT}
	lags := &pb.Verdict{Layers: "local_l1", Kind: pb.VerdictKind_VERDICT_KIND_LAGGING}
	unread := &pb.Verdict{Layers: "local_l1", Kind: pb.VerdictKind_VERDICT_KIND_UNKNOWN}
	solvent := &pb.Solvency{Kind: pb.SolvencyKind_SOLVENCY_KIND_SOLVENT}
	for name, c := range map[string]struct {
		verdicts []*pb.Verdict
		solvency *pb.Solvency
		fails    bool
	}{
		"no L1 by design":  {[]*pb.Verdict{agrees}, nil, false},
		"lag":              {[]*pb.Verdict{agrees, lags}, solvent, false},
		"no verdict":       {nil, solvent, true},
		"unread L1":        {[]*pb.Verdict{agrees, unread}, solvent, true},
		"unknown solvency": {[]*pb.Verdict{agrees}, &pb.Solvency{Kind: pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN}, true},
	} {
		if err := unknownError(c.verdicts, c.solvency); (err != nil) != c.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}
