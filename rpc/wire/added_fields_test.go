package wire_test

// Protocol buffers ignore unknown fields, and during a rolling upgrade the leader is the last replica to learn new
// ones. A request must never mean less to the leader than to its sender (invariant 20).
//
// # Adding a field or an enum value to a request
//
//   - If its loss would change a write, add a method instead, which an older replica refuses. List the messages of a
//     new method in testdata/request-fields.txt.
//   - Otherwise give it a row in addedFields, which says why a replica of the previous release does no harm.
//
// Once the clients refuse that release, move its rows into the file.

import (
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// addedFields are the fields and enum values that 0.5.0 lacks, with what it does without them.
var addedFields = map[string]string{
	"Amend.add_size": "it lets every amend add size",

	"OpenSessionRequest.continue_after_rollback":   "it lets a session continue unless stop_on_rollback is set",
	"ResumeSessionRequest.continue_after_rollback": "it lets a session continue unless stop_on_rollback is set",

	"ListWithdrawalsRequest.account?": "it lists those of all accounts, and names no account, which callers can see",

	"ResumeRequest.consent":    "it asks for no consent, so no caller has one to send; the changelog says so",
	"ReconcileRequest.consent": "it asks for no consent, so no caller has one to send; the changelog says so",

	"UpdateMarket.maker_fee?": "it reads an absent fee as 0, and forwards a 0 as absent; the changelog warns of both",
	"UpdateMarket.taker_fee?": "it reads an absent fee as 0, and forwards a 0 as absent; the changelog warns of both",
}

// fieldsOfRequests returns the fields and enum values that a request can have, at any depth.
func fieldsOfRequests(t *testing.T) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	requests(t, func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			name := string(m.Name() + "." + f.Name())
			if f.HasOptionalKeyword() {
				name += "?"
			}
			all[name] = true
			if e := f.Enum(); e != nil {
				for k := range e.Values().Len() {
					all[string(e.Name()+"."+e.Values().Get(k).Name())] = true
				}
			}
		}
	})
	return all
}

func TestEveryAddedFieldHasItsRow(t *testing.T) {
	text, err := os.ReadFile("testdata/request-fields.txt")
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		parent, names, _ := strings.Cut(line, ":")
		for name := range strings.FieldsSeq(names) {
			known[parent+"."+name] = true
		}
	}
	all := fieldsOfRequests(t)
	for name := range all {
		if (addedFields[name] != "") == known[name] {
			t.Errorf("%s must be either in addedFields or in testdata/request-fields.txt; see this file's recipe", name)
		}
	}
	for name := range addedFields {
		if !all[name] {
			t.Errorf("%s is in no request", name)
		}
	}
}
