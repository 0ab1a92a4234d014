package exactjson

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A new 64-bit field fails this test until somebody has decided whether it is a counter: add it to counters, or here.
func TestEveryWideFieldIsDecided(t *testing.T) {
	want := strings.Fields(`
		account from_account to_account maker_account taker_account id
		client_order_id maker_client_order_id taker_client_order_id session reference
		amount available locked daily supply units swept left received
		funded held imported missing owed owed_verified payable queued released unclaimed
		price tick lot size filled quote quote_filled remaining maker_remaining dropped maker_fee taker_fee fee
		open high low close volume quote_volume
		orders funds seed`)
	found := map[string]bool{}
	note := func(parent, name string, list bool) {
		if list && !IsCounter(name, "") || !list && !IsCounter(parent, name) {
			found[name] = true
		}
	}
	protocol := new(pb.Receipt).ProtoReflect().Descriptor().ParentFile().Package()
	protoregistry.GlobalFiles.RangeFilesByPackage(protocol, func(file protoreflect.FileDescriptor) bool {
		for i := range file.Messages().Len() {
			if m := file.Messages().Get(i); strings.HasSuffix(string(m.Name()), "Response") {
				visitMessage(m, "", note)
			}
		}
		return true
	})
	visitTags(t, "../../cmd/holdfast", note)
	visitTags(t, "../../sync/recovery", note)
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if !slices.Contains(want, name) {
			t.Errorf("%s is a string, and may be a counter", name)
		}
	}
	for _, name := range want {
		if !found[name] {
			t.Errorf("%s is a number everywhere, or is gone", name)
		}
	}
}

// visitor gets a 64-bit field. list says that the field holds many such numbers.
type visitor func(parent, name string, list bool)

// visitMessage visits the 64-bit fields of a message, at any depth.
func visitMessage(m protoreflect.MessageDescriptor, parent string, visit visitor) {
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if f.Message() != nil {
			visitMessage(f.Message(), string(f.Name()), visit)
		} else if strings.HasSuffix(f.Kind().String(), "64") {
			visit(parent, string(f.Name()), f.IsList())
		}
	}
}

// visitTags visits the 64-bit fields with a JSON name in the Go files below a directory.
func visitTags(t *testing.T, dir string, visit visitor) {
	t.Helper()
	tree, field := os.DirFS(dir), regexp.MustCompile("(]?)u?int64 +`json:\"(\\w+)(?:,omitempty)?\"")
	err := fs.WalkDir(tree, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(tree, path)
		for _, m := range field.FindAllStringSubmatch(string(source), -1) {
			visit("", m[2], m[1] != "")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
