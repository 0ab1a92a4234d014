package alert_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/rpc/internal/alert"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A server without Raft gives only the facts that it has.
func Example() {
	layers := &pb.LayersResponse{Lags: []*pb.Lag{{Head: pb.Head_HEAD_EXECUTED, Batches: 40, AgeMs: 45_000}}}
	for _, a := range alert.Evaluate(&alert.Facts{Layers: layers}) {
		fmt.Printf("%s: %s\n", a.GetName(), a.GetText())
	}
	// Output:
	// HoldfastHeadLagging: executed is 40 batches behind, the oldest for 45s
}
