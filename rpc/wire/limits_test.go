package wire_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// requests calls fn with every message that a request of the protocol can have, once.
func requests(t *testing.T, fn func(protoreflect.MessageDescriptor)) {
	t.Helper()
	seen := map[protoreflect.FullName]bool{}
	var walk func(d protoreflect.MessageDescriptor, above []protoreflect.FullName)
	walk = func(d protoreflect.MessageDescriptor, above []protoreflect.FullName) {
		for _, name := range above {
			if name == d.FullName() {
				t.Fatalf("%s holds itself: its depth has no limit", name)
			}
		}
		if seen[d.FullName()] {
			return
		}
		seen[d.FullName()] = true
		fn(d)
		for i := range d.Fields().Len() {
			if m := d.Fields().Get(i).Message(); m != nil {
				walk(m, append(above, d.FullName()))
			}
		}
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("holdfast.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			for k := range f.Services().Get(i).Methods().Len() {
				walk(f.Services().Get(i).Methods().Get(k).Input(), nil)
			}
		}
		return true
	})
	if len(seen) < 50 {
		t.Fatalf("only %d messages found", len(seen))
	}
}

// Every list and every field of bytes in a request has a limit, and every limit belongs to a field of a request.
func TestEveryListHasALimit(t *testing.T) {
	rows := wire.FieldLimits()
	requests(t, func(d protoreflect.MessageDescriptor) {
		for i := range d.Fields().Len() {
			f := d.Fields().Get(i)
			row, known := rows[f.FullName()]
			delete(rows, f.FullName())
			long := f.Kind() == protoreflect.BytesKind || f.Kind() == protoreflect.StringKind && f.IsList()
			if (f.IsList() || f.IsMap()) && row.Count == 0 || long && row.Bytes == 0 {
				t.Errorf("%s has no limit", f.FullName())
			}
			if known && !long && !f.IsList() && !f.IsMap() {
				t.Errorf("%s needs no limit", f.FullName())
			}
		}
	})
	for name := range rows {
		t.Errorf("%s is in no request", name)
	}
}

// For each row of the table, a field at the limit decodes. One more element or byte is refused, with the field's name.
func TestLimitsHold(t *testing.T) {
	rows := wire.FieldLimits()
	requests(t, func(d protoreflect.MessageDescriptor) {
		for i := range d.Fields().Len() {
			f := d.Fields().Get(i)
			row, known := rows[f.FullName()]
			if f.Kind() == protoreflect.StringKind {
				row, known = wire.FieldLimit{Count: 1, Bytes: wire.MaxText}, true
			}
			if !known {
				continue
			}
			encoded := func(count, bytes int) (b []byte) {
				if f.IsPacked() { // "x" is one varint
					return protowire.AppendString(protowire.AppendTag(b, f.Number(), protowire.BytesType), strings.Repeat("x", count))
				}
				for range count {
					b = protowire.AppendTag(b, f.Number(), protowire.BytesType)
					b = protowire.AppendBytes(b, []byte(strings.Repeat("x", bytes)))
				}
				return b
			}
			message := func() proto.Message {
				m, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
				if err != nil {
					t.Fatal(err)
				}
				return m.New().Interface()
			}
			if err := wire.Unmarshal(encoded(row.Count, min(row.Bytes, 1)), message()); err != nil {
				t.Errorf("%s at its limit: %v", f.FullName(), err)
			}
			over := map[string][]byte{"longer": encoded(1, row.Bytes+1)}
			if f.Message() != nil || f.IsPacked() {
				delete(over, "longer")
			}
			if f.IsList() {
				over["one more"], over["many more"] = encoded(row.Count+1, 0), encoded(1<<20, 0)
			}
			for name, b := range over {
				err := wire.Unmarshal(b, message())
				if fault, ok := errors.AsType[*wire.FieldError](err); !ok || fault.Field != string(f.Name()) {
					t.Errorf("%s, %s: %v", f.FullName(), name, err)
				}
			}
		}
	})
}

// Protocol buffers merge the occurrences of a message. A list that is spread over them still counts as one.
func TestListsAreJoined(t *testing.T) {
	keys, err := proto.Marshal(&pb.Proof{Keys: make([][]byte, wire.MaxProofKeys)})
	if err != nil {
		t.Fatal(err)
	}
	var b []byte
	for range 2 {
		b = protowire.AppendTag(b, 1, protowire.BytesType)
		b = protowire.AppendBytes(b, keys)
	}
	m := &pb.VerifyProofRequest{}
	if err := wire.Unmarshal(b[:len(b)/2], m); err != nil || len(m.GetProof().GetKeys()) != wire.MaxProofKeys {
		t.Errorf("one proof: %v", err)
	}
	if err := wire.Unmarshal(b, &pb.VerifyProofRequest{}); err == nil {
		t.Error("two proofs in the place of one were taken")
	}
	for name, b := range map[string][]byte{"cut": b[:7], "a group": protowire.AppendTag(nil, 9, protowire.StartGroupType)} {
		if err := wire.Unmarshal(b, &pb.VerifyProofRequest{}); err == nil {
			t.Errorf("%s was taken", name)
		}
	}
}

// A message that occurs a million times takes no memory for each occurrence.
func TestOccurrencesTakeNoMemory(t *testing.T) {
	b := bytes.Repeat(protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), nil), 1e6)
	if allocations := testing.AllocsPerRun(1, func() { _ = wire.Unmarshal(b, &pb.VerifyProofRequest{}) }); allocations > 10 {
		t.Errorf("%.0f allocations", allocations)
	}
}
