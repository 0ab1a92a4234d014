package compat

import (
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// collect adds the fields and enum values that a message can have, at any depth.
func collect(d protoreflect.MessageDescriptor, into map[protoreflect.FullName]protoreflect.Descriptor) {
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		into[f.FullName()] = f
		if f.Message() != nil {
			collect(f.Message(), into)
		}
		if e := f.Enum(); e != nil {
			for k := range e.Values().Len() {
				into[e.Values().Get(k).FullName()] = e.Values().Get(k)
			}
		}
	}
}

func TestEveryAddedFieldHasItsRow(t *testing.T) {
	text, err := os.ReadFile("testdata/original.txt")
	if err != nil {
		t.Fatal(err)
	}
	original := map[[2]string]bool{}
	for line := range strings.Lines(string(text)) {
		parent, names, _ := strings.Cut(line, ":")
		for name := range strings.FieldsSeq(names) {
			original[[2]string{parent, name}] = true
		}
	}
	all := map[protoreflect.FullName]protoreflect.Descriptor{}
	for _, m := range methods() {
		collect(m.Input(), all)
	}
	for name, d := range all {
		if _, added := additions[name]; added == original[[2]string{string(d.Parent().Name()), string(d.Name())}] {
			t.Errorf("%s must be either in additions or in testdata/original.txt; see the package comment", name)
		}
	}
	for name, row := range additions {
		switch _, isField := all[name].(protoreflect.FieldDescriptor); {
		case all[name] == nil:
			t.Errorf("%s is in no request", name)
		case row.version < 2 || row.version > fsm.Version+1,
			row.version > fsm.Version && row.harm != "": // its guard would refuse every leader
			t.Errorf("%s has version %d", name, row.version)
		case row.harm != "" && !isField:
			t.Errorf("%s cannot be guarded: a replica must refuse the enum values that it does not know", name)
		}
	}
}

// A follower scans the requests of a stream before anybody has decoded them.
func TestScanSurvivesMalformedBytes(t *testing.T) {
	keepFees := []byte{2<<3 | 2, 6, 2<<3 | 2, 4, 9<<3 | 2, 2, 5 << 3, 1}
	rapid.Check(t, func(t *rapid.T) {
		rest := rapid.SliceOf(rapid.SampledFrom(append(keepFees, 0xff, 1<<3|3))).Draw(t, "rest")
		if requestPaths()[pb.SequencerService_Submit_FullMethodName].newest(append(keepFees, rest...), "") == "" {
			t.Fatal("the field before them is missed")
		}
	})
}

func BenchmarkScanOfAGroup(b *testing.B) {
	var group []byte
	for i := range uint64(256) {
		order := command.Transition{Kind: command.Place, Market: 1, Account: 1, Price: 100, Size: 1}
		var err error
		group, err = wire.AppendSubmission(group, &command.Submission{Sequence: i + 1, Transition: order})
		if err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		requestPaths()[pb.SequencerService_Submit_FullMethodName].newest(group, "")
	}
}
