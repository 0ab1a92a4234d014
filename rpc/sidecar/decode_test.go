package sidecar

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An unknown field at the end sends a message to the generated code.
func TestBothDecodersAgree(t *testing.T) {
	move, _ := wire.TransitionProto(&command.Transition{
		Kind: command.Amend, Account: 1, Order: 2, STP: command.KeepSize,
	})
	bid, _ := wire.TransitionProto(&command.Transition{Kind: command.Place, Market: 1, Account: 1, Price: 3, Size: 4})
	claims := []*pb.Claim{
		{Checksums: &pb.Checksums{}}, {Accepted: true, Checksums: &pb.Checksums{Funds: new(uint64(7))}},
	}
	for _, m := range []*pb.FromEngine{
		{Kind: &pb.FromEngine_Orders{Orders: &pb.EngineGroup{Id: 300, Transitions: []*pb.Transition{move, bid}}}},
		{Kind: &pb.FromEngine_Answer{Answer: &pb.EngineAnswer{Claims: claims}}},
	} {
		usual, _ := proto.Marshal(m)
		if _, _, ok := scan(usual); !ok {
			t.Errorf("%v is not decoded by hand", m)
		}
		rapid.Check(t, func(t *rapid.T) {
			b := slices.Clone(usual)
			b[rapid.IntRange(0, len(b)-1).Draw(t, "at")] ^= rapid.Byte().Draw(t, "bits")
			a, g, ok := scan(b)
			wantA, wantG := decode(append(b, 15<<3, 0))
			switch {
			case !ok:
			case a != nil && (wantA == nil || !slices.Equal(a.claims, wantA.claims)):
				t.Errorf("%x has %v, or %v", b, a, wantA)
			case g != nil && (wantG == nil || g.id != wantG.id || !slices.Equal(g.transitions, wantG.transitions)):
				t.Errorf("%x has %v, or %v", b, g, wantG)
			}
		})
	}
}
