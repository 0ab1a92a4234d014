//go:build linux

package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const linearizable, local, anchored = pb.Consistency_CONSISTENCY_LINEARIZABLE, pb.Consistency_CONSISTENCY_LOCAL, pb.Consistency_CONSISTENCY_ANCHORED

// written is register 0 with the values 1 to 3, each written in a tenth of a second from its own second on.
func written() []operation {
	var all []operation
	for i := range uint64(3) {
		at := time.Duration(i+1) * time.Second
		all = append(all, operation{Write: true, Value: i + 1, Called: at, Returned: at + time.Second/10, Index: 10 * (i + 1), Batch: i + 1, Sequence: i + 1})
	}
	return all
}

// At every level, a read must show the value at its position.
func TestCheckReads(t *testing.T) {
	for _, c := range []struct {
		name  string
		read  operation
		wrong bool
	}{
		{"newest", operation{Value: 3, Index: 35}, false},
		{"older, and says so", operation{Value: 1, Index: 19, Level: local}, false},
		{"older than it says", operation{Value: 1, Index: 20, Level: local}, true},
		{"newer than it says", operation{Value: 3, Index: 29, Level: local}, true},
		{"older than was asked for", operation{Value: 1, Index: 19, MinIndex: 20, Level: local}, true},
		{"at a batch", operation{Value: 2, Batch: 2, Level: anchored}, false},
		{"of another batch", operation{Value: 3, Batch: 2, Level: anchored}, true},
		{"lost", operation{Value: 0, Index: 35}, true},
	} {
		if err := checkReads(append(written(), c.read)); (err != nil) != c.wrong {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// A linearizable read that misses an acknowledged write is found, and a picture of it is left.
func TestCheckLinearizable(t *testing.T) {
	picture := filepath.Join(t.TempDir(), "registers.html")
	read := func(value uint64, called, returned time.Duration) []operation {
		return append(written(), operation{Client: 9, Value: value, Called: called, Returned: returned, Level: linearizable})
	}
	during := 2*time.Second + time.Second/20
	for _, value := range []uint64{1, 2} {
		if err := checkLinearizable(read(value, during, during+time.Second/50), picture); err != nil {
			t.Errorf("%d beside the write of 2: %v", value, err)
		}
	}
	if err := checkLinearizable(read(2, 4*time.Second, 5*time.Second), picture); err == nil || !strings.Contains(err.Error(), picture) {
		t.Errorf("2 after 3 was acknowledged: %v", err)
	}
	if pictures, err := filepath.Glob(picture); err != nil || len(pictures) != 1 {
		t.Errorf("no picture: %v", err)
	}
}

// Only a linearizable read must reach the receipts that clients had before it.
func TestCheckNotLost(t *testing.T) {
	acknowledged := &pb.Receipt{Index: 30}
	for read, lost := range map[operation]bool{
		{Level: linearizable, Index: 30}: false, {Level: linearizable, Index: 29}: true, {Level: local, Index: 29}: false,
	} {
		if err := checkNotLost(read, acknowledged); errors.Is(err, errReceipts) != lost {
			t.Errorf("%+v: %v", read, err)
		}
	}
}

// A fault that does not exist is refused with the names of those that do.
func TestChosenFaults(t *testing.T) {
	if got, err := chosenFaults("pause,kill"); err != nil || faultNames(got) != "pause, kill" {
		t.Errorf("%s, %v", faultNames(got), err)
	}
	if _, err := chosenFaults("flood"); err == nil || !strings.Contains(err.Error(), "partition-half") {
		t.Errorf("%v", err)
	}
}
