package client_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const formsFile = "testdata/forms.txt"

var update = flag.Bool("update", false, "write "+formsFile)

// validForms has a transition of each kind that a lease's holder takes from its traders. @ stands for an address.
const validForms = `
{"place":{"market":1,"account":1,"side":1,"type":1,"timeInForce":1,"price":1,"size":1}}
{"place":{"market":1,"account":1,"side":1,"type":2,"timeInForce":2,"size":1}}
{"cancel":{"account":1,"orderId":1}}
{"cancelAll":{"account":1}}
{"amend":{"account":1,"clientOrderId":1,"size":1}}
{"amend":{"account":1,"clientOrderId":1,"price":1,"keepSize":true}}
{"amend":{"account":1,"clientOrderId":1,"price":1}}
{"withdraw":{"account":1,"asset":1,"amount":1,"address":"@"}}
{"withdraw":{"fromFees":true,"asset":1,"amount":1,"address":"@"}}
{"transfer":{"fromAccount":1,"toAccount":2,"asset":1,"amount":1}}
{"transfer":{"fromFees":true,"toAccount":2,"asset":1,"amount":1}}
{"transfer":{"fromFees":true,"toFees":true,"asset":1,"amount":1}}
{"registerAsset":{"asset":1,"token":"@"}}
{"createMarket":{"market":1,"base":1,"quote":2,"tick":1,"lot":1,"status":1}}
{"updateMarket":{"market":1,"status":1}}
{"updateMarket":{"market":1,"status":1,"makerFee":0,"takerFee":0}}
{"updateMarket":{"market":1,"status":1,"keepFees":true}}
{"importAccount":{"account":1,"address":"@"}}
{"openAccount":{"account":1,"address":"@"}}
{"importBalance":{"account":1,"asset":1,"amount":1}}
{"importOrder":{"market":1,"account":1,"side":1,"price":1,"size":1}}
{"endImport":{}}
{"deposit":{"account":1,"asset":1,"amount":1,"address":"@"}}
{"returnDeposit":{"token":"@","address":"@"}}
{"inboxExit":{"address":"@"}}`

// edges returns the values of a field on both sides of each bound that a replica checks.
func edges(f protoreflect.FieldDescriptor) []any {
	switch name := string(f.Name()); {
	case f.Kind() == protoreflect.EnumKind:
		last := protoreflect.EnumNumber(f.Enum().Values().Len() - 1)
		return []any{protoreflect.EnumNumber(0), last, last + 1}
	case f.Kind() == protoreflect.BoolKind:
		return []any{false, true}
	case f.Kind() == protoreflect.BytesKind:
		return []any{make([]byte, 19), make([]byte, 21)}
	case f.Kind() == protoreflect.Uint64Kind:
		return []any{uint64(0), uint64(1)}
	case name == "decimals":
		return []any{uint32(wire.MaxDecimals), uint32(wire.MaxDecimals + 1)}
	case strings.HasSuffix(name, "_fee"):
		return []any{uint32(wire.MaxFee), uint32(wire.MaxFee + 1)}
	default:
		return []any{uint32(0), uint32(1)}
	}
}

// The clients for TypeScript and Python check a transition before a core sees it, with code of their own. Their tests
// read this file, which has the replica's verdict on each kind with each field at its bounds.
func TestFormsOfTransitions(t *testing.T) {
	var lines []string
	add := func(m *pb.Transition) {
		verdict, text := "valid", new(bytes.Buffer)
		if tr, err := wire.Transition(m); err != nil || tr.Kind.FromInbox() {
			verdict = "invalid"
		}
		if err := json.Compact(text, []byte(protojson.MarshalOptions{UseEnumNumbers: true}.Format(m))); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintln(verdict, text))
	}
	add(&pb.Transition{})
	for text := range strings.FieldsSeq(strings.ReplaceAll(validForms, "@", strings.Repeat("A", 27)+"=")) {
		base := &pb.Transition{}
		if err := protojson.Unmarshal([]byte(text), base); err != nil {
			t.Fatal(err)
		}
		add(base)
		kind := base.ProtoReflect().WhichOneof(base.ProtoReflect().Descriptor().Oneofs().Get(0))
		for i := range kind.Message().Fields().Len() {
			field := kind.Message().Fields().Get(i)
			for _, value := range edges(field) {
				changed := proto.CloneOf(base)
				changed.ProtoReflect().Mutable(kind).Message().Set(field, protoreflect.ValueOf(value))
				add(changed)
			}
		}
	}
	slices.Sort(lines)
	want := strings.Join(slices.Compact(lines), "")
	if *update {
		if err := os.WriteFile(formsFile, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(formsFile); err != nil || string(got) != want {
		t.Errorf("%s is stale (%v): run this test with -update, and make the other clients agree", formsFile, err)
	}
}
