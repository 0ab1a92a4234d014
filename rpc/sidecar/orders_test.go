package sidecar

import (
	"bufio"
	"net"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestALongListOfFatesComesInPages(t *testing.T) {
	ours, theirs := net.Pipe()
	e := &Engine{link: newLink(ours, time.Minute)}
	defer e.Close()
	fates := &pb.GetRollbackResponse{Stage: pb.RollbackStage_ROLLBACK_STAGE_FINAL}
	for i := range uint64(returnedAtOnce + 1) {
		fates.Returned = append(fates.Returned, &pb.ReturnedRun{FirstSequence: 10 + 2*i, Count: 1, NewSequence: 10 + i})
	}
	go e.tellFates(client.Fates{GetRollbackResponse: fates})
	in := bufio.NewReader(theirs)
	for _, want := range []struct{ runs, next uint64 }{{returnedAtOnce, 10 + 2*returnedAtOnce}, {1, 0}} {
		m := &pb.ToEngine{}
		body, err := e.readFrame(in, nil)
		if err != nil || proto.Unmarshal(body, m) != nil {
			t.Fatalf("%d bytes: %v", len(body), err)
		}
		page := m.GetRolledBack()
		if runs := uint64(len(page.GetReturned())); runs != want.runs || page.GetNextSequence() != want.next ||
			page.GetStage() != fates.GetStage() {
			t.Errorf("%d runs, then sequence %d, in stage %v; want %+v", runs, page.GetNextSequence(), page.GetStage(), want)
		}
	}
}
