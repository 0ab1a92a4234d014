package wire

import (
	"strings"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Abstains reports whether a member runs, but takes no part because its directory may be an older copy, or is one. Its
// problem then has the reason and the remedy.
func Abstains(m *pb.Member) bool {
	problem := m.GetProblem()
	return strings.HasPrefix(problem, "takes no part: ") || strings.HasPrefix(problem, "lost durable state: ")
}
