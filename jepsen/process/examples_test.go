//go:build linux

package process_test

// The previous release's example programs run with today's packages, clients and binary.

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// checkOutRelease returns the directories of a copy of the release, and of the working tree.
func checkOutRelease(t *testing.T) (then, today string) {
	t.Helper()
	if release == "" {
		t.Skip("set HOLDFAST_RELEASE to the commit of the previous release")
	}
	today, err := filepath.Abs("../..")
	must(t, err)
	return checkOut(t, release), today
}

// upgradeSteps are the changelog's steps that the release's examples in Go need.
var upgradeSteps = strings.NewReplacer(
	"state.Apply(", "state.Version1.Apply(",
	"state.Replay(", "state.Version1.Replay(",
)

// Each file of examples of a public package takes the place of today's, so it may use the fixtures of its tests.
func TestReleasedGoExamples(t *testing.T) {
	then, today := checkOutRelease(t)
	overlay, replace := filepath.Join(t.TempDir(), "overlay.json"), map[string]string{}
	args := []string{"test", "-C", today, "-count=1", "-vet=off", "-overlay", overlay, "-run", "^Example"}
	files := git(t, "-C", then, "ls-files", "rpc/client/*example_test.go", "rpc/wire/example_test.go",
		"fsm/command/example_test.go", "fsm/state/example_test.go", "fsm/batch/example_test.go")
	for name := range strings.FieldsSeq(files) {
		file := filepath.Join(then, name)
		example, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(file, []byte(upgradeSteps.Replace(string(example))), 0o600))
		replace[filepath.Join(today, name)] = file
		args = append(args, "./"+path.Dir(name))
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	must(t, err)
	must(t, os.WriteFile(overlay, text, 0o600))
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// It needs the generated TypeScript client and the Python client's wheel, which .ci/test-full builds.
func TestReleasedClientExamples(t *testing.T) {
	then, today := checkOutRelease(t)
	c := &cluster{t: t, dir: filepath.Join(then, "rpc"), shellEnv: []string{"TODAY=" + today}}
	c.runBlock([]string{
		"npm ci --silent", "python3 -m venv venv",
		`rm -r typescript/src && ln -s "$TODAY/rpc/typescript/src" typescript`,
		`venv/bin/pip install "$TODAY"/bin/python/*.whl`,
	})
	printed := c.startLine("holdfast devnet --base-port 0")
	c.runBlock(printed(`(export [^\n]*HOLDFAST_ENDPOINTS=[^\n]+)\n`)[1:])
	l1 := printed(`(?m)^ *L1 +(http://[\d.:]+)`)[1] + " " + printed(`contract +(0x[0-9a-f]{40})`)[1]
	c.repeat("holdfast batch synchronize --until finalized")
	for args, want := range map[[2]string]string{
		{"submit"}:      `order \d+ accepted\n`,
		{"stream"}:      `(\d+: order \d+ accepted\n){10}`,
		{"watch"}:       `(\d+: bid \w+, ask \w+, checksum agrees\n){10}`,
		{"balance", l1}: `L1 confirms [1-9]\d* available`,
	} {
		for _, form := range []string{"npm run --silent example %s %s", "venv/bin/python examples/python/%s.py %s"} {
			line := fmt.Sprintf(form, args[0], args[1])
			if out, err := c.runLine(line); err != nil || !regexp.MustCompile(want).MatchString(out) {
				t.Errorf("%s: %v\n%s", line, err, out)
			}
		}
	}
	c.runExampleSequencer()
}

// runExampleSequencer has the example sequencer lead a devnet without an order flow, and places its page's order.
func (c *cluster) runExampleSequencer() {
	c.t.Helper()
	printed := c.startLine("holdfast devnet --base-port 0 --duration 1ns --stay")
	c.runBlock(printed(`(export [^\n]*HOLDFAST_ENDPOINTS=[^\n]+)\n`)[1:])
	c.repeat("holdfast batch synchronize --until finalized")
	port := fmt.Sprint(freePorts(c.t) + 1)
	c.startLine("node --import tsx examples/typescript/sequencer/main.ts --name a --port " + port)
	order := matches(`(?m)^(curl .*)`, git(c.t, "show", release+":rpc/examples/README.md"))[0]
	c.repeat(strings.Replace(order, "8001", port, 1) + " --silent --fail-with-body")
}
