package wire

import (
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Checksums returns the message of a state's checksums.
func Checksums(c state.Checksums) *pb.Checksums {
	return &pb.Checksums{Orders: c.Orders, Funds: &c.Funds}
}
