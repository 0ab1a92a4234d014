package stream_test

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A reader without a mark gets the sealed state, and then the transitions of the open batch.
func Example() {
	machine := fsm.New(fsm.Config{})
	apply := func(kind command.Type, body []byte) *fsm.Result {
		frame := command.EncodeFrame(nil, kind, body)
		return machine.Apply(&raft.Log{Index: machine.AppliedIndex() + 1, Data: frame}).(*fsm.Result)
	}
	apply(command.TypeGenesis, testGenesis().Append(nil))
	session := apply(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{1}}.Append(nil)).Session
	register := func(asset uint32) {
		s := command.Submission{Session: session, Sequence: uint64(asset)}
		s.Transition = command.Transition{Kind: command.RegisterAsset, Asset: asset}
		apply(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{Submissions: []command.Submission{s}}))
	}
	register(1)
	apply(command.TypeSeal, command.Seal{Number: 1, ProgramVersion: 1}.Append(nil))
	register(2)

	source := &stream.Source{Machine: machine, Pace: unpaced{}, LeaseProto: func(*fsm.Lease) *pb.Lease { return nil }}
	fmt.Println(source.Follow(context.Background(), &pb.FollowRequest{}, func(raw *wire.Raw) error {
		item := &pb.FollowResponse{}
		err := proto.Unmarshal(*raw, item)
		switch {
		case item.GetRecords() != nil:
			fmt.Println("assets in the snapshot:", len(item.GetRecords().GetAssets()))
		case item.GetTransitions() != nil:
			fmt.Println("transitions up to sequence", item.GetMark().GetSequence())
		case item.GetCaughtUp() != nil:
			return errEnd
		}
		return err
	}))
	// Output:
	// assets in the snapshot: 1
	// transitions up to sequence 2
	// the end
}
