package conformance

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const checkout = "../../../.."

func mustRead(t *testing.T) *File {
	t.Helper()
	f, err := Read(nil)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestFileHasEveryKindAndCode executes the file as it is read. Some codes reach no client, because the request is
// INVALID before. Such a code counts if the state-transition function has it for an invalid step.
func TestFileHasEveryKindAndCode(t *testing.T) {
	f, store := mustRead(t), state.NewNative(1)
	kinds, codes := map[command.Kind]bool{}, map[string]bool{}
	for _, rule := range f.Rules {
		for _, s := range rule.Refused {
			codes[s.Code] = true
		}
		for _, s := range rule.Steps {
			if s.Code == invalid {
				codes[codeBehind(t, store, s).String()] = true
				continue
			}
			var r state.Receipt
			for range s.Times {
				r = execute(store, s.From, s.Transition)
			}
			now := &pb.GetLeaseResponse{
				Mark: &pb.StreamMark{Sequence: store.Counters().Sequence}, Checksums: wire.Checksums(store.Checksums()),
			}
			if r.Code.String() != s.Code || s.differsFrom(now) != "" {
				t.Fatalf("line %d is %s: %s", s.Line, r.Code, s.differsFrom(now))
			}
			codes[s.Code], kinds[s.Transition.Kind] = true, kinds[s.Transition.Kind] || s.Code == accepted
		}
	}
	for kind := command.Place; kind <= command.NewestKind; kind++ {
		if !kinds[kind] {
			t.Errorf("no step has an accepted %s", kind)
		}
	}
	for code := state.Accepted; !strings.HasPrefix(code.String(), "code_"); code++ {
		if !codes[code.String()] && f.NotCovered[code.String()] == "" {
			t.Errorf("no step has the code %s, and the file does not say why", code)
		}
	}
}

// codeBehind returns the code that an invalid step would get without the checks of its form, and changes nothing.
func codeBehind(t *testing.T, store *state.Native, s Step) state.Code {
	t.Helper()
	m := &pb.Transition{}
	if err := protojson.Unmarshal(s.JSON, m); err != nil {
		t.Fatal(err)
	}
	unchecked, err := wire.AcceptedTransition(m)
	if err != nil {
		t.Fatal(err)
	}
	store.Changes(nil, nil)
	defer store.Discard()
	return execute(store, FromL1, unchecked).Code
}

// unreachable has the branches of the rules that no submission can take, with the reason. A key is a part of
// the text "FUNCTION: SOURCE".
var unreachable = map[string]string{
	"e.corrupt(":                     "the store is damaged",
	"return StoreFailed":             "the store is damaged",
	"Malformed":                      "an unknown enum or kind is INVALID",
	"case command.STPOff:":           "the caller has excluded it",
	"inbox.Next == math.MaxUint64":   "the L1 queue has 2^64 entries",
	"placeable: return MarketHalted": "a market has an unknown status",
	"quote: if !ok":                  "a resting order's amount overflows, which its entry has excluded",
	"affordable: if !ok || q == 0":   "the same, or a lot costs nothing",
	"saturatingAdd:":                 "only reads use it",
	"Funds:":                         "only clients use it",
}

var function = regexp.MustCompile(`(?m)^func (?:\(.*?\) )?(\w+)`)

// TestFileTakesEveryBranch runs the test above again with Go's coverage of the state-transition function.
func TestFileTakesEveryBranch(t *testing.T) {
	const pkg = "github.com/holdfast-rollup/holdfast/fsm/state"
	profile := filepath.Join(t.TempDir(), "cover.out")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run", "^TestFileHasEveryKindAndCode$",
		"-coverpkg", pkg, "-coverprofile", profile, ".").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	sources := map[string][]string{}
	for _, name := range []string{"order.go", "match.go", "amount.go", "admin.go", "inbox.go"} {
		sources[name] = strings.Split(readFile(t, filepath.Join(checkout, "fsm/state", name)), "\n")
	}
	taken, excused, used := 0, 0, map[string]bool{}
	for line := range strings.Lines(readFile(t, profile)) {
		name, place, _ := strings.Cut(strings.TrimPrefix(line, pkg+"/"), ":")
		var first, last, count, other int
		if _, err = fmt.Sscanf(place, "%d.%d,%d.%d %d %d", &first, &other, &last, &other, &other, &count); err != nil ||
			sources[name] == nil {
			continue
		}
		// A block begins at its first statement, and the line before that has its condition.
		if before := sources[name][first-2]; strings.HasSuffix(before, "{") || strings.HasSuffix(before, ":") {
			first--
		}
		functions := function.FindAllStringSubmatch(strings.Join(sources[name][:first], "\n"), -1)
		source := strings.Fields(strings.Join(sources[name][first-1:last], " "))
		block := functions[len(functions)-1][1] + ": " + strings.Join(source, " ")
		parts := slices.Sorted(maps.Keys(unreachable))
		switch i := slices.IndexFunc(parts, func(part string) bool { return strings.Contains(block, part) }); {
		case count > 0:
			taken++
		case i >= 0:
			excused, used[parts[i]] = excused+1, true
		default:
			t.Errorf("no step reaches %s:%d: %s", name, first, block)
		}
	}
	for part := range unreachable {
		if !used[part] {
			t.Errorf("%q excuses no branch", part)
		}
	}
	t.Logf("the file takes %d branches of the rules; the other %d cannot be reached", taken, excused)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestTheDevnetsCoreAgrees leaves out what the Go client or the cluster keeps from a core.
func TestTheDevnetsCoreAgrees(t *testing.T) {
	core := engine.New()
	for _, rule := range mustRead(t).Rules {
		for _, s := range rule.Steps {
			kept := s.Code == state.InvalidAddress.String() || s.Transition.Kind.FromInbox() && s.Code != accepted
			if kept || s.Code == invalid {
				continue
			}
			ok := false
			for range s.Times {
				ok = core.Match(s.Transition)
			}
			sums := core.Checksums()
			if ok != (s.Code == accepted) || sums.GetOrders() != *s.Orders || sums.GetFunds() != *s.Funds {
				t.Fatalf("rule %s, line %d: accepted is %t for %s, with %v", rule.Name, s.Line, ok, s.Code, sums)
			}
		}
	}
}
