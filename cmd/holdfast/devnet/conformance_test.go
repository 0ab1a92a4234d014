package devnet

// The kit is tried on the example core of rpc/examples/core, with the defects of testdata/defects.txt planted in it.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/conformance"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

type defect struct{ shows, name, text, replacement string }

func readDefects(t *testing.T) (all []defect) {
	t.Helper()
	text, err := os.ReadFile("testdata/defects.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?m)^(\w+): (.+)\n- (.+)\n\+ (.+)$`).FindAllStringSubmatch(string(text), -1) {
		all = append(all, defect{m[1], m[2], m[3], m[4]})
	}
	if want := strings.Count(string(text), "\n\n"); len(all) != want {
		t.Fatalf("read %d of %d defects", len(all), want)
	}
	return all
}

// python returns a command that runs a program of a copy of the example, which has the defect unless that is zero.
func (d defect) python(ctx context.Context, t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3")
	}
	sources, err := filepath.Glob("../../../rpc/examples/core/*.py")
	dir, planted := t.TempDir(), 0
	for _, path := range sources {
		var source []byte
		if source, err = os.ReadFile(path); err != nil {
			break
		}
		if d.text != "" {
			planted += strings.Count(string(source), d.text)
			source = []byte(strings.Replace(string(source), d.text, d.replacement, 1))
		}
		if err = os.WriteFile(filepath.Join(dir, filepath.Base(path)), source, 0o600); err != nil {
			break
		}
	}
	if err != nil || d.text != "" && planted != 1 {
		t.Fatalf("plant %q, whose text occurs %d times: %v", d.name, planted, err)
	}
	program := exec.CommandContext(ctx, "python3", append([]string{"-BS"}, args...)...)
	program.Dir = dir
	return program
}

// TestTheFileCatchesPlantedDefects prints its table with -v.
func TestTheFileCatchesPlantedDefects(t *testing.T) {
	t.Parallel()
	rules, err := filepath.Abs("../internal/conformance/rules.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	if out, failed := (defect{}).python(t.Context(), t, "replay.py", rules).CombinedOutput(); failed != nil {
		t.Fatalf("without a defect: %v: %s", failed, out)
	}
	caught, planted, differs := 0, 0, regexp.MustCompile(`^rule (\S+) differs`)
	for _, d := range readDefects(t) {
		replay := d.python(t.Context(), t, "replay.py", rules)
		if d.shows != "file" {
			continue
		}
		planted++
		out, _ := replay.CombinedOutput() // a crash of the example does not count
		if m := differs.FindSubmatch(out); m != nil {
			caught++
			t.Logf("%-70s %s", d.name, m[1])
		} else {
			t.Errorf("%-70s missed: %s", d.name, out)
		}
	}
	t.Logf("caught %d of %d", caught, planted)
}

// certify plays the kit against the example in a devnet.
func (d defect) certify(t *testing.T) *conformance.Verdict {
	t.Helper()
	port, release, err := loopback.Block()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = release() }()
	play, args := conformance.Options{Core: "example", Wait: 2 * time.Minute}, []string{"adapter.py", "example"}
	if d.shows != "follow" {
		play.Orders, args = fmt.Sprintf("http://127.0.0.1:%d/", port+1), append(args, "--port", strconv.Itoa(port+1))
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	adapter := d.python(ctx, t, args...)
	adapter.Stderr = t.Output()
	v, err := Conformance(ctx, FreePorts, play, func(e Endpoint) {
		adapter.Args = append(adapter.Args, "--replica", e.HTTP)
		running.Go(func() { _ = adapter.Run() }) // it ends with the devnet
	})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// TestAVerdictNamesTheFirstRuleThatDiffers has one defect for each mode. The second one shows only after the L1 queue,
// the handover and the rollback.
func TestAVerdictNamesTheFirstRuleThatDiffers(t *testing.T) {
	t.Parallel()
	defects := readDefects(t)
	for _, c := range []struct{ defect, mode, rule, notChecked string }{
		{"fees are rounded down", "follow", "fee-rounding", "rejected or invalid steps, which no stream shows"},
		{"a snapshot loses post-only", "checked", "snapshot-orders", "following, except for"},
	} {
		d := defects[slices.IndexFunc(defects, func(d defect) bool { return d.name == c.defect })]
		d.shows = c.mode
		v := d.certify(t)
		if v.Difference == nil || v.Difference.Rule != c.rule ||
			!strings.Contains(fmt.Sprint(v.NotChecked), c.notChecked) {
			t.Errorf("%+v: got %+v and %+v", c, v, v.Difference)
		}
	}
}

func TestDevnetsCatchPlantedDefects(t *testing.T) {
	if os.Getenv("HOLDFAST_PLANTED") == "" {
		t.Skip("starts a devnet for each defect: `.ci/test-full conformance` runs it")
	}
	correct := []defect{{shows: "follow", name: "no defect"}, {shows: "checked", name: "no defect"}}
	for _, d := range append(correct, readDefects(t)...) {
		t.Run(d.shows+" "+d.name, func(t *testing.T) {
			t.Parallel()
			switch v := d.certify(t); {
			case (v.Difference == nil) != (d.text == ""):
				t.Errorf("the verdict is wrong: %+v, %+v", v, v.Difference)
			case v.Difference != nil:
				t.Logf("%-70s %s: %s", d.name, v.Difference.Rule, v.Difference.Detail)
			}
		})
	}
}
