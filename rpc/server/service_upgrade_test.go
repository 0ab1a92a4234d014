package server

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// overtakenLeader is a leader whose first proposal arrives after a seal and a new order.
type overtakenLeader struct {
	followerOnly
	*replicaPair
}

func (overtakenLeader) IsLeader() bool                 { return true }
func (overtakenLeader) Membership() cluster.Membership { return cluster.Membership{} }
func (o overtakenLeader) TimeMs() int64                { return o.timeMs }

func (o overtakenLeader) Propose(_ context.Context, kind command.Type, body []byte) (*fsm.Result, error) {
	if o.machine.Position().Batch == 0 {
		o.seal(1)
		o.submit(bidOf(10, 1))
	}
	o.index++
	return o.machine.Apply(&raft.Log{Index: o.index, Data: command.EncodeFrame(nil, kind, body)}).(*fsm.Result), nil
}

// An activation without a batch takes the first one that has not begun when it arrives. One that names a batch takes no other.
func TestActivationOvertakenByASeal(t *testing.T) {
	for _, named := range []uint64{0, 2} {
		synctest.Test(t, func(t *testing.T) {
			leader := overtakenLeader{replicaPair: newReplicaPair(t.Context(), t)}
			s, err := New(Config{NodeID: "n1", Cluster: leader, Machine: leader.machine})
			if err != nil {
				t.Fatal(err)
			}
			resp, err := (&upgradeService{Server: s}).Activate(t.Context(), &pb.ActivateRequest{AtBatch: named})
			if named == 0 && resp.GetActivation().GetAtBatch() != 3 || named != 0 && reasonOf(err) != wire.ReasonRefused {
				t.Errorf("asked for batch %d: %v, %v", named, resp, err)
			}
		})
	}
}
